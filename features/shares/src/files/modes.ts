// The permissions of received files and folders, which are never wider than at the sender.

import { lstatSync } from 'node:fs'
import { chmod } from 'node:fs/promises'
import type { Entry } from './manifest.ts'

const ownerWrites = 0o200

/** While it is being written. The umask of the receiver narrows it further. */
export function writingModeOf(entry: Entry): number {
  return modeOf(entry) | ownerWrites
}

/**
 * Takes away what only the writing needed, or what an older version gave to a resumed file. `umask`
 * replaces that of this process.
 */
export async function settleMode(path: string, entry: Entry, umask?: number): Promise<void> {
  // A link has no mode, and `chmod` would follow it.
  if (entry.target !== undefined) return
  const { mode } = lstatSync(path)
  const wanted = modeOf(entry) & (umask === undefined ? mode : ~(umask & 0o077))
  if ((mode & 0o777) === wanted) return
  await chmod(path, wanted).catch((error) => {
    // File systems such as FAT have no modes.
    if (!['EPERM', 'ENOTSUP', 'ENOSYS'].includes(error.code)) throw error
  })
}

export function isPrivate(entry: Entry): boolean {
  return entry.target === undefined && (modeOf(entry) & 0o044) !== 0o044
}

/** An unknown mode may have been private. The owner can always read, since the quota is counted so. */
function modeOf({ bytes, isProgram, mode = isProgram ? 0o700 : 0o600 }: Entry): number {
  return (mode & 0o777) | (bytes === undefined ? 0o500 : 0o400)
}
