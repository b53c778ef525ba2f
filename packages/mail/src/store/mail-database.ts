// The mail of an agent in SQLite. Mails are stored in the form in which they travel, several in a
// row with a checksum (outbox-rows.ts, stored-inbox.ts). The values by which they are searched have
// columns of their own.
//
// After a failed write or a damaged mail, the store accepts and returns nothing and says why, so
// that it never acknowledges what may not be there. It has to be opened again to find out what the
// disk has (lasting-mail-store.ts), which also sets damaged mail aside (row-check.ts).

import { describeError, NodeError, type Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { type Database, GroupCommit, openRepairing } from '@myelin/storage'
import { readMailsKeptMax } from '../mailbox/limits.ts'
import type {
  DeadLetter,
  InboxMail,
  InboxUse,
  LaneName,
  Mail,
  MailStore,
  OutboxLane,
  ReadLimits,
  UnreadPosition,
} from '../mailbox/ports.ts'
import { DeadRows } from './dead-rows.ts'
import { MailTables, openingError } from './mail-tables.ts'
import { Names } from './names.ts'
import { putNote } from './note-rows.ts'
import { fillReservedNumbers, setBadRowsAside } from './row-check.ts'
import { StoredInbox } from './stored-inbox.ts'
import { StoredOutbox } from './stored-outbox.ts'

export interface MailDatabaseOptions {
  readonly random: Random
  /** Called once, when the store stops accepting mail. */
  readonly failed?: (error: Error) => void
  /** Called for each row that cannot be read when the file is opened. It stays in the table `aside`. */
  readonly setAside?: (row: string) => void
  /** Number of newer mails after which a read mail is deleted. */
  readonly readKeptMax?: number
}

export class MailDatabase implements MailStore {
  readonly epoch: Uint8Array
  readonly #tables: MailTables
  readonly #database: Database
  readonly #options: MailDatabaseOptions
  readonly #commits: GroupCommit
  readonly #peers: Names
  readonly #outbox: StoredOutbox
  readonly #inbox: StoredInbox
  readonly #dead: DeadRows
  /** Written at the end of the transaction, because most keys change more than once in it. */
  readonly #notes = new Map<string, string | undefined>()
  readonly #watchers: ((error: Error) => void)[] = []
  #closing: Promise<void> | undefined

  private constructor(tables: MailTables, options: MailDatabaseOptions) {
    const { path, database } = tables
    this.#database = database
    this.#tables = tables
    this.#options = options
    this.epoch = tables.epoch
    this.#peers = new Names(database, 'peer')
    this.#outbox = new StoredOutbox({
      database,
      commits: () => this.#commits,
      peers: this.#peers,
    })
    this.#inbox = new StoredInbox({
      database,
      commits: () => this.#commits,
      peers: this.#peers,
      readKeptMax: options.readKeptMax ?? readMailsKeptMax,
    })
    this.#dead = new DeadRows(database, this.#peers)
    this.#commits = new GroupCommit({
      database: database.sqlite,
      path,
      isLogReused: true,
      flush: () => this.#flush(),
      committed: () => this.#committed(),
      syncing: (changes) => this.#outbox.sendEarly(changes),
      failed: (cause) => this.#failed(cause),
    })
    database.onDamage = (error) => this.#commits.fail(error)
  }

  /** Opens the mail of an agent, or creates the file. Throws `NODE_MAILBOX`. */
  static open(path: string, options: MailDatabaseOptions): MailDatabase {
    return openRepairing(() => MailDatabase.#open(path, options))
  }

  static #open(path: string, options: MailDatabaseOptions): MailDatabase {
    const tables = MailTables.open(path, options.random)
    try {
      for (const row of setBadRowsAside(tables.database, options.random)) options.setAside?.(row)
      fillReservedNumbers(tables.database, options.random)
      return new MailDatabase(tables, options)
    } catch (cause) {
      tables[Symbol.dispose]()
      throw openingError(path, cause)
    }
  }

  /**
   * True if the file is an old copy with waiting mail. Recipients may then take new mail for mail
   * that they have received before.
   */
  get isStale(): boolean {
    return this.#tables.isStale
  }

  settled(): Promise<void> {
    this.#outbox.writeAll()
    return this.#commits.settled()
  }

  syncBegun(): Promise<void> | undefined {
    return this.#commits.syncBegun()
  }

  watchFailure(failed: (error: Error) => void): void {
    this.#watchers.push(failed)
  }

  watchSendable(sendable: (to: AgentId) => void): void {
    this.#outbox.watchSendable(sendable)
  }

  /** May be called more than once. */
  close(): Promise<void> {
    if (this.#closing === undefined) this.#outbox.close()
    this.#closing ??= this.#commits.close().finally(() => this.#tables[Symbol.dispose]())
    return this.#closing
  }

  // ── Notes ──────────────────────────────────────────────────────────────────────────────────────────────

  note(key: string, value: string | undefined): void {
    this.#commits.write(() => this.#notes.set(key, value))
    this.#outbox.noted()
  }

  notes(prefix: string): ReadonlyMap<string, string> {
    this.#commits.flush(() => this.#writeNotes())
    const rows = this.#database.rows(
      'SELECT key, value, checksum FROM note WHERE key >= ? AND key < ? ORDER BY key',
      [prefix, `${prefix}\u{10ffff}`],
    )
    return new Map(rows.map(([key, value]) => [String(key), String(value)]))
  }

  // ── Outbox ─────────────────────────────────────────────────────────────────────────────────────────────

  outboxLanes(): readonly OutboxLane[] {
    return this.#outbox.lanes()
  }

  postLazily(to: AgentId, mail: Mail): boolean {
    return this.#outbox.postLazily(to, mail)
  }

  post(to: AgentId, mail: Mail): void {
    this.#outbox.post(to, mail)
  }

  outgoing(name: LaneName, from: number, limits: ReadLimits): readonly Mail[] {
    return this.#outbox.outgoing(name, from, limits)
  }

  outboxFloor(name: LaneName): number {
    return this.#outbox.floor(name)
  }

  confirm(name: LaneName, sequences: readonly number[]): void {
    this.#outbox.confirm(name, sequences)
  }

  // ── Inbox ──────────────────────────────────────────────────────────────────────────────────────────────

  accept(from: AgentId, mail: Mail): number {
    return this.#inbox.accept(from, mail)
  }

  unreadTypes(): readonly string[] {
    return this.#inbox.unreadTypes()
  }

  unreadUse(): readonly InboxUse[] {
    return this.#inbox.unreadUse()
  }

  unread(position: UnreadPosition, limits: ReadLimits): readonly InboxMail[] {
    return this.#inbox.unread(position, limits)
  }

  finish(cursor: number): boolean {
    return this.#inbox.finish(cursor)
  }

  history(after: number, limits: ReadLimits): readonly (InboxMail & { isRead: boolean })[] {
    return this.#inbox.history(after, limits)
  }

  // ── Dead letters ───────────────────────────────────────────────────────────────────────────────────────

  bury(letter: Omit<DeadLetter, 'number'>): number {
    return this.#commits.write(() => this.#dead.add(letter))
  }

  deadLetters(after: number, messagesMax: number): readonly DeadLetter[] {
    return this.#dead.after(after, messagesMax)
  }

  forget(number: number): boolean {
    return this.#commits.write(() => this.#dead.remove(number))
  }

  // ── Within ─────────────────────────────────────────────────────────────────────────────────────────────

  /** Runs at the end of each transaction. */
  #flush(): void {
    this.#writeNotes()
    this.#outbox.flush()
    this.#inbox.flush()
  }

  #writeNotes(): void {
    for (const [key, value] of this.#notes) putNote(this.#database, key, value)
    this.#notes.clear()
  }

  #committed(): () => void {
    const showAccepted = this.#inbox.committed()
    const markDurable = this.#outbox.committed()
    return () => {
      showAccepted()
      markDurable()
    }
  }

  #failed(cause: unknown): Error {
    const text = `cannot use the mailbox ${this.#tables.path} at the moment: ${describeError(cause)}`
    const error =
      cause instanceof NodeError
        ? cause
        : new NodeError('NODE_MAILBOX', text, { kind: 'recoverable', cause })
    this.#outbox.watchSendable(undefined)
    this.#options.failed?.(error)
    // This must not run inside the change that has failed.
    queueMicrotask(() => {
      for (const failed of this.#watchers) failed(error)
    })
    return error
  }
}
