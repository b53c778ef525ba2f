// Reads mail at the pace of the program, such as a language model that looks when it has time, or a
// program that continues where it stopped. Mail that was taken and not acknowledged is delivered
// again.

import { type Clock, equalBytes, hexEncode, withDeadline } from '@myelin/base'
import { is } from '@myelin/base/options'
import type { AgentId } from '@myelin/identity'
import type { Priority } from '@myelin/session'
import { checkOptions, FabricError } from '../errors.ts'
import type { GivenMail, MailDispatcher } from './mail-dispatcher.ts'
import { ignoreEnded, type MailEnds, type MailOutcome, mailEnded, mailEnds } from './mail-ends.ts'
import type { InboxMail, MailStore } from './ports.ts'
import { unreadAt } from './shelf.ts'

/** Which mail a reader takes. */
export interface ReaderOptions {
  /** Only mail of these types. By default it is all mail that has no handler. */
  readonly types?: readonly string[] | undefined
  /**
   * Only mail of the senders for which this returns true. Other mail waits for other readers. If much
   * of it lies in front, `next` needs a moment to find the first wanted mail.
   */
  readonly from?: ((sender: AgentId) => boolean) | undefined
}

/** Options for one call of `next`. */
export interface NextOptions {
  /** Ends the wait when it aborts. */
  readonly signal?: AbortSignal | undefined
  /**
   * After this time `next` resolves with undefined; 0 returns at once. There is no limit by
   * default.
   */
  readonly timeoutMs?: number | undefined
}

/** A mail that a reader has taken. End it with `ack`, `release` or `refuse`; the first of these calls counts. */
export interface TakenMail<Payload = unknown> extends MailEnds {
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
  /** When the mail expires, as Unix time in ms. */
  readonly expiresMs: number
  /** How often the mail was delivered before without being acknowledged. */
  readonly attempts: number
}

export interface MailReaderParts {
  readonly clock: Clock
  readonly store: MailStore
  mailDispatcher(): MailDispatcher
  /** Whether no mail will be delivered any more. */
  isOver(): boolean
  /** Decodes the payload with the codec of its type; undefined if it does not fit. */
  decode(mail: InboxMail): { readonly payload: unknown } | undefined
}

const reasons = { acknowledged: undefined, refused: 'handler-refused' } as const

/** Reads mail with `next` or `for await`. */
export class MailReader implements AsyncIterable<TakenMail>, Disposable {
  readonly #parts: MailReaderParts
  readonly #options: ReaderOptions
  readonly #taken = new Map<number, GivenMail>()
  /** Pending calls of `next`. */
  readonly #waiting = new Set<() => void>()
  #isClosed = false

  constructor(parts: MailReaderParts, { types, from }: ReaderOptions) {
    this.#parts = parts
    this.#options = { types, from }
  }

  /**
   * Returns the oldest mail of the highest priority. Resolves with undefined if none arrives in
   * time or the reader is closed.
   */
  async next(options: NextOptions = {}): Promise<TakenMail | undefined> {
    checkOptions('inbox.next', options, { signal: is.signal, timeoutMs: is.number })
    const { signal, timeoutMs } = options
    signal?.throwIfAborted()
    const { clock } = this.#parts
    for (;;) {
      if (this.#isClosed || this.#parts.isOver()) return undefined
      const mailDispatcher = this.#parts.mailDispatcher()
      const given = mailDispatcher.claim(this.#options.types, this.#options.from)
      if (given !== undefined) {
        const taken = this.#taking(given)
        if (taken !== undefined) return taken
        continue
      }
      if (timeoutMs === 0) return undefined
      const { promise, resolve } = Promise.withResolvers<boolean>()
      const wake = () => resolve(true)
      using _watch = mailDispatcher.watch(wake)
      this.#waiting.add(wake)
      const timer =
        timeoutMs === undefined ? undefined : clock.setTimer(timeoutMs, () => resolve(false))
      try {
        if (!(await withDeadline(promise, { clock, signal, what: 'mail' }))) return undefined
      } finally {
        this.#waiting.delete(wake)
        timer?.cancel()
      }
    }
  }

  /**
   * Each mail is acknowledged when the loop asks for the next one. Leaving the loop closes the
   * reader.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<TakenMail, void, undefined> {
    try {
      for (let mail = await this.next(); mail !== undefined; mail = await this.next()) {
        yield mail
        if (!this.#isClosed) await mail.ack().catch(ignoreEnded)
      }
    } finally {
      this[Symbol.dispose]()
    }
  }

  /** Closes the reader. Mail that was taken and not acknowledged is delivered again. */
  [Symbol.dispose](): void {
    this.#isClosed = true
    for (const wake of this.#waiting) wake()
    for (const given of [...this.#taken.values()]) given.end('full', 0)
    this.#taken.clear()
  }

  /** Ends a mail that has returned to the inbox, because its reader closed or its time ran out. */
  #finishLate({ cursor, id }: InboxMail, outcome: MailOutcome): void {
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
      throw mailEnded(outcome === 'refused' ? 'was acknowledged' : 'is a dead letter', outcome)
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
    const { ack, release, refuse } = mailEnds({
      finish: async (outcome) => {
        if (!end(reasons[outcome])) this.#finishLate(mail, outcome)
        await this.#parts.store.settled()
      },
      release: (delayMs) => end('full', delayMs),
    })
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
    }
  }
}
