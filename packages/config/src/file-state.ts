// Tells whether a file that the configuration names has changed.

import { stat } from 'node:fs/promises'

/** The properties that change with a file. A file that was deleted has changed too. */
export async function fileState(path: string): Promise<string> {
  try {
    const { ino, size, mtimeMs, ctimeMs } = await stat(path)
    return [ino, size, mtimeMs, ctimeMs].join()
  } catch {
    return 'none'
  }
}
