// The inbox of the mail database. It numbers accepted mails, shows them once they are durable, keeps
// the newest in memory, and deletes the oldest of those that were read.

import { TransientMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Database, GroupCommit } from '@myelin/storage'
import {
  type InboxMail,
  type InboxUse,
  type Mail,
  mailPriorities,
  type ReadLimits,
  type UnreadPosition,
} from '../mailbox/ports.ts'
import { type Finished, InboxRows, type QueuedMail } from './inbox-rows.ts'
import { runsOf, takeWithin } from './mail-ranges.ts'
import { Names } from './names.ts'
import { RecentMails } from './recent-mails.ts'

interface InboxParts {
  readonly database: Database
  readonly peers: Names
  readonly readKeptMax: number
  commits(): GroupCommit
}

export class StoredInbox {
  readonly #commits: () => GroupCommit
  readonly #peers: Names
  readonly #types: Names
  readonly #rows: InboxRows
  readonly #readKeptMax: number
  /** By queue. */
  readonly #recent = new Map<number, RecentMails<InboxMail>>()
  /** Mails that were read from the inbox but are not finished, by cursor. */
  readonly #given = new TransientMap<number, Finished & { readonly queue: number }>()
  /** Finished mails, which the next transaction writes to disk. */
  readonly #finished = new Map<number, Finished[]>()
  #cursor: number
  #cursorDurable: number
  /** Read mails have been deleted up to this cursor. */
  #cursorKept: number

  constructor({ database, commits, peers, readKeptMax }: InboxParts) {
    this.#commits = commits
    this.#peers = peers
    this.#types = new Names(database, 'type')
    this.#rows = new InboxRows(database)
    this.#readKeptMax = readKeptMax
    this.#cursor = Number(
      database.rows("SELECT max(seq) FROM sqlite_sequence WHERE name = 'inbox'")[0]?.[0] ?? 0,
    )
    this.#cursorDurable = this.#cursor
    this.#cursorKept = this.#cursor - this.#readKeptMax
  }

  accept(from: AgentId, mail: Mail): number {
    return this.#commits().write(() => {
      const queue = this.#types.number(mail.type) * 4 + mailPriorities.indexOf(mail.priority)
      const recent = this.#recentOf(queue)
      this.#cursor += 1
      const cursor = this.#cursor
      this.#rows.add({ mail, queue, peer: this.#peers.number(from), cursor })
      recent.add(cursor, inboxMail(mail, from, cursor))
      return cursor
    })
  }

  unreadTypes(): readonly string[] {
    this.#show()
    const numbers = this.#types.numbers.filter((number) =>
      mailPriorities.some((_, priority) => this.#rows.hasUnread(number * 4 + priority)),
    )
    return numbers.map((number) => this.#types.name(number)).sort()
  }

  unreadUse(): readonly InboxUse[] {
    this.#show()
    return this.#rows.uses().map(([peer, messages, bytes]) => {
      return { from: this.#peers.name(peer) as AgentId, messages, bytes }
    })
  }

  unread({ type, priority, after }: UnreadPosition, limits: ReadLimits): readonly InboxMail[] {
    if (!this.#types.has(type)) return []
    const queue = this.#types.number(type) * 4 + mailPriorities.indexOf(priority)
    const recent = this.#recentOf(queue)
    const upTo = this.#cursorDurable
    const mails = recent.take(after, upTo, limits) ?? this.#unreadOnDisk(queue, after, limits)
    if (mails.length === 0) recent.nothingBehind(after, upTo)
    for (const { cursor, payload } of mails)
      this.#given.set(cursor, { cursor, queue, bytes: payload.length })
    return mails
  }

  #unreadOnDisk(queue: number, after: number, limits: ReadLimits): readonly InboxMail[] {
    this.#show()
    const found = this.#rows.unread(queue, after, this.#cursorDurable)
    return takeWithin(
      found.map((one) => this.#inboxMail(one)),
      limits,
    )
  }

  finish(cursor: number): boolean {
    return this.#commits().write(() => {
      const given = this.#given.get(cursor)
      if (given !== undefined) {
        this.#given.delete(cursor)
        const finished = this.#finished.get(given.queue)
        if (finished === undefined) this.#finished.set(given.queue, [given])
        else finished.push(given)
        return true
      }
      this.#write()
      const found = this.#rows.finishOne(cursor)
      if (found === undefined) return false
      this.#recentOf(found.queue).removed(cursor)
      if (cursor <= this.#cursorKept) this.#rows.forget(cursor, cursor, this.#cursorKept)
      return true
    })
  }

  history(after: number, limits: ReadLimits): readonly (InboxMail & { isRead: boolean })[] {
    this.#show()
    const found = this.#rows
      .history(after, this.#cursorDurable)
      // A row is deleted as a whole.
      .filter(({ isRead, cursor }) => !isRead || cursor > this.#cursorKept)
    return takeWithin(
      found.map((one) => ({ ...this.#inboxMail(one), isRead: one.isRead })),
      limits,
    )
  }

  /** Runs at the end of each transaction. */
  flush(): void {
    this.#write()
    const kept = this.#cursor - this.#readKeptMax
    if (kept <= this.#cursorKept) return
    this.#rows.forget(this.#cursorKept + 1, kept, kept)
    this.#cursorKept = kept
  }

  /** Returns what to call when the transaction is durable. */
  committed(): () => void {
    const cursor = this.#cursor
    return () => {
      this.#cursorDurable = cursor
    }
  }

  /** Lets a query see the changes so far. */
  #show(): void {
    this.#commits().flush(() => this.#write())
  }

  #write(): void {
    this.#rows.write()
    for (const [queue, finished] of this.#finished) {
      finished.sort((a, b) => a.cursor - b.cursor)
      for (const run of runsOf(finished, ({ cursor }) => cursor)) {
        this.#rows.finish(queue, run)
        const [from, to] = [run[0]?.cursor, run.at(-1)?.cursor] as [number, number]
        // The mail comes after those that are kept for rereading.
        if (from <= this.#cursorKept) this.#rows.forget(from, to, this.#cursorKept)
      }
    }
    this.#finished.clear()
  }

  #recentOf(queue: number): RecentMails<InboxMail> {
    const known = this.#recent.get(queue)
    if (known !== undefined) return known
    // Mail from before this process started is only on disk.
    const recent = new RecentMails<InboxMail>(this.#cursor)
    this.#recent.set(queue, recent)
    return recent
  }

  #inboxMail({ mail, peer, cursor }: QueuedMail): InboxMail {
    return inboxMail(mail, this.#peers.name(peer) as AgentId, cursor)
  }
}

/** Spreading `mail` would take several times as long. */
function inboxMail(mail: Mail, from: AgentId, cursor: number): InboxMail {
  const { id, type, priority, sequence, createdMs, expiresMs, receipt, isKeyed, payload } = mail
  return {
    id,
    type,
    priority,
    sequence,
    createdMs,
    expiresMs,
    receipt,
    isKeyed,
    payload,
    from,
    cursor,
  }
}
