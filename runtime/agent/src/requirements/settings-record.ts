// The file in which a home notes its configuration files, what was required, and where that was said.

import { existsSync, realpathSync, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { describeError, shellWord, utf8Encode } from '@myelin/base'
import { isInside } from '@myelin/base/file-rules'
import { writeFileAtomic } from '@myelin/base/system'
import { NodeError } from '@myelin/feature'
import { requiredOptions, requiredSettings } from './requirement-list.ts'

export interface FileSource {
  readonly kind: 'file'
  readonly name: string
  /** The folder against which the paths in the file are resolved. */
  readonly folder: string
  /** Whether a file of the last start had settings beyond those of `myelin init`. */
  readonly hasMore?: true
}

/** Where something was said. The name is that of a variable, the path of a program, or a digest of a command line. */
export type Source =
  | FileSource
  | { readonly kind: 'environment' | 'flag' | 'code'; readonly name: string }

export interface Requirement {
  readonly value: unknown
  readonly source: Source
  /** The weaker value in a file of the home. It stays overridden until that file says something else. */
  readonly overrides?: unknown
}

/** By the path of the setting. */
export type Requirements = ReadonlyMap<string, Requirement>

export interface SettingsRecord {
  readonly files: readonly FileSource[]
  readonly required: Requirements
}

interface StoredRecord {
  readonly version: 1
  /** Where the home was at the time. */
  readonly home: string
  readonly files: readonly FileSource[]
  readonly required: Readonly<Record<string, Requirement>>
}

export function recordPath(home: string): string {
  return resolve(home, 'myelin-requirements.json')
}

export function describeSource({ kind, name }: Source): string {
  if (kind === 'flag') return 'an option of an earlier start'
  return { file: name, environment: `the variable ${name}`, code: `the program ${name}` }[kind]
}

export function forgetCommand(home: string, paths: readonly string[]): string {
  return `myelin config forget ${paths.join(' ')} --home ${shellWord(home)}`
}

/** Throws `NODE_HOME` if it cannot be read, because going on without it could weaken the agent. */
export async function readRecord(home: string): Promise<SettingsRecord> {
  const path = recordPath(home)
  if (!existsSync(path)) return { files: [], required: new Map() }
  try {
    const stored = decode(await readFile(path, 'utf8'))
    const record = { files: stored.files, required: new Map(Object.entries(stored.required)) }
    return stored.home === realPathOf(home) ? record : moved(record, stored.home, realPathOf(home))
  } catch (cause) {
    const hint = 'restore it, or delete it and start the agent with all its settings'
    const message = `cannot read what is required in ${path} (${describeError(cause)}); ${hint}`
    throw new NodeError('NODE_HOME', message, { cause, kind: 'usage' })
  }
}

export async function writeRecord(home: string, record: SettingsRecord): Promise<void> {
  const { files } = record
  const required = Object.fromEntries([...record.required].sort(([a], [b]) => (a < b ? -1 : 1)))
  const stored: StoredRecord = { version: 1, home: realPathOf(home), files, required }
  const text = `${JSON.stringify(stored, null, 2)}\n`
  const before = await readFile(recordPath(home), 'utf8').catch(() => undefined)
  if (before === undefined ? files.length + record.required.size === 0 : before === text) return
  await writeFileAtomic(recordPath(home), utf8Encode(text))
}

/** False for root in the home of a service, whose user could not read what root writes. */
export function isOwnHome(home: string): boolean {
  const uid = process.getuid?.()
  return uid === undefined || !existsSync(home) || statSync(home).uid === uid
}

export function realPathOf(path: string): string {
  return existsSync(path) ? realpathSync(path) : resolve(path)
}

function decode(text: string): StoredRecord {
  const stored: StoredRecord = JSON.parse(text)
  if (stored.version > 1) throw new Error('a later version of Myelin has written it')
  const isSource = (source: Source): boolean =>
    typeof source.name === 'string' && (source.kind !== 'file' || typeof source.folder === 'string')
  const isEntry = ([path, { value, source }]: [string, Requirement]): boolean =>
    (requiredSettings.includes(path) || Object.hasOwn(requiredOptions, path)) &&
    value !== undefined &&
    isSource(source)
  const isWhole = stored.files.every(isSource) && Object.entries(stored.required).every(isEntry)
  if (!isWhole || typeof stored.home !== 'string') throw new Error('it is damaged')
  return stored
}

/** A copied or restored home keeps the requirements, but must not use the stores that the original's files name. */
function moved({ required }: SettingsRecord, from: string, to: string): SettingsRecord {
  const follow = (path: string): string => {
    const [before, now] = isInside(from, path) ? [from, to] : [dirname(from), dirname(to)]
    const there = join(now, relative(before, path))
    return existsSync(path) || !existsSync(there) ? path : there
  }
  // A restore leaves that folder if it has found other settings in the place of the saved ones.
  const isWhole = basename(from) === basename(to) && !existsSync(join(to, 'restored-settings'))
  const sourceNow = (source: Source): Source => {
    const [folder, name] = [dirname(to), join(dirname(to), basename(source.name))]
    const hasMoved = isWhole && source.kind === 'file' && dirname(source.name) === dirname(from)
    return hasMoved && existsSync(name) ? { kind: 'file', name, folder } : source
  }
  const entries = [...required]
    .filter(([path]) => path !== 'audit.file')
    .map(([path, one]): [string, Requirement] => [
      path,
      {
        ...one,
        value: path.endsWith('File') ? follow(String(one.value)) : one.value,
        source: sourceNow(one.source),
      },
    ])
  return { files: [], required: new Map(entries) }
}
