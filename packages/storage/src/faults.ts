// Why a database fails, and what its owner can do. SQLite's error code decides (https://www.sqlite.org/rescode.html).

import { resolve } from 'node:path'

export type FaultKind = 'damaged' | 'full' | 'read-only' | 'in-use' | 'inaccessible' | 'disk'

const sqliteCorrupt = 11

const kinds: Readonly<Record<number | string, FaultKind>> = {
  5: 'in-use',
  6: 'in-use',
  8: 'read-only',
  10: 'disk',
  [sqliteCorrupt]: 'damaged',
  13: 'full',
  14: 'inaccessible',
  26: 'damaged',
  EACCES: 'inaccessible',
  EDQUOT: 'full',
  EIO: 'disk',
  ENOSPC: 'full',
  EPERM: 'inaccessible',
  EROFS: 'read-only',
}

const advice: Readonly<Record<FaultKind, string>> = {
  damaged: 'stop the agent, and restore a backup or run: myelin repair',
  full: 'make room on the disk',
  'read-only': 'make the file and its file system writable',
  'in-use': 'stop the other process that uses the file',
  inaccessible: 'check the permissions of the file and its folder, and that the disk is writable',
  disk: 'check that the disk has room, and look for its errors in the log of the system',
}

/** The databases in which this process has met damage, each with the first error. */
const damaged = new Map<string, Error>()
const explained = new WeakSet<Error>()

/** Looks at the causes too. Undefined for an error that is not about a file. */
export function faultKindOf(error: unknown): FaultKind | undefined {
  for (let one = error; one instanceof Error; one = one.cause) {
    const { errcode, code } = one as { readonly errcode?: number; readonly code?: string }
    const kind = kinds[errcode === undefined ? (code ?? '') : errcode & 0xff]
    if (kind !== undefined) return kind
  }
  return undefined
}

export function adviceOn(error: unknown): string | undefined {
  const kind = faultKindOf(error)
  return kind && advice[kind]
}

/** An error for damage that SQLite does not see. */
export function damage(what: string): Error {
  return Object.assign(new Error(what), { code: 'ERR_SQLITE_ERROR', errcode: sqliteCorrupt })
}

/** Gives an error of SQLite or of the disk its file and its advice, and remembers damage. */
export function explain<Thrown>(path: string, error: Thrown): Thrown {
  if (!(error instanceof Error) || error.cause !== undefined || explained.has(error)) return error
  const kind = faultKindOf(error)
  if (kind === undefined) return error
  explained.add(error)
  if (kind === 'damaged') {
    error.message = `${path} is damaged: ${error.message}`
    if (damageIn(path) === undefined) damaged.set(resolve(path), new Error(error.message))
  }
  error.message += `; ${advice[kind]}`
  return error
}

export function damageIn(path: string): Error | undefined {
  return damaged.size === 0 ? undefined : damaged.get(resolve(path))
}

export function forgetDamage(path: string): void {
  damaged.delete(resolve(path))
}

/** By the path of each database. */
export function knownDamage(): ReadonlyMap<string, Error> {
  return damaged
}

export const damageAdvice: string = advice.damaged
