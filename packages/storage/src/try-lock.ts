// Locks that only tell other processes something, so that a failure to take one is no error.

import { existsSync } from 'node:fs'
import { lockBeside } from './locks.ts'

const sqliteBusy = 5

/** Takes the lock of `lockBeside`, or that of `take`. `isBusy` means that another process has it. */
export function tryLock(
  path: string,
  { take = lockBeside, waitMs = 0 }: { take?: typeof lockBeside; waitMs?: number } = {},
): { readonly lock?: Disposable; readonly isBusy: boolean } {
  try {
    return { lock: take(path, (cause) => cause as Error, waitMs), isBusy: false }
  } catch (cause) {
    return { isBusy: (cause as { readonly errcode?: number }).errcode === sqliteBusy }
  }
}

/** Holds the lock of `lockBeside` for a moment, so its owner should take it with a `waitMs`. */
export function isLocked(path: string): boolean {
  if (!existsSync(`${path}.lock`)) return false
  const { lock, isBusy } = tryLock(path)
  lock?.[Symbol.dispose]()
  return isBusy
}
