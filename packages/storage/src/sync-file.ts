import { closeSync, fsyncSync, openSync } from 'node:fs'

/** Windows syncs only what is open for writing, so it syncs no folder. */
export function syncFile(path: string, kind: 'file' | 'folder' = 'file'): void {
  if (kind === 'folder' && process.platform === 'win32') return
  const file = openSync(path, kind === 'file' ? 'r+' : 'r')
  try {
    fsyncSync(file)
  } finally {
    closeSync(file)
  }
}
