// Brings verified files to the disk in groups, so that the file system can commit them together,
// while the next ones arrive.

import type { FileHandle } from 'node:fs/promises'
import { syncsMax } from '../limits.ts'

export type OpenFile = Pick<FileHandle, 'datasync' | 'truncate' | 'close'>

export class SyncBatches {
  readonly #record: (...digests: string[]) => Promise<void>
  readonly #waiting: { readonly file: OpenFile; readonly digest: string }[] = []
  /** The last group, which may not have begun. After one has failed, no later file is recorded. */
  #last: Promise<void> = Promise.resolve()
  #beforeLast: Promise<void> = this.#last
  #hasFailed = false

  /** `record` gets the digests of the files that are on the disk, in their order. */
  constructor(record: (...digests: string[]) => Promise<void>) {
    this.#record = record
  }

  /** Takes the file over, and closes it whatever happens. Resolves when there is room for another. */
  async add(file: OpenFile, digest: string): Promise<void> {
    if (this.#waiting.push({ file, digest }) === 1) {
      this.#beforeLast = this.#last
      this.#last = this.#syncAfter(this.#last)
      this.#last.catch(() => {})
    }
    if (this.#hasFailed || this.#waiting.length >= syncsMax) await this.#beforeLast
  }

  /** Resolves when all files are recorded. */
  flush(): Promise<void> {
    return this.#last
  }

  /** The group is all that has arrived when the one before it ends. */
  async #syncAfter(before: Promise<void>): Promise<void> {
    await before.catch(() => {})
    const group = this.#waiting.splice(0)
    const outcomes = await Promise.allSettled(
      group.map(({ file }) => syncFile(file).finally(() => file.close())),
    )
    try {
      await before
      for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason
      await this.#record(...group.map(({ digest }) => digest))
    } catch (error) {
      this.#hasFailed = true
      throw error
    }
  }
}

/** Linux reports a failed write once, and then reads the lost pages from its cache. */
export async function syncFile(file: OpenFile): Promise<void> {
  try {
    await file.datasync()
  } catch (error) {
    await file.truncate(0)
    throw error
  }
}
