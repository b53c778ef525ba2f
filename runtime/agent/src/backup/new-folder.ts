// Creates a folder completely or not at all, even if another process creates it at the same time.

import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises'
import { hostname } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { isProcessRunning, processStart, renameFile } from '@myelin/base/system'
import { backupError, sync, syncAll } from './backup-format.ts'

/**
 * Resolves when the folder is on disk. Throws `NODE_BACKUP` if it exists already, and the errors of
 * `fill`. Nothing is left in that case.
 */
export async function makeFolder<Value>(
  folder: string,
  fill: (partial: string) => Promise<Value>,
): Promise<Value> {
  if (existsSync(folder)) throw isThere(folder)
  await mkdir(dirname(folder), { recursive: true })
  const partial = await makePartial(folder)
  try {
    const value = await fill(partial)
    await syncAll(partial)
    await renameFile(partial, folder).catch((error) => {
      throw existsSync(folder) ? isThere(folder) : error
    })
    // Not every system can sync a folder, and the parent may not be readable.
    await sync(dirname(folder)).catch(() => {})
    return value
  } catch (error) {
    await rm(partial, { recursive: true, force: true })
    throw error
  }
}

/** Creates a private folder whose name begins with this one. If the process is killed, the next call removes it. */
export async function makePartial(folder: string): Promise<string> {
  await removeAbandoned(folder)
  return await mkdtemp(`${partialOf(folder)}${process.pid}-${processStart()}-`)
}

/** Removes what a killed process of this machine has left, because it may contain keys. */
async function removeAbandoned(folder: string): Promise<void> {
  const parent = dirname(folder)
  const start = partialOf(basename(folder))
  for (const name of await readdir(parent)) {
    // The names of earlier versions lack the start of the process.
    const [, pid, began] = /^(\d+)-(?:(\d*)-)?/.exec(name.slice(start.length)) ?? []
    if (name.startsWith(start) && pid !== undefined && !isProcessRunning(Number(pid), began))
      await rm(join(parent, name), { recursive: true, force: true })
  }
}

function partialOf(folder: string): string {
  return `${folder}.partial-${hostname()}-`
}

function isThere(folder: string): Error {
  return backupError(`${folder} exists already; name a new folder`)
}
