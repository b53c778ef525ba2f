// Saves and restores folders. The code loads at the first call, because a running agent needs none of it.

import type { RestoredFolder, RestoreOptions } from './restore-folder.ts'
import type { SavedFolder, SaveOptions } from './save-folder.ts'

/**
 * Resolves when the backup is on disk. Throws `NODE_BACKUP` or `IDENTITY_PASSPHRASE`, and leaves no
 * folder in that case.
 */
export async function saveFolder(options: SaveOptions): Promise<SavedFolder> {
  return await (await import('./save-folder.ts')).writeBackup(options)
}

/** Resolves when the folder is on disk. Throws `NODE_BACKUP` or `NODE_HOME`, and leaves no folder in that case. */
export async function restoreFolder(options: RestoreOptions): Promise<RestoredFolder> {
  return await (await import('./restore-folder.ts')).restoreBackup(options)
}
