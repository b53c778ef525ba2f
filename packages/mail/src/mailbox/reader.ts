// Reads mail at the pace of the program, such as a language model that looks when it has time, or a
// program that continues where it stopped. Mail that was taken and not acknowledged is delivered
// again.

import { type Clock, checkedPredicate, equalBytes, hexEncode } from '@myelin/base'
import type { Drain } from '@myelin/connections'
import { FabricError } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { Priority } from '@myelin/session'
import {
  type MessageEnds,
  type MessageOutcome,
  messageEnded,
  messageEnds,
} from '../reading/ends.ts'
import { checkedAttempts, Reader, type ReaderSource } from '../reading/reader.ts'
import type { GivenMail, MailDispatcher } from './mail-dispatcher.ts'
import type { InboxMail, MailStore } from './ports.ts'
import { unreadAt } from './type-queue.ts'

/** Which mail a reader takes. */
export interface ReaderOptions {
  /** Only mail of these types. By default it is all mail that has no handler. */
  readonly types?: readonly string[] | undefined
  /**
   * Only mail of the senders for which this returns true. Other mail waits for other readers. If much
   * of it lies in front, `next` needs a moment to find the first wanted mail.
   */
  readonly from?: ((sender: AgentId) => boolean) | undefined
  /**
   * After so many readers have closed or died with a mail, it is a dead letter. Each delivery is
   * then written to the disk first, so that a crash counts. There is no limit by default.
   */
  readonly attemptsMax?: number | undefined
}

/** A mail that a reader has taken. End it with `ack`, `release` or `refuse`; the first of these calls counts. */
export interface TakenMail<Payload = unknown> extends MessageEnds {
  /**
   * 32 hexadecimal digits. The id stays the same when the mail is delivered again, and is unique
   * for its sender.
   */
  readonly id: string
  /**
   * Rises with every mail that enters the inbox. Mails are not delivered in this order, because
   * urgent ones come first.
   */
  readonly cursor: number
  readonly type: string
  readonly payload: Payload
  readonly from: AgentId
  readonly priority: Priority
  /** When the mail was created, by the sender's clock, as Unix time in ms. */
  readonly createdMs: number
  /** When the mail expires, as Unix time in ms; 8.64e15 if it has no time to live. */
  readonly expiresMs: number
  /** How often the mail was delivered before without being acknowledged. */
  readonly attempts: number
  /** The `traceparent` of the span that has sent it, if that was inside a trace. */
  readonly trace?: string | undefined
}

export interface MailReaderParts {
  readonly clock: Clock
  readonly drain?: Drain | undefined
  readonly store: MailStore
  mailDispatcher(): MailDispatcher
  /** Whether no mail will be delivered any more. */
  isOver(): boolean
  requireUndamaged(): void
  traceOf?(mail: InboxMail): string | undefined
  /** Decodes the payload with the codec of its type; undefined if it does not fit. */
  decode(mail: InboxMail): { readonly payload: unknown } | undefined
}

const reasons = { acknowledged: undefined, refused: 'handler-refused' } as const

/** Reads mail with `next` or `for await`: the oldest of the highest priority first. */
export class MailReader extends Reader<TakenMail> {
  constructor(parts: MailReaderParts, options: ReaderOptions) {
    super(new MailSource(parts, options))
  }
}

class MailSource implements ReaderSource<TakenMail> {
  readonly clock: Clock
  readonly drain: Drain | undefined
  readonly #parts: MailReaderParts
  readonly #options: ReaderOptions
  readonly #taken = new Map<number, GivenMail>()

