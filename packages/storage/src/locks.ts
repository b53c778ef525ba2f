// Locks that the system ends with their process.

import { DatabaseSync } from 'node:sqlite'
import { makeDatabaseFile } from '@myelin/base/system'
import { explain, faultKindOf } from './faults.ts'

/**
 * Locks a database that others may read while one process writes. The lock is an
 * open transaction on a file of its own, which the system ends with the process. If another process
 * has the lock, this throws the error that `inUse` creates.
 */
export function lockDatabase(
  path: string,
  inUse = (cause: unknown): Error => inUseError(cause),
  waitMs = 0,
): Disposable {
  return lockBeside(path, inUse, waitMs)
}

/** The same lock for a file or folder of any kind, which need not exist. */
export function lockBeside(path: string, inUse: (cause: unknown) => Error, waitMs = 0): Disposable {
  makeDatabaseFile(`${path}.lock`)
  const lock = new DatabaseSync(`${path}.lock`, { timeout: waitMs })
  try {
    lock.exec('BEGIN EXCLUSIVE')
    return lock
  } catch (cause) {
    lock.close()
    throw faultKindOf(cause) === 'in-use' ? inUse(cause) : explain(`${path}.lock`, cause)
  }
}

/** Not a `MyelinError`, since its caller names the store and chooses the code. */
function inUseError(cause: unknown): Error {
  return Object.assign(new Error('another process has it open', { cause }), { reason: 'in_use' })
}
