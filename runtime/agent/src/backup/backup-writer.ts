// Writes the files of a backup, and remembers their hashes. What SQLite or a feature writes is plain,
// so for an encrypted backup it is first written in the home, and never touches the backup's disk.

import { existsSync } from 'node:fs'
import { chmod, mkdir, rm, stat, statfs } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describeError } from '@myelin/base'
import type { FeatureStore } from '@myelin/feature'
import { backupError } from './backup-format.ts'
import type { BackupKey } from './backup-key.ts'
import { DatabaseView } from './database-views.ts'
import { copyCoded, hashOf } from './file-copy.ts'
import { isDatabase } from './home-files.ts'
import { makePartial } from './new-folder.ts'

/** What the agent keeps of its disk, beside a plain copy. */
const spareBytes = 16 * 1024 * 1024

export interface Source {
  /** Its path in the backup. */
  readonly name: string
  readonly path: string
  readonly store?: FeatureStore | undefined
}

export class BackupWriter implements AsyncDisposable {
  readonly files = new Map<string, string>()
  readonly #home: string
  readonly #target: string
  readonly #key: BackupKey | undefined
  /** The folders for plain copies, by the folders that they are in. */
  readonly #scratches = new Map<string, string>()

  constructor(home: string, target: string, key: BackupKey | undefined) {
    this.#home = home
    this.#target = target
    this.#key = key
  }

  /** Resolves with false if the file is gone. Throws `NODE_BACKUP` with its path. */
  async save(source: Source, view?: DatabaseView): Promise<boolean> {
    try {
      await this.#save(source, view)
      return true
    } catch (cause) {
      // A view outlives its file, so it cannot have failed for that reason.
      if (view !== undefined || existsSync(source.path)) throw cannotSave(source, cause)
      await rm(join(this.#target, source.name), { force: true })
      return false
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const scratch of this.#scratches.values())
      await rm(scratch, { recursive: true, force: true })
  }

  async #save(source: Source, held: DatabaseView | undefined): Promise<void> {
    const { name, path, store } = source
    const save = store?.save
    if (typeof save === 'function' && (await this.#write(source, (to) => save(path, to)))) return
    if (held === undefined && !(await isDatabase(path))) return await this.#copy(name, path)
    using view = held ?? new DatabaseView(path)
    await this.#write(source, (to) => view.copyTo(to).then(() => true))
  }

  async #write({ name, path }: Source, write: (to: string) => Promise<boolean>): Promise<boolean> {
    const to = join(this.#key === undefined ? this.#target : await this.#scratchFor(path), name)
    await mkdir(dirname(to), { recursive: true, mode: 0o700 })
    if (!(await write(to))) return false
    await chmod(to, 0o600)
    if (this.#key === undefined) this.files.set(name, await hashOf(to))
    else await this.#copy(name, to).finally(() => rm(to))
    return true
  }

  async #copy(name: string, from: string): Promise<void> {
    const options = { hashes: 'to', coder: this.#key?.sealer(name) } as const
    this.files.set(name, (await copyCoded(from, join(this.#target, name), options)) as string)
  }

  async #scratchFor(path: string): Promise<string> {
    const needed = (await sizeOf(path)) + spareBytes
    for (const [folder, name] of [
      [this.#home, 'backup'],
      [tmpdir(), 'myelin-backup'],
    ] as const) {
      const { bavail, bsize } = await statfs(folder)
      if (bavail * bsize < needed) continue
      const scratch =
        this.#scratches.get(folder) ?? (await makePartial(join(folder, name)).catch(() => {}))
      if (scratch === undefined) continue
      this.#scratches.set(folder, scratch)
      return scratch
    }
    const megabytes = Math.ceil(needed / 1e6)
    throw new Error(
      `its encryption needs ${megabytes} MB of free space in ${this.#home} or ${tmpdir()}`,
    )
  }
}

/** With the log of a database. */
export async function sizeOf(path: string): Promise<number> {
  const sizes = [path, `${path}-wal`].map((one) => stat(one).catch(() => ({ size: 0 })))
  return (await Promise.all(sizes)).reduce((sum, { size }) => sum + size, 0)
}

export function cannotSave({ path }: Source, cause: unknown): Error {
  return backupError(`cannot save ${path}: ${describeError(cause)}`, cause)
}
