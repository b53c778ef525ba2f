// Compares paths after all links are followed.

import { realpathSync } from 'node:fs'
import { isInside } from '@myelin/base/file-rules'

/** Whether `inner` is the folder or lies in it. False if either does not exist. */
export function holds(folder: string | undefined, inner: string | undefined): boolean {
  if (folder === undefined || inner === undefined) return false
  try {
    return isInside(realpathSync.native(folder), realpathSync.native(inner))
  } catch {
    return false
  }
}
