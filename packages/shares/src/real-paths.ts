// Compares paths after all links are followed.

import { realpathSync } from 'node:fs'
import { join, sep } from 'node:path'

/** Whether `inner` is the folder or lies in it. False if either does not exist. */
export function holds(folder: string | undefined, inner: string | undefined): boolean {
  if (folder === undefined || inner === undefined) return false
  const real = (path: string): string => join(realpathSync.native(path), sep)
  try {
    return real(inner).startsWith(real(folder))
  } catch {
    return false
  }
}
