// The unread mail of one type, and how far its delivery has come. Handlers and readers may want mail of
// some senders only; the mail of others keeps its place and its order.

import { type Timer, TransientMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { mailBatchBytesMax, mailPassedAtOnceMax, mailReturnsMax } from './limits.ts'
import type { MailHead } from './own-mail.ts'
import { type InboxMail, type Mail, type MailStore, mailPriorities } from './ports.ts'

/** A mail that was delivered and is not finished. */
export interface Given {
  readonly mail: InboxMail
  readonly untilMs: number
}

export interface TypeQueueParts {
  readonly store: MailStore
  /** A search has only passed over mail so far. It has to be repeated when other work has run. */
  searchLater(): void
  originOf(mail: MailHead): object | undefined
}

/** Priorities are indexes of `mailPriorities` here. */
export class TypeQueue {
  readonly type: string
  /** By cursor. */
  readonly given = new TransientMap<number, Given>()
  /** Delays of mails that are delivered again. */
  readonly pauses = new Map<number, Timer>()
  readonly #parts: TypeQueueParts
  /** By priority: mail after this position has not been looked at yet. */
  readonly #positions: number[] = mailPriorities.map(() => 0)
  /** By priority: mail before the position that is still to be delivered. */
  readonly #backlogs: Backlog[] = mailPriorities.map(() => new Backlog())

  constructor(type: string, parts: TypeQueueParts) {
    this.type = type
    this.#parts = parts
  }

  /** Returns the oldest mail of the wanted senders. It stays until `remove` is called. */
  peek(priority: number, wants: SenderFilter | undefined): InboxMail | undefined {
    const earlier = this.#peekBacklog(priority, wants)
    if (earlier !== undefined) return earlier
    const [next] = this.#read(priority, 1)
    if (next === undefined || wants === undefined || this.#isWanted(next, wants)) return next
    for (const mail of this.#read(priority, mailPassedAtOnceMax)) {
      if (this.#isWanted(mail, wants)) return mail
      this.putBack(mail)
      this.#positions[priority] = mail.cursor
    }
    this.#parts.searchLater()
    return undefined
  }

  /** Removes the mail that `peek` has just returned. */
  remove(priority: number, mail: InboxMail): void {
    if (!this.#backlog(priority).shift(mail)) this.#positions[priority] = mail.cursor
  }

  /** Removes and returns the oldest mails of the wanted senders. */
  take(
    priority: number,
    messagesMax: number,
    wants: SenderFilter | undefined,
  ): readonly InboxMail[] {
    const earlier = this.#peekBacklog(priority, wants)
    if (earlier !== undefined) {
      this.remove(priority, earlier)
      return [earlier]
    }
    // If too many mails wait for another attempt, nothing new is delivered.
    if (this.pauses.size >= mailReturnsMax) return []
    const mails = this.#read(priority, messagesMax)
    const last = mails.at(-1)
    if (last === undefined) return mails
    this.#positions[priority] = last.cursor
    if (wants === undefined) return mails
    const wanted: InboxMail[] = []
    for (const mail of mails)
      if (this.#isWanted(mail, wants)) wanted.push(mail)
      else this.putBack(mail)
    if (wanted.length === 0) this.#parts.searchLater()
    return wanted
  }

  /** Takes back a mail that has to be delivered again. */
  putBack(mail: MailHead): void {
    this.#backlog(mailPriorities.indexOf(mail.priority)).add(mail, this.#parts.originOf(mail))
  }

  #isWanted(mail: InboxMail, wants: SenderFilter): boolean {
    return wants(mail.from, this.#parts.originOf(mail))
  }

  #backlog(priority: number): Backlog {
    return this.#backlogs[priority] as Backlog
  }

  #peekBacklog(priority: number, wants: SenderFilter | undefined): InboxMail | undefined {
    const backlog = this.#backlog(priority)
    for (let first = backlog.first(wants); first !== undefined; first = backlog.first(wants)) {
      const mail = unreadAt(this.#parts.store, first.cursor)
      if (mail !== undefined) return mail
      // It was ended by its cursor in the meantime.
      backlog.shift(first)
    }
    return undefined
  }

  #read(priority: number, messagesMax: number): readonly InboxMail[] {
    const { type, given } = this
    const bounds = { messagesMax, bytesMax: mailBatchBytesMax }
    const position = { type, priority: mailPriorities[priority] as Mail['priority'] }
    for (;;) {
      const after = this.#positions[priority] as number
      const mails = this.#parts.store.unread({ ...position, after }, bounds)
      const last = mails.at(-1)
      if (last === undefined || given.size === 0) return mails
      // Mails that were delivered before the store failed are skipped.
      const free = mails.filter(({ cursor }) => !given.has(cursor))
      if (free.length > 0) return free
      this.#positions[priority] = last.cursor
    }
  }
}

/** Returns undefined if there is no unread mail with this cursor. */
export function unreadAt(store: MailStore, cursor: number): InboxMail | undefined {
  const [mail] = store.history(cursor - 1, { messagesMax: 1, bytesMax: 0 })
  return mail?.cursor === cursor && !mail.isRead ? mail : undefined
}

/** Whether mail of a sender is wanted. `origin` identifies a sending program of this agent. */
export type SenderFilter = (from: AgentId, origin?: object) => boolean

interface BacklogEntry {
  readonly from: AgentId
  readonly cursor: number
}

interface Sender {
  readonly from: AgentId
  readonly origin: object | undefined
  /** They rise, and there is at least one. */
  readonly cursors: number[]
}

/**
 * Unread mail that delivery has gone past: mail that came back, and mail that a reader was not
 * allowed to take. It is kept by sender, so a reader finds its own without looking at the rest. Pure.
 */
class Backlog {
  /** Each program of this agent counts as a sender of its own. */
  readonly #senders = new Map<AgentId | object, Sender>()

  add({ from, cursor }: BacklogEntry, origin?: object): void {
    const cursors = this.#senders.get(origin ?? from)?.cursors
    if (cursors === undefined)
      this.#senders.set(origin ?? from, { from, origin, cursors: [cursor] })
    else cursors.splice(cursors.findLastIndex((one) => one < cursor) + 1, 0, cursor)
  }

  /** The oldest mail of the wanted senders. */
  first(wants: SenderFilter | undefined): BacklogEntry | undefined {
    let first: BacklogEntry | undefined
    if (this.#senders.size === 0) return first
    for (const { from, origin, cursors } of this.#senders.values()) {
      const cursor = cursors[0] as number
      const isOlder = first === undefined || cursor < first.cursor
      if (isOlder && wants?.(from, origin) !== false) first = { from, cursor }
    }
    return first
  }

  /** Removes a mail if it is the oldest of its sender. Returns false otherwise. */
  shift({ cursor }: BacklogEntry): boolean {
    for (const [key, { cursors }] of this.#senders) {
      if (cursors[0] !== cursor) continue
      cursors.shift()
      if (cursors.length === 0) this.#senders.delete(key)
      return true
    }
    return false
  }
}
