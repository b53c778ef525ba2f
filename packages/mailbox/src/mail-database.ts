// The mail of an agent in SQLite. Mails are stored in the form in which they travel, several in a
// row with a checksum (outbox-rows.ts, inbox-rows.ts). The values by which they are searched have
// columns of their own.
//
// After a failed write or a damaged mail, the store accepts and returns nothing and says why, so
// that it never acknowledges what may not be there. It has to be opened again to find out what the
// disk has (lasting-mail-store.ts), which also sets damaged mail aside (row-check.ts).

import { describeError, type Random } from '@myelin/base'
import {
  type DeadLetter,
  type InboxMail,
  type InboxUse,
  type LaneName,
  type Mail,
  type MailStore,
  mailPriorities,
  type OutboxLane,
  type ReadLimits,
  readMailsKeptMax,
  type UnreadPlace,
} from '@myelin/fabric'
import { NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { type Database, GroupCommit } from '@myelin/storage'
import { DeadRows } from './dead-rows.ts'
import { type Lane, LaneRows } from './lane-rows.ts'
import { runsOf, takeWithin } from './mail-ranges.ts'
import { MailTables, mailboxError } from './mail-tables.ts'
import { Names } from './names.ts'
import { OutboxRows, priorityOf } from './outbox-rows.ts'
import { fillReservedNumbers, mailsOfRow, setBadRowsAside } from './row-check.ts'
import { StoredInbox } from './stored-inbox.ts'
import { UnwrittenMail } from './unwritten-mail.ts'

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
  readonly #outbox: OutboxRows
  readonly #inbox: StoredInbox
  readonly #dead: DeadRows
  readonly #lanes: LaneRows
  readonly #unwritten = new UnwrittenMail({
    late: () => this.#attempt(() => this.#writeUnwritten()),
    exiting: () => this.#attempt(() => this.#commitUnwritten()),
  })
  /** Written at the end of the transaction, because most keys change more than once in it. */
  readonly #notes = new Map<string, string | undefined>()
  readonly #watchers: ((error: Error) => void)[] = []
  #sendable: ((to: AgentId) => void) | undefined
  /**
   * Changes since the last sync began that only add new mail to the outbox or remove mail from it.
   * A mail may depend on any other change, such as the note of its key, and waits for the disk then.
   */
  #outboxChanges = 0
  /** Whether a sync is in progress that has other changes too. */
  #isSyncingOthers = false
  /**
   * Whether the open transaction has a note. Its mail reserves no number then: the note may ask for
   * a path that hides the sender, and a stand-in for the number would not take that path.
   */
  #hasNotes = false
  #closing: Promise<void> | undefined

  private constructor(tables: MailTables, options: MailDatabaseOptions) {
    const { path, database } = tables
    this.#database = database
    this.#tables = tables
    this.#options = options
    this.epoch = tables.epoch
    this.#peers = new Names(database, 'peer')
    const unpack = (body: unknown, checksum: unknown) => this.#unpack(body, checksum)
    this.#outbox = new OutboxRows(database, unpack)
    this.#inbox = new StoredInbox({
      database,
      commits: () => this.#commits,
      peers: this.#peers,
      readKeptMax: options.readKeptMax ?? readMailsKeptMax,
      unpack,
    })
    this.#dead = new DeadRows(database, this.#peers, unpack)
    this.#lanes = new LaneRows(database)
    this.#commits = new GroupCommit({
      database: database.sqlite,
      path,
      isLogReused: true,
      flush: () => this.#flush(),
      committed: () => this.#committed(),
      syncing: (changes) => this.#sendEarly(changes),
      failed: (cause) => this.#failed(cause),
    })
  }

  /** Opens the mail of an agent, or creates the file. Throws `NODE_MAILBOX`. */
  static open(path: string, options: MailDatabaseOptions): MailDatabase {
    const tables = MailTables.open(path, options.random)
    try {
      for (const row of setBadRowsAside(tables.database, options.random)) options.setAside?.(row)
      fillReservedNumbers(tables.database, options.random)
      return new MailDatabase(tables, options)
    } catch (cause) {
      tables[Symbol.dispose]()
      throw mailboxError(`cannot open the mailbox ${path}: ${describeError(cause)}`, cause)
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
    this.#attempt(() => this.#writeUnwritten())
    return this.#commits.settled()
  }

  syncBegun(): Promise<void> | undefined {
    return this.#commits.syncBegun()
  }

  watchFailure(failed: (error: Error) => void): void {
    this.#watchers.push(failed)
  }

  watchSendable(sendable: (to: AgentId) => void): void {
    this.#sendable = sendable
  }

  /** May be called more than once. */
  close(): Promise<void> {
    if (this.#closing === undefined) this.#releaseNumbers()
    this.#closing ??= this.#commits.close().finally(() => this.#tables[Symbol.dispose]())
    return this.#closing
  }

  // ── Notes ──────────────────────────────────────────────────────────────────────────────────────────────

  note(key: string, value: string | undefined): void {
    this.#commits.write(() => this.#notes.set(key, value))
    this.#hasNotes = true
  }

  notes(prefix: string): ReadonlyMap<string, string> {
    this.#commits.flush(() => this.#writeNotes())
    const rows = this.#database.rows(
      'SELECT key, value FROM note WHERE key >= ? AND key < ? ORDER BY key',
      [prefix, `${prefix}\u{10ffff}`],
    )
    return new Map(rows.map(([key, value]) => [String(key), String(value)]))
  }

  // ── Outbox ─────────────────────────────────────────────────────────────────────────────────────────────

  outboxLanes(): readonly OutboxLane[] {
    this.#writeUnwritten()
    this.#commits.flush(() => {
      this.#outbox.write()
      this.#lanes.write(!this.#hasNotes)
    })
    const uses = this.#outbox.uses()
    const standIns = this.#outbox.standIns()
    return this.#lanes.all().map(([number, next]) => {
      const [messages, bytes] = uses.get(number) ?? [0, 0]
      const to = this.#peers.name(Math.floor(number / 4)) as AgentId
      const lane = { to, priority: priorityOf(number), next, messages, bytes }
      return standIns.has(number) ? { ...lane, standIns: standIns.get(number) } : lane
    })
  }

  postLazily(to: AgentId, mail: Mail): boolean {
    const lane = this.#find({ to, priority: mail.priority })
    if (lane === undefined || this.#sendable === undefined) return false
    const isLone = !this.#unwritten.of(lane) && this.#outbox.floor(lane.number) === undefined
    if (!isLone || this.#hasOtherChanges() || !this.#lanes.takeReserved(lane, mail.sequence))
      return false
    this.#unwritten.add(lane, mail)
    return true
  }

  post(to: AgentId, mail: Mail): void {
    this.#writeUnwritten()
    this.#commits.write(() => {
      const lane = this.#lane({ to, priority: mail.priority })
      const { sequence } = mail
      lane.recent.add(sequence, mail)
      if (sequence < lane.next) {
        this.#outbox.replace(lane.number, mail)
        return
      }
      this.#outbox.add(lane.number, mail)
      this.#lanes.advance(lane, sequence + 1)
      this.#outboxChanges += 1
    })
  }

  outgoing(name: LaneName, from: number, limits: ReadLimits): readonly Mail[] {
    const lane = this.#find(name)
    if (lane === undefined) return []
    // A mail must not leave without a change that has followed it in its turn.
    if (this.#unwritten.of(lane)?.hasLeft === false && this.#hasOtherChanges())
      this.#writeUnwritten()
    const unwritten = this.#unwritten.of(lane)
    if (unwritten !== undefined) {
      unwritten.hasLeft = true
      return from <= unwritten.mail.sequence ? [unwritten.mail] : []
    }
    const last = lane.sendable - 1
    return (
      lane.recent.take(from - 1, last, limits) ??
      takeWithin(this.#outbox.mails(lane.number, from, last), limits)
    )
  }

  outboxFloor(name: LaneName): number {
    const lane = this.#find(name)
    if (lane === undefined) return 1
    return this.#unwritten.of(lane)?.mail.sequence ?? this.#outbox.floor(lane.number) ?? lane.next
  }

  confirm(name: LaneName, sequences: readonly number[]): void {
    if (sequences.length === 0 || this.#confirmUnwritten(name, sequences)) return
    this.#commits.write(() => {
      const lane = this.#lane(name)
      const { number, recent } = lane
      for (const sequence of sequences) recent.removed(sequence)
      const sorted = [...sequences].sort((a, b) => a - b)
      for (const run of runsOf(sorted, (sequence) => sequence))
        this.#outbox.remove(number, run[0] as number, run.at(-1) as number)
      if (this.#sendable !== undefined) lane.confirmed = sorted.at(-1)
      this.#outboxChanges += 1
    })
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

  unread(place: UnreadPlace, limits: ReadLimits): readonly InboxMail[] {
    return this.#inbox.unread(place, limits)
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
    // Another change may rely on the mail, as the acknowledgement of the mail that it answers does.
    if (this.#hasOtherChanges()) this.#writeUnwritten()
    this.#writeNotes()
    this.#outbox.write()
    this.#inbox.flush()
    this.#lanes.write(!this.#hasNotes)
  }

  /** Whether a change that is not durable yet is more than adding mail to the outbox or removing it. */
  #hasOtherChanges(): boolean {
    return this.#isSyncingOthers || this.#commits.unsyncedChanges !== this.#outboxChanges
  }

  /** Returns true if the lane has nothing on disk to remove. */
  #confirmUnwritten(name: LaneName, sequences: readonly number[]): boolean {
    const lane = this.#unwritten.isEmpty ? undefined : this.#find(name)
    const mail = lane && this.#unwritten.of(lane)?.mail
    if (lane === undefined || mail === undefined) return false
    if (sequences.includes(mail.sequence)) {
      this.#unwritten.remove(lane)
      this.#lanes.skip(lane)
    }
    return true
  }

  #writeUnwritten(): void {
    if (this.#unwritten.isEmpty) return
    for (const [lane, { mail, hasLeft }] of this.#unwritten.takeAll())
      this.#commits.write(() => {
        lane.recent.add(mail.sequence, mail)
        this.#outbox.add(lane.number, mail)
        this.#lanes.advance(lane, lane.next)
        // Later mail must not leave before one that has left is durable.
        if (!hasLeft) this.#outboxChanges += 1
        else {
          lane.sendable = lane.next
          this.#outbox.write()
        }
      })
  }

  /** The exit may have interrupted a turn, whose other changes must not survive in part. */
  #commitUnwritten(): void {
    if (this.#unwritten.isEmpty || this.#hasOtherChanges()) return
    this.#writeUnwritten()
    this.#commits.commitNow()
  }

  /** For changes whose failure the store reports itself. */
  #attempt(change: () => void): void {
    try {
      change()
    } catch {
      // `#failed` has called all watchers, and `settled` rejects.
    }
  }

  #writeNotes(): void {
    for (const [key, value] of this.#notes) {
      if (value === undefined) this.#database.run('DELETE FROM note WHERE key = ?', [key])
      else this.#database.run('INSERT OR REPLACE INTO note VALUES (?, ?)', [key, value])
    }
    this.#notes.clear()
  }

  #committed(): () => void {
    const showAccepted = this.#inbox.committed()
    this.#hasNotes = false
    const markDurable = this.#lanes.committed()
    return () => {
      showAccepted()
      markDurable()
      this.#isSyncingOthers = false
    }
  }

  /** Returns whether mail is leaving. */
  #sendEarly(changes: number): boolean {
    const isIndependent = changes === this.#outboxChanges
    this.#outboxChanges = 0
    this.#isSyncingOthers = !isIndependent
    const sendable = this.#sendable
    if (!isIndependent || sendable === undefined) return false
    const lanes = this.#lanes.sendEarly()
    for (const { number } of lanes) sendable(this.#peers.name(Math.floor(number / 4)) as AgentId)
    return lanes.length > 0
  }

  #releaseNumbers(): void {
    this.#sendable = undefined
    // If the store has failed, the next start skips the numbers.
    this.#attempt(() => {
      this.#writeUnwritten()
      if (this.#lanes.release()) this.#commits.write(() => {})
    })
    this.#unwritten.close()
  }

  #failed(cause: unknown): Error {
    const text = `cannot use the mailbox ${this.#tables.path} at the moment: ${describeError(cause)}; check the disk, and mail continues automatically`
    const error =
      cause instanceof NodeError
        ? cause
        : new NodeError('NODE_MAILBOX', text, { kind: 'recoverable', cause })
    this.#sendable = undefined
    this.#options.failed?.(error)
    // This must not run inside the change that has failed.
    queueMicrotask(() => {
      for (const failed of this.#watchers) failed(error)
    })
    return error
  }

  #find(name: LaneName): Lane | undefined {
    return this.#peers.has(name.to) ? this.#lane(name) : undefined
  }

  #lane({ to, priority }: LaneName): Lane {
    return this.#lanes.take(this.#peers.number(to) * 4 + mailPriorities.indexOf(priority))
  }

  #unpack(body: unknown, checksum: unknown): readonly Mail[] {
    const mails = mailsOfRow(body, checksum)
    if (mails !== undefined) return mails
    throw this.#commits.fail(new Error('a mail does not match its checksum'))
  }
}
