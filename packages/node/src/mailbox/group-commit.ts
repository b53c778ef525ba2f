// Durable transactions without a wait for each of them. Changes in one turn of the event loop form
// one transaction, and the next one grows while the disk syncs.
//
// SQLite writes its log at COMMIT but does not sync it (synchronous = NORMAL), so that no fsync
// blocks the event loop. The log is synced here before anything counts as durable, which has the
// same effect as synchronous = FULL. Before a checkpoint, SQLite syncs the log itself.

import { closeSync, fdatasync, openSync } from 'node:fs'
import type { DatabaseSync } from 'node:sqlite'
import { requireInPlace } from '../home/own-database.ts'

export interface GroupCommitParts {
  readonly database: DatabaseSync
  readonly path: string
  /** Called within the transaction, before it ends. */
  flush(): void
  /** Called at COMMIT. The function that it returns is called when the transaction is durable. */
  committed(): () => void
  /** Called after a failure. Nothing is written after this. */
  failed(cause: unknown): Error
}

interface Group {
  readonly promise: Promise<void>
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

export class GroupCommit {
  readonly #parts: GroupCommitParts
  /** SQLite holds no locks on its log, so a file descriptor of our own does no harm. */
  readonly #log: number
  /** Belongs to the open transaction. */
  #group: Group | undefined
  /** Belongs to the transaction that is being synced. */
  #syncing: Group | undefined
  #running: Promise<void> | undefined
  #failure: Error | undefined

  constructor(parts: GroupCommitParts) {
    this.#parts = parts
    this.#log = openSync(`${parts.path}-wal`, 'r+')
  }

  /** Runs a change in the open transaction. After a failure, it throws that failure. */
  write<Value>(change: () => Value): Value {
    if (this.#failure !== undefined) throw this.#failure
    try {
      if (this.#group === undefined) {
        this.#parts.database.exec('BEGIN IMMEDIATE')
        this.#group = newGroup()
        this.#running ??= this.#run()
      }
      return change()
    } catch (cause) {
      throw this.fail(cause)
    }
  }

  /**
   * Writes changes of the open transaction early, for a query. If that fails, the transaction has
   * failed. After a failure it writes nothing: SQLite may have ended the transaction, and would
   * commit a part of it.
   */
  flush(write: () => void): void {
    if (this.#group !== undefined && this.#failure === undefined) this.write(write)
  }

  /** Resolves when all changes made so far are durable. */
  settled(): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    return (this.#group ?? this.#syncing)?.promise ?? Promise.resolve()
  }

  fail(cause: unknown): Error {
    this.#failure ??= this.#parts.failed(cause)
    this.#group?.reject(this.#failure)
    return this.#failure
  }

  /** Resolves when everything is durable or has failed. */
  async close(): Promise<void> {
    while (this.#running !== undefined) await this.#running.catch(() => {})
    closeSync(this.#log)
  }

  async #run(): Promise<void> {
    try {
      while (this.#group !== undefined && this.#failure === undefined) {
        await new Promise<void>((resolve) => setImmediate(resolve))
        await this.#commit(this.#group)
      }
    } finally {
      this.#running = undefined
    }
  }

  async #commit(group: Group): Promise<void> {
    const { database, path, flush, committed } = this.#parts
    try {
      if (this.#failure !== undefined) throw this.#failure
      flush()
      database.exec('COMMIT')
      const durable = committed()
      this.#group = undefined
      this.#syncing = group
      await sync(this.#log)
      requireInPlace(path, this.#log)
      durable()
      this.#syncing = undefined
      group.resolve()
    } catch (cause) {
      group.reject(this.fail(cause))
    }
  }
}

function newGroup(): Group {
  const group = Promise.withResolvers<void>()
  // A caller may ask for the result later, or not at all.
  group.promise.catch(() => {})
  return group
}

function sync(descriptor: number): Promise<void> {
  return new Promise((resolve, reject) => {
    fdatasync(descriptor, (error) => (error === null ? resolve() : reject(error)))
  })
}
