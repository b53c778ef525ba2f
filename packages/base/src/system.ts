// The real implementations of the ports. This file and what it exports of others are all of the pure
// packages that reads a clock, sets a timer, uses the random source of the system or writes to a
// disk. All other code receives these through ports. Browsers get browser-system.ts in its place.

import { randomBytes } from 'node:crypto'
import { closeSync, mkdirSync, openSync } from 'node:fs'
import { link, mkdir, open, readdir, readFile, unlink, writeFile } from 'node:fs/promises'
import { dirname, join, relative, sep } from 'node:path'
import { BaseError } from './errors.ts'
import { fileNameFault, otherSpelling, renameFile } from './file-rules.ts'
import type { Store } from './ports.ts'
import { isError } from './realm.ts'

export { fileNameFault, renameFile } from './file-rules.ts'
export { memoryStore } from './memory-store.ts'
export { loadNodeFfi, type NodeFfi } from './node-ffi.ts'
export { nodeHttp } from './node-http.ts'
export { startThread } from './own-thread.ts'
export { isProcessRunning, processStart } from './process-state.ts'
export { systemClock, systemRandom, timeoutSignal } from './system-clock.ts'

/**
 * Creates a store that keeps each value in its own file under `directory`. The directory gets the
 * mode 0700 and files get 0600. Keys are segments of `A-Za-z0-9._-` with slashes between them. A
 * segment must not begin with a dot or end in `.tmp`; otherwise the store throws `BASE_STORE`. Where
 * file names ignore case, it also throws at writing a key that differs from another only in case.
 */
export function fileStore(directory: string): Store {
  const placeOf = async (key: string) => {
    const path = pathOfKey(directory, key)
    const fault = await fileNameFault(path, key)
    if (fault !== undefined) throw storeError(`${fault}; choose another name`)
    return path
  }
  return {
    get: async (key) => {
      try {
        const path = pathOfKey(directory, key)
        if ((await otherSpelling(path, key)) !== undefined) return undefined
        const file = await readFile(path)
        // Only a short file shares its memory with others.
        const isWhole = file.length === file.buffer.byteLength
        return isWhole ? new Uint8Array(file.buffer) : new Uint8Array(file)
      } catch (cause) {
        if (isMissing(cause)) return undefined
        throw storeError(`cannot read ${key}`, cause)
      }
    },
    put: async (key, value) => writeFileAtomic(await placeOf(key), value),
    create: async (key, value) => writeFileOnce(await placeOf(key), value),
    delete: async (key) => {
      try {
        const path = pathOfKey(directory, key)
        if ((await otherSpelling(path, key)) === undefined) await unlink(path)
      } catch (cause) {
        if (!isMissing(cause)) throw storeError(`cannot delete ${key}`, cause)
      }
    },
    list: (prefix) => listKeys(directory, prefix),
  }
}

const temporarySuffix = '.tmp'

/**
 * Writes a file so that after a crash it has either the old or the new content, never a mixture.
 * The content may be given in parts. The mode is 0600 by default.
 */
export function writeFileAtomic(
  path: string,
  content: Uint8Array | readonly Uint8Array[],
  mode = 0o600,
): Promise<void> {
  return writeBeside({ path, content, mode }, (temporary) => renameFile(temporary, path))
}

/**
 * Writes a file of mode 0600 if there is none yet, either completely or not at all. Resolves to
 * false if there is a file, which stays as it is.
 */
export async function writeFileOnce(path: string, content: Uint8Array): Promise<boolean> {
  let isNew = true
  await writeBeside({ path, content, mode: 0o600 }, async (temporary) => {
    isNew = await placeOnce(temporary, path)
    if (!isNew) await unlink(temporary)
  })
  return isNew
}

