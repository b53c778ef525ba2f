// Locks that only tell other processes something, so that a failure to take one is no error.

import { existsSync } from 'node:fs'
import { lockBeside } from '@myelin/storage'

const sqliteBusy = 5

export function tryLock(
  path: string,
  take: typeof lockBeside = lockBeside,
): { readonly lock?: Disposable; readonly isBusy: boolean } {
  try {
    return { lock: take(path, (cause) => cause as Error), isBusy: false }
  } catch (cause) {
    return { isBusy: (cause as { readonly errcode?: number }).errcode === sqliteBusy }
  }
}

/** Creates no file. */
export function isLocked(path: string): boolean {
  if (!existsSync(`${path}.lock`)) return false
  const { lock, isBusy } = tryLock(path)
  lock?.[Symbol.dispose]()
  return isBusy
}
