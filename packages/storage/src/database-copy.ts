// Reads a database whose folder cannot be written.

import { existsSync } from 'node:fs'
import { copyFile, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Database } from './database.ts'

/**
 * Reads a database on a disk that may be failing or read-only. SQLite writes beside a database even to
 * read it, so this reads a copy in `folder`, and deletes that.
 */
export async function readDatabaseCopy<Value>(
  path: string,
  folder: string,
  read: (database: Database) => Value | Promise<Value>,
): Promise<Value> {
  const scratch = await mkdtemp(join(folder, 'original-'))
  const copy = join(scratch, 'copy')
  try {
    await copyFile(path, copy)
    if (existsSync(`${path}-wal`)) await copyFile(`${path}-wal`, `${copy}-wal`)
    using database = Database.read(copy)
    return await read(database)
  } catch (error) {
    if (error instanceof Error) error.message = error.message.replaceAll(copy, path)
    throw error
  } finally {
    await rm(scratch, { recursive: true, force: true })
  }
}