  constructor(parts: MailReaderParts, { types, from, attemptsMax }: ReaderOptions) {
    this.clock = parts.clock
    this.drain = parts.drain
    this.#parts = parts
    this.#options = {
      types,
      from: checkedPredicate('from', from),
      attemptsMax: checkedAttempts(attemptsMax),
    }
  }

  claim(): TakenMail | Promise<TakenMail | undefined> | undefined {
    const { types, from, attemptsMax } = this.#options
    const mailDispatcher = this.#parts.mailDispatcher()
    for (;;) {
      const given = mailDispatcher.claim(types, from)
      if (given === undefined) return undefined
      const { cursor } = given.mail
      const isSpent = given.attempts >= (attemptsMax ?? Number.POSITIVE_INFINITY)
      if (isSpent) mailDispatcher.end(cursor, 'handler-failed')
      const taken = isSpent ? undefined : this.#taking(given)
      if (taken === undefined) continue
      if (attemptsMax === undefined) return taken
      mailDispatcher.count(cursor, given.attempts + 1)
      return this.#parts.store.settled().then(() => (this.#holds(given) ? taken : undefined))
    }
  }

  watch(wake: () => void): Disposable {
    return this.#parts.mailDispatcher().watch(wake)
  }

  isOver(): boolean {
    return this.#parts.isOver()
  }

  async catchUp(): Promise<void> {
    this.#parts.requireUndamaged()
  }

  close(): void {
    for (const given of [...this.#taken.values()]) {
      this.#count(given, true)
      given.end('full', 0)
    }
    this.#taken.clear()
  }

  /** With `attemptsMax`, the delivery was counted in advance. */
  #count(given: GivenMail, isFailed: boolean): void {
    const isCounted = this.#options.attemptsMax !== undefined
    if (isCounted !== isFailed && this.#holds(given))
      this.#parts.mailDispatcher().count(given.mail.cursor, given.attempts + (isFailed ? 1 : 0))
  }

  #holds(given: GivenMail): boolean {
    const { cursor } = given.mail
    const isUnread = !this.isOver() && unreadAt(this.#parts.store, cursor) !== undefined
    return isUnread && this.#taken.get(cursor) === given
  }

  /** Ends a mail that has returned to the inbox, because its reader closed or its time ran out. */
  #finishLate({ cursor, id }: InboxMail, outcome: MessageOutcome): void {
    if (this.#parts.isOver())
      throw new FabricError(
        'FABRIC_CLOSED',
        'the agent is closed, so this mail can be delivered again',
        { kind: 'usage' },
      )
    const unread = unreadAt(this.#parts.store, cursor)
    // A store that was replaced may use the cursor for another mail.
    const isUnread = unread !== undefined && equalBytes(unread.id, id)
    const mailDispatcher = this.#parts.mailDispatcher()
    if (isUnread) mailDispatcher.end(cursor, reasons[outcome])
    else if (mailDispatcher.hasFailed(cursor) !== (outcome === 'refused'))
      throw messageEnded(outcome === 'refused' ? 'was acknowledged' : 'is a dead letter', outcome)
  }

  #taking(given: GivenMail): TakenMail | undefined {
    const { mail, attempts } = given
    const decoded = this.#parts.decode(mail)
    if (decoded === undefined) {
      given.end('payload-invalid')
      return undefined
    }
    const { id, cursor, type, from, priority, createdMs, expiresMs } = mail
    this.#taken.set(cursor, given)
    const end = (...how: Parameters<GivenMail['end']>) => {
      if (this.#taken.get(cursor) === given) this.#taken.delete(cursor)
      return given.end(...how)
    }
    const { ack, release, refuse } = messageEnds({
      finish: async (outcome) => {
        if (!end(reasons[outcome])) this.#finishLate(mail, outcome)
        await this.#parts.store.settled()
      },
      release: (delayMs, isFailed) => {
        this.#count(given, isFailed)
        return end('full', delayMs)
      },
    })
    const trace = this.#parts.traceOf?.(mail)
    return {
      id: hexEncode(id),
      cursor,
      type,
      payload: decoded.payload,
      from,
      priority,
      createdMs,
      expiresMs,
      attempts,
      ack,
      release,
      refuse,
      ...(trace !== undefined && { trace }),
    }
  }
}
