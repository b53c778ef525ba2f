// A backup is a folder with the files of a home or an authority, and `backup.json` with their names
// and hashes. Version 2 adds files of settings, and encryption (backup-key.ts).

import { open, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { NodeError } from '@myelin/feature'

export type BackupKind = 'agent' | 'authority'

/** A file outside the home. */
export interface SavedSetting {
  /** Its name in `files`. */
  readonly file: string
  /** Where it was. */
  readonly path: string
  /** The same from the folder that holds the home, if it was in that one. */
  readonly besideHome?: string
  /** It is the mesh key that the user's agents have by default. */
  readonly isOwnMeshKey?: boolean
}

export interface BackupManifest {
  readonly format: 'myelin-backup'
  readonly version: 1 | 2
  readonly kind: BackupKind
  readonly madeMs: number
  /** SHA-256 in hexadecimal of what is stored, by path with slashes. */
  readonly files: Readonly<Record<string, string>>
  readonly settings?: readonly SavedSetting[]
  /** Where the settings kept some of the files. */
  readonly elsewhere?: Readonly<Record<string, string>>
  /** The sealed key, and the HMAC of all other fields. */
  readonly encryption?: { readonly key: object; readonly mac: string }
}

export const manifestName = 'backup.json'
export const registerName = 'register.sqlite'

/** Throws `NODE_BACKUP` for a folder that is not a backup, or of another version. */
export async function readManifest(folder: string): Promise<BackupManifest> {
  let value: Partial<BackupManifest> | null
  try {
    value = JSON.parse(await readFile(join(folder, manifestName), 'utf8'))
  } catch (cause) {
    const hint = 'name a folder that "myelin backup" created'
    throw backupError(`${folder} is not a backup; ${hint}`, cause)
  }
  const isKnown = value?.format === 'myelin-backup' && (value.version === 1 || value.version === 2)
  if (isKnown && isWhole(value as BackupManifest)) return value as BackupManifest
  if (isKnown) throw backupError(`${join(folder, manifestName)} is damaged; use another backup`)
  throw backupError(
    `${folder} is a backup of another version of Myelin; restore it with that version`,
  )
}

function isWhole({ kind, madeMs, files, settings = [] }: BackupManifest): boolean {
  const hasHead = ['agent', 'authority'].includes(kind) && !Number.isNaN(new Date(madeMs).getTime())
  if (!hasHead || typeof files !== 'object' || files === null) return false
  return Array.isArray(settings) && settings.every((one) => Object.hasOwn(files, one?.file))
}

/** Syncs everything in a folder to disk. Windows cannot sync folders and does not need to. */
export async function syncAll(folder: string): Promise<void> {
  const isWindows = process.platform === 'win32'
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  for (const entry of entries) {
    if (entry.isDirectory() && isWindows) continue
    await sync(join(entry.parentPath, entry.name))
  }
  if (!isWindows) await sync(folder)
}

export async function sync(path: string): Promise<void> {
  await using file = await open(path, 'r+').catch(() => open(path, 'r'))
  await file.sync()
}

export function backupError(message: string, cause?: unknown): NodeError {
  return new NodeError('NODE_BACKUP', message, { kind: 'usage', cause })
}
