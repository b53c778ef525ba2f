// Received mail. Mails of one sender, type and priority that have consecutive cursors and are
// written together share a row of `inbox`, and one of `unread` as long as none or only the first of
// them have been read. `cursor` is the cursor of the last one. A queue (column `shelf`) is 4 · type + priority.

import { checksumOf, type Database, type Row } from '@myelin/storage'
import { mailPackMessagesMax } from '../mailbox/limits.ts'
import { MailPack } from '../mailbox/mail-pack.ts'
import type { Mail } from '../mailbox/ports.ts'
import { unpack } from './row-check.ts'

/** A mail with its position. */
export interface QueuedMail {
  readonly mail: Mail
  readonly queue: number
  readonly peer: number
  readonly cursor: number
}

/** A mail that has been read. */
export interface Finished {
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

export class InboxRows {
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
