// What only "myelin connect" can know when it is undone: where it found each client, and which folders
// it created. The files of the clients tell the rest, so a lost record costs only these two. One run at
// a time changes the record and the files.

import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { utf8Encode } from '@myelin/base'
import { isProcessRunning, processStart, writeFileAtomic } from '@myelin/base/system'
import { CliError } from '@myelin/command'
import type { UserPlace } from './coding-client.ts'
import { missingFolders, removeEmptyFolder } from './user-file.ts'

export interface ConnectRecord {
  setups: { readonly client: string; readonly place: UserPlace }[]
  folders: string[]
}

const recordName = 'connect.json'
const lockName = 'connect.lock'
const lookMs = 50
/** No run holds the lock this long, even one that copies Myelin or waits for an agent to stop. */
const lockMsMax = 120_000

export function readRecord(userFolder: string): ConnectRecord {
  try {
    const { setups, folders } = JSON.parse(readFileSync(join(userFolder, recordName), 'utf8'))
    const isPlace = (place?: UserPlace) => typeof place?.home === 'string' && !!place.environment
    return {
      setups: (setups as ConnectRecord['setups']).filter(({ place }) => isPlace(place)),
      folders: (folders as unknown[]).filter((folder) => typeof folder === 'string'),
    }
  } catch {
    return { setups: [], folders: [] }
  }
}

/** Runs `work` under the lock, and stores what it has made of the record, also if it fails. */
export async function withRecord<Value>(
  userFolder: string,
  work: (record: ConnectRecord) => Promise<Value>,
): Promise<Value> {
  const path = resolve(userFolder, recordName)
  const created = missingFolders(path)
  await lock(userFolder)
  const record = readRecord(userFolder)
  const before = JSON.stringify(record)
  record.folders.push(...created)
  try {
    return await work(record)
  } finally {
    // The longest first, so that inner folders go before outer ones.
    const folders = [...new Set(record.folders)].sort((a, b) => b.length - a.length)
    for (const folder of folders) removeEmptyFolder(folder)
    try {
      const text = JSON.stringify({ ...record, folders: folders.filter(existsSync) })
      if (record.setups.length === 0) rmSync(path, { force: true })
      else if (text !== before) await writeFileAtomic(path, utf8Encode(text))
    } finally {
      rmSync(join(userFolder, lockName), { force: true })
    }
    // The lock and the record have kept the data folder until now.
    for (const folder of folders) removeEmptyFolder(folder)
  }
}

async function lock(userFolder: string): Promise<void> {
  const path = join(userFolder, lockName)
  for (;;) {
    try {
      mkdirSync(userFolder, { recursive: true, mode: 0o700 })
      writeFileSync(path, `${process.pid} ${processStart()}`, { flag: 'wx' })
      return
    } catch (cause) {
      const { code, syscall } = cause as NodeJS.ErrnoException
      // Another run holds the lock, or has just removed the empty folder.
      if (syscall !== 'open' || (code !== 'EEXIST' && code !== 'ENOENT')) {
        const message = `cannot write to ${userFolder} (${code}), so nothing was changed`
        throw new CliError('CLI_HOME', message, { cause })
      }
    }
    if (isAbandoned(path)) rmSync(path, { force: true })
    else await sleep(lookMs)
  }
}

function isAbandoned(path: string): boolean {
  try {
    if (Math.abs(Date.now() - statSync(path).mtimeMs) > lockMsMax) return true
    const [pid, start] = readFileSync(path, 'utf8').split(' ')
    // The file is empty for a moment while its holder writes it.
    return Number(pid) > 0 && !isProcessRunning(Number(pid), start)
  } catch {
    return false
  }
}
