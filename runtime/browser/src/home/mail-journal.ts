// Keeps the mail of an agent in the database of its home. What is written in one turn of the event
// loop is one transaction, and the next one grows while it runs. A write is kept here until its
// transaction is complete, so it can be repeated on a new connection.

import { equalBytes, type Logger, PoisoningMutex, type Random, silentLogger } from '@myelin/base'
import type { MailEntry, MailJournal, MailKey } from '@myelin/mail'
import { commit, type HomeDatabase, resultOf } from './database.ts'
import { epochPath, readStoredMail } from './stored-mail.ts'

/** Opens the journal of a home, or begins one. */
export async function openMailJournal(
  database: HomeDatabase,
  random: Random,
  logger: Logger = silentLogger,
): Promise<MailJournal> {
  const { epoch, entries } = await readStoredMail(database, random, logger)
  return new DatabaseMailJournal(database, epoch, entries)
}

/** The writes of one transaction. */
interface Batch {
  readonly writes: MailEntry[]
  /** The values as they were given. */
  readonly values: unknown[]
}

class DatabaseMailJournal implements MailJournal {
  readonly epoch: Uint8Array
  #entries: readonly MailEntry[]
  readonly #database: HomeDatabase
  readonly #failed: ((error: Error) => void)[] = []
  /** Values whose transaction is not complete. */
  readonly #writing = new Set<unknown>()
  /** The batch that takes further writes. */
  #growing: Batch | undefined
  /** A transaction begins when the one before it is complete, so the last one speaks for all. */
  readonly #commitMutex = new PoisoningMutex()
  #failure: Error | undefined

  constructor(database: HomeDatabase, epoch: Uint8Array, entries: readonly MailEntry[]) {
    this.#database = database
    this.epoch = epoch
    this.#entries = entries
  }

  takeEntries(): readonly MailEntry[] {
    const entries = this.#entries
    this.#entries = []
    return entries
  }

  write(key: MailKey, value?: unknown): void {
    if (this.#failure !== undefined) throw this.#failure
    this.#growing ??= this.#begin()
    this.#growing.writes.push({ key, value: compact(value) })
    if (typeof value !== 'object') return
    this.#growing.values.push(value)
    this.#writing.add(value)
  }

  isWritten(value: object): boolean {
    return !this.#writing.has(value)
  }

  settled(): Promise<void> {
    return this.#commitMutex.settled()
  }

  watchFailure(failed: (error: Error) => void): void {
    this.#failed.push(failed)
  }

  #begin(): Batch {
    const batch: Batch = { writes: [], values: [] }
    const committed = this.#commitMutex.run(async () => {
      await this.#database.attempt(() => this.#commit(batch))
      for (const value of batch.values) this.#writing.delete(value)
    })
    committed.catch((error) => this.#fail(error))
    return batch
  }

  #commit(batch: Batch): Promise<void> {
    const transaction = this.#database.transaction(['entries', 'mail'], 'readwrite')
    return commit(transaction, async () => {
      // The answer comes in a later turn, when the writes of this one are all there.
      const epoch = await resultOf(transaction.objectStore('entries').get(epochPath))
      if (this.#growing === batch) this.#growing = undefined
      if (!(epoch instanceof Uint8Array && equalBytes(epoch, this.epoch)))
        throw new Error('the data of this site was deleted')
      const table = transaction.objectStore('mail')
      for (const { key, value } of batch.writes)
        if (value === undefined) table.delete([...key])
        else table.put(value, [...key])
    })
  }

  #fail(error: Error): void {
    if (this.#failure !== undefined) return
    this.#failure = error
    for (const tell of this.#failed) tell(error)
  }
}

/** Storing a view stores all of the memory behind it, which may be that of a whole record. */
function compact(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, compactPart(part)]))
}

function compactPart(part: unknown): unknown {
  if (part instanceof Uint8Array) return part.slice()
  return typeof part === 'object' ? compact(part) : part
}
