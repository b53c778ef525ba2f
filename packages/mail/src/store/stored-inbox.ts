// The inbox of the mail database. It numbers accepted mails, shows them once they are durable, keeps
// the newest in memory, and deletes the oldest of those that were read.

import { TransientMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { checksumOf, type Database, type GroupCommit, type Row } from '@myelin/storage'
import { mailPackMessagesMax } from '../mailbox/limits.ts'
import { MailPack } from '../mailbox/mail-pack.ts'
import {
  type InboxMail,
  type InboxUse,
  type Mail,
  mailPriorities,
  type ReadLimits,
  type UnreadPosition,
} from '../mailbox/ports.ts'
import { runsOf, takeWithin } from './mail-ranges.ts'
import { Names } from './names.ts'
import { RecentMails } from './recent-mails.ts'
import { unpack } from './row-check.ts'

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

/** A mail with its position. */
interface QueuedMail {
  readonly mail: Mail
  readonly queue: number
  readonly peer: number
  readonly cursor: number
}

/** A mail that has been read. */
interface Finished {
  readonly cursor: number
  /** The bytes of its payload. */
  readonly bytes: number
}

interface Run {
  readonly peer: number
  readonly first: number
  readonly last: number
}

interface InboxRow extends Run {
  readonly queue: number
  readonly mails: readonly Mail[]
}

/**
 * Received mail. Mails of one sender, type and priority that have consecutive cursors and are
 * written together share a row of `inbox`, and one of `unread` as long as none or only the first of
 * them have been read. `cursor` is the cursor of the last one. A queue (column `shelf`) is 4 · type + priority.
 */
class InboxRows {
  readonly #database: Database
  /** The last mails, which have not been written yet. */
  readonly #pack = new MailPack()
  #queue = 0
  #peer = 0
  #last = 0
  #bytes = 0
  /** The last row, because the next mail that is read is probably in the same one. */
  #known: InboxRow | undefined

  constructor(database: Database) {
    this.#database = database
  }

  /** Adds a mail after all others. */
  add({ mail, queue, peer, cursor }: QueuedMail): void {
    const isNext = queue === this.#queue && peer === this.#peer && cursor === this.#last + 1
    if (!isNext || !this.#pack.add(mail)) {
      this.write()
      this.#queue = queue
      this.#peer = peer
      this.#pack.add(mail)
    }
    this.#last = cursor
    this.#bytes += mail.payload.length
  }

  /** Writes added mails to the tables, at the latest at the end of a transaction. */
  write(): void {
    const { messages } = this.#pack
    if (messages === 0) return
    const body = this.#pack.take()
    const [last, queue, peer, bytes] = [this.#last, this.#queue, this.#peer, this.#bytes]
    this.#bytes = 0
    const mails = [last, queue, peer, body, checksumOf(body), messages]
    this.#database.run('INSERT INTO inbox VALUES (?, ?, ?, ?, ?, ?)', mails)
    this.#addUnread(queue, { peer, first: last - messages + 1, last }, bytes)
  }

  /** Yields unread mails of a queue after one cursor and up to another, in order. */
  *unread(queue: number, after: number, upTo: number): Generator<QueuedMail> {
    for (let at = after + 1; at <= upTo; ) {
      const run = this.#unreadRun(queue, at)
      if (run === undefined) return
      for (at = Math.max(at, run.first); at <= run.last; at += 1) {
        if (at > upTo) return
        yield this.#mailAt(at) as QueuedMail
      }
    }
  }

  /** Yields mails after one cursor and up to another, including read ones, in order. */
  *history(after: number, upTo: number): Generator<QueuedMail & { readonly isRead: boolean }> {
    for (let at = after + 1; at <= upTo; ) {
      const row = this.#row(at)
      if (row === undefined) return
      for (at = Math.max(at, row.first); at <= row.last; at += 1) {
        if (at > upTo) return
        yield { ...(this.#mailAt(at) as QueuedMail), isRead: !this.#isUnread(row.queue, at) }
      }
    }
  }

  /** Returns false if the mail has been read already, or does not exist. */
  finishOne(cursor: number): { readonly queue: number } | undefined {
    this.write()
    const found = this.#mailAt(cursor)
    if (found === undefined || !this.#isUnread(found.queue, cursor)) return undefined
    this.finish(found.queue, [{ cursor, bytes: found.mail.payload.length }])
    return found
  }

  /** Marks mails with consecutive cursors as read. */
  finish(queue: number, mails: readonly Finished[]): void {
    const [from, to] = [mails[0]?.cursor, mails.at(-1)?.cursor] as [number, number]
    this.#shrink(queue, from, mails)
    if (to > from) this.#shrink(queue, to, mails)
    const range = [queue, from, to]
    this.#database.run('DELETE FROM unread WHERE shelf = ? AND cursor BETWEEN ? AND ?', range)
  }

  /** Removes read mails from rows that contain any of the cursors, except rows that extend beyond `upTo`. */
  forget(from: number, to: number, upTo: number): void {
    if (this.#known !== undefined && this.#known.first <= to) this.#known = undefined
    this.#database.run(
      `DELETE FROM inbox WHERE cursor BETWEEN ? AND ? AND cursor - messages < ? AND NOT EXISTS (
        SELECT 1 FROM unread WHERE unread.shelf = inbox.shelf
        AND unread.cursor BETWEEN inbox.cursor - inbox.messages + 1 AND inbox.cursor
      )`,
      [from, Math.min(upTo, to + mailPackMessagesMax), to],
    )
  }

  hasUnread(queue: number): boolean {
    return this.#unreadRun(queue, 0) !== undefined
  }

  /** Returns unread messages and bytes by sender. */
  uses(): readonly (readonly [peer: number, messages: number, bytes: number])[] {
    const uses = this.#database.rows(
      'SELECT peer, sum(messages), sum(bytes) FROM unread GROUP BY peer',
    )
    return uses.map((use) => use.map(Number) as [number, number, number])
  }

  /** Removes read mails from a row of `unread` that also contains others. */
  #shrink(queue: number, at: number, read: readonly Finished[]): void {
    const run = this.#unreadRun(queue, at)
    if (run === undefined || run.first > at) return
    const [from, to] = [read[0]?.cursor, read.at(-1)?.cursor] as [number, number]
    if (run.first >= from && run.last <= to) return
    if (run.first >= from) {
      // Mails are usually read in order.
      let bytes = 0
      for (const one of read) if (one.cursor >= run.first) bytes += one.bytes
      this.#database.run(
        'UPDATE unread SET messages = ?, bytes = bytes - ? WHERE shelf = ? AND cursor = ?',
        [run.last - to, bytes, queue, run.last],
      )
      return
    }
    const position = [queue, run.last]
    this.#database.run('DELETE FROM unread WHERE shelf = ? AND cursor = ?', position)
    const before = { ...run, last: from - 1 }
    this.#addUnread(queue, before, this.#bytesOf(before))
    const behind = { ...run, first: to + 1 }
    if (behind.first <= behind.last) this.#addUnread(queue, behind, this.#bytesOf(behind))
  }

  #addUnread(queue: number, { peer, first, last }: Run, bytes: number): void {
    const values = [queue, last, peer, bytes, last - first + 1]
    this.#database.run('INSERT INTO unread VALUES (?, ?, ?, ?, ?)', values)
  }

  #bytesOf({ first, last }: Run): number {
    let bytes = 0
    for (let at = first; at <= last; at += 1) bytes += this.#mailAt(at)?.mail.payload.length ?? 0
    return bytes
  }

  #isUnread(queue: number, cursor: number): boolean {
    const run = this.#unreadRun(queue, cursor)
    return run !== undefined && run.first <= cursor
  }

  /** The first row that ends at a cursor or after it. */
  #unreadRun(queue: number, cursor: number): Run | undefined {
    const [row] = this.#database.rows(
      'SELECT peer, cursor, messages FROM unread WHERE shelf = ? AND cursor >= ? ORDER BY cursor LIMIT 1',
      [queue, cursor],
    )
    return row && runOf(row)
  }

  #mailAt(cursor: number): QueuedMail | undefined {
    const row = this.#row(cursor)
    const mail = row?.mails[cursor - row.first]
    return row && mail && { mail, cursor, queue: row.queue, peer: row.peer }
  }

  /** The first row that ends at a cursor or after it. */
  #row(cursor: number): InboxRow | undefined {
    const known = this.#known
    if (known !== undefined && known.first <= cursor && cursor <= known.last) return known
    const [row] = this.#database.rows(
      'SELECT peer, cursor, messages, shelf, mail, checksum FROM inbox WHERE cursor >= ? ORDER BY cursor LIMIT 1',
      [cursor],
    )
    if (row === undefined) return undefined
    this.#known = {
      ...runOf(row),
      queue: Number(row[3]),
      mails: unpack(this.#database, row[4]),
    }
    return this.#known
  }
}

function runOf([peer, last, messages]: Row): Run {
  const end = Number(last)
  return { peer: Number(peer), first: end - Number(messages) + 1, last: end }
}