async function placeOnce(temporary: string, path: string): Promise<boolean> {
  try {
    await link(temporary, path)
    await unlink(temporary)
    return true
  } catch (cause) {
    if (codeOf(cause) === 'EEXIST') return false
  }
  // Some file systems have no hard links. There, a crash between these two steps leaves an empty
  // file.
  try {
    await (await open(path, 'wx', 0o600)).close()
  } catch (cause) {
    if (codeOf(cause) === 'EEXIST') return false
    throw cause
  }
  await renameFile(temporary, path)
  return true
}

interface FileContent {
  readonly path: string
  readonly content: Uint8Array | readonly Uint8Array[]
  readonly mode: number
}

/**
 * Writes the content to the disk under another name, and lets `place` move it to its final place.
 */
async function writeBeside(
  { path, content, mode }: FileContent,
  place: (temporary: string) => Promise<void>,
): Promise<void> {
  // The name is random and not counted, so that a file that a crashed process left behind is never
  // in the way.
  const temporary = `${path}.${randomBytes(8).toString('hex')}${temporarySuffix}`
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    const file = await open(temporary, 'wx', mode)
    try {
      await writeFile(file, content)
      await file.sync()
    } finally {
      await file.close()
    }
    await place(temporary)
    await syncDirectory(dirname(path))
  } catch (cause) {
    await unlink(temporary).catch(() => {})
    throw storeError(`cannot write ${path}`, cause)
  }
}

/**
 * Creates an empty file of mode 0600 for SQLite, and its folder, if there is none. An existing file
 * is never opened, because closing it would release all locks that this process holds on it
 * (sqlite.org/howtocorrupt.html, section 2.2).
 */
export function makeDatabaseFile(path: string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  try {
    closeSync(openSync(path, 'wx', 0o600))
  } catch (cause) {
    if (codeOf(cause) !== 'EEXIST') throw cause
  }
}

/**
 * Run this on each connection that writes. On macOS a sync reaches the disk itself only with these
 * settings; other systems ignore them.
 */
export const databaseSyncPragmas = 'PRAGMA fullfsync = 1; PRAGMA checkpoint_fullfsync = 1;'

/**
 * A rename is durable only once the directory is synced. Windows has no such call and needs none.
 */
export async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return
  const directory = await open(path, 'r')
  try {
    await directory.sync()
  } finally {
    await directory.close()
  }
}

function pathOfKey(directory: string, key: string): string {
  const segments = key.split('/')
  const isSafe = segments.every((segment) => /^[A-Za-z0-9_-][A-Za-z0-9._-]*$/.test(segment))
  if (!isSafe || key.endsWith(temporarySuffix)) {
    const rule =
      'use slash-separated A-Z, a-z, 0-9, ".", "_", "-", no leading dot, no ending ".tmp"'
    throw storeError(`"${key}" is not a valid key: ${rule}`)
  }
  return join(directory, ...segments)
}

async function listKeys(directory: string, prefix: string): Promise<string[]> {
  try {
    const entries = await readdir(directory, { recursive: true, withFileTypes: true })
    return entries
      .filter((entry) => entry.isFile() && !entry.name.endsWith(temporarySuffix))
      .map((entry) => relative(directory, join(entry.parentPath, entry.name)).replaceAll(sep, '/'))
      .filter((key) => key.startsWith(prefix))
      .sort()
  } catch (cause) {
    if (isMissing(cause)) return []
    throw storeError(`cannot list ${directory}`, cause)
  }
}

function isMissing(cause: unknown): boolean {
  // ENOTDIR means that a segment of the key is itself a key.
  const code = codeOf(cause)
  return code === 'ENOENT' || code === 'ENOTDIR'
}

function codeOf(cause: unknown): string | undefined {
  return isError(cause) ? (cause as NodeJS.ErrnoException).code : undefined
}

function storeError(message: string, cause?: unknown): BaseError {
  const reason = isError(cause) ? ` (${cause.message})` : ''
  return new BaseError('BASE_STORE', `${message}${reason}`, { cause, kind: 'recoverable' })
}

export { collectionVeto, garbageCollector } from './garbage-collector.ts'
export { Veto } from './veto.ts'
export { noteReceived } from './young-garbage.ts'
