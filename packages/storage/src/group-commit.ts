// Durable transactions without a wait for each of them. Changes in one turn of the event loop form
// one transaction, and the next one grows while the disk syncs.
//
// SQLite writes its log at COMMIT but does not sync it (synchronous = NORMAL). The log is synced
// here before anything counts as durable, which has the same effect as synchronous = FULL. Before a
// checkpoint, SQLite syncs the log itself.
//
// A transaction that no caller waits for is committed as early as any other, so it survives the end
// of the process. Only its sync waits a moment, to be shared with the next transaction.

import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { explain } from './faults.ts'
import { syncDelayMsMax } from './limits.ts'
import { LogFile } from './log-file.ts'

export interface GroupCommitParts {
  readonly database: DatabaseSync
  readonly path: string
  /** Whether a log of small transactions on a fast disk gets early checkpoints instead of growing. */
  readonly isLogReused?: boolean
  /** Called within the transaction, before it ends. */
  flush(): void
  /** Called at COMMIT. The function that it returns is called when the transaction is durable. */
  committed(): () => void
  /**
   * Called before the sync of so many committed changes. If it returns true, the sync waits for one
   * turn of the event loop, so that what the call has sent is on its way.
   */
  syncing?(changes: number): boolean
  /**
   * Called before a sync that blocks the event loop. If it returns true, what the call has sent leaves
   * first. Nothing is received before the sync has ended.
   */
  blocking?(): boolean
  /** Called after a failure. Nothing is written after this. */
  failed(cause: unknown): Error
}

/** The transactions that share a sync. */
interface Group extends PromiseWithResolvers<void> {
  /** What `committed` has returned for each of them. */
  readonly durables: (() => void)[]
  /** Resolves when its sync has begun. Only a caller of `syncBegun` creates it. */
  begun: PromiseWithResolvers<void> | undefined
  changes: number
  isAwaited: boolean
  /** True if it may not wait for further transactions. */
  isDue: boolean
  delay: NodeJS.Timeout | undefined
}

export class GroupCommit {
  readonly #parts: GroupCommitParts
  readonly #log: Pick<LogFile, 'sync' | 'close'>
  readonly #begin: StatementSync
  readonly #end: StatementSync
  /** Whether a transaction is open. It belongs to `#group`. */
  #isOpen = false
  /** The changes whose sync has not begun. */
  #group: Group | undefined
  #syncing: Group | undefined
  #running: Promise<void> | undefined
  #failure: Error | undefined

  constructor(parts: GroupCommitParts, log?: Pick<LogFile, 'sync' | 'close'>) {
    this.#parts = parts
    this.#begin = parts.database.prepare('BEGIN IMMEDIATE')
    this.#end = parts.database.prepare('COMMIT')
    const reuse = parts.isLogReused === true ? () => checkpoint(parts.database) : undefined
    this.#log = log ?? new LogFile(parts.path, reuse)
  }

  /** The number of changes whose sync has not begun. */
  get unsyncedChanges(): number {
    return this.#group?.changes ?? 0
  }

  /** Runs a change in the open transaction. After a failure, it throws that failure. */
  write<Value>(change: () => Value): Value {
    if (this.#failure !== undefined) throw this.#failure
    try {
      this.#group ??= newGroup()
      if (!this.#isOpen) {
        this.#begin.run()
        this.#isOpen = true
        this.#running ??= this.#run()
      }
      this.#group.changes += 1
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
    if (this.#isOpen && this.#failure === undefined) this.write(write)
  }

  /** Ends the open transaction without waiting for the turn, so that it survives the process. */
  commitNow(): void {
    if (!this.#isOpen) return
    this.#parts.flush()
    this.#end.run()
    this.#group?.durables.push(this.#parts.committed())
    this.#isOpen = false
  }

  /** Resolves when all changes made so far are durable. */
  settled(): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    if (this.#group === undefined) return this.#syncing?.promise ?? Promise.resolve()
    this.#group.isAwaited = true
    this.#hurry()
    return this.#group.promise
  }

  /**
   * Resolves when the sync of the changes made so far has begun, or will never begin. Work that is
   * done then takes no time from a caller that waits for the disk. Call `settled` first.
   */
  syncBegun(): Promise<void> | undefined {
    if (this.#group === undefined || this.#failure !== undefined) return undefined
    this.#group.begun ??= Promise.withResolvers()
    return this.#group.begun.promise
  }

  fail(cause: unknown): Error {
    this.#failure ??= this.#parts.failed(explain(this.#parts.path, cause))
    clearTimeout(this.#group?.delay)
    this.#group?.reject(this.#failure)
    this.#group?.begun?.resolve()
    return this.#failure
  }

  /** Resolves when everything is durable or has failed. */
  async close(): Promise<void> {
    for (this.#hurry(); this.#running !== undefined; this.#hurry())
      await this.#running.catch(() => {})
    this.#log.close()
  }

  readonly #hurry = (): void => {
    if (this.#group === undefined || this.#failure !== undefined) return
    this.#group.isDue = true
    this.#running ??= this.#run()
  }

  readonly #blocking = (): Promise<void> | undefined =>
    this.#parts.blocking?.() === true ? writesOfTurn() : undefined

  async #run(): Promise<void> {
    try {
      do {
        await nextTurn()
        await this.#commit(this.#group as Group)
      } while ((this.#isOpen || this.#group?.isDue === true) && this.#failure === undefined)
    } finally {
      this.#running = undefined
    }
  }

  async #commit(group: Group): Promise<void> {
    try {
      if (this.#failure !== undefined) throw this.#failure
      this.commitNow()
      if (!group.isDue) {
        group.delay ??= setTimeout(this.#hurry, syncDelayMsMax)
        return
      }
      clearTimeout(group.delay)
      this.#group = undefined
      this.#syncing = group
      group.begun?.resolve()
      if (this.#parts.syncing?.(group.changes) === true) await nextTurn()
      await this.#log.sync(group.changes, group.isAwaited, this.#blocking)
      for (const durable of group.durables) durable()
      this.#syncing = undefined
      group.resolve()
    } catch (cause) {
      group.reject(this.fail(cause))
    }
  }
}

/** Returns whether the whole log is in the database now. It does not wait for readers. */
function checkpoint(database: DatabaseSync): boolean {
  if (database.isTransaction) return false
  try {
    const row = database.prepare('PRAGMA wal_checkpoint(PASSIVE)').get()
    return row?.busy === 0 && row.log === row.checkpointed
  } catch {
    // The log keeps everything, as it does when an automatic checkpoint fails.
    return false
  }
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}

/** A stream gathers the frames of a turn until the next tick, and its session the records after that. */
async function writesOfTurn(): Promise<void> {
  for (let tick = 0; tick < 2; tick += 1) await new Promise((resolve) => process.nextTick(resolve))
}

function newGroup(): Group {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  // A caller may ask for the result later, or not at all.
  promise.catch(() => {})
  return {
    promise,
    resolve,
    reject,
    durables: [],
    begun: undefined,
    changes: 0,
    isAwaited: false,
    isDue: false,
    delay: undefined,
  }
}
