// What a restored folder holds back until its owner runs "myelin restore --done", because the backup
// lacks later revocations. Each hold is an empty file, so all processes of the folder see it end.

import { statSync } from 'node:fs'
import { join } from 'node:path'
import { shellWord } from '@myelin/base'

/** `peers` are the sessions of an agent, or all that an authority says of its certificates. */
export type RestoreHold = 'peers' | 'jobs'

export const restoreHoldsName = 'restore-holds'

/** Returns a function that says whether the hold lasts. Once it has ended, that reads no disk. */
export function restoreHold(folder: string | undefined, hold: RestoreHold): () => boolean {
  let path = folder === undefined ? undefined : join(folder, restoreHoldsName, hold)
  const isHeld = () => {
    try {
      if (path !== undefined) statSync(path)
    } catch (error) {
      // A disk that fails ends no hold.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') path = undefined
    }
    return path !== undefined
  }
  isHeld()
  return isHeld
}

/** The command that ends the holds of a folder. */
export function restoreConfirmation(folder: string): string {
  return `myelin restore --done --home ${shellWord(folder)}`
}
