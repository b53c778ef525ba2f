// Gives unread mail to handlers and readers: the most urgent first, and in order within a priority.
// A mail that is not finished in time, or whose handler fails, is delivered again after a while and
// finally becomes a dead letter. It holds up no other mail. Expired mail is not delivered.

import {
  backoffMs,
  type Clock,
  describeError,
  type Logger,
  type Random,
  RecentMap,
  type Timer,
} from '@myelin/base'
import type { DeadLetters } from './dead-letters.ts'
import { InboxExpiry } from './inbox-expiry.ts'
import type { InboxQuota } from './inbox-quota.ts'
import * as limits from './limits.ts'
import type { OwedReceipts } from './owed-receipts.ts'
import type { OwnMail } from './own-mail.ts'
import {
  type InboxMail,
  isUrgentPriority,
  type Mail,
  type MailStore,
  mailPriorities,
} from './ports.ts'
import type { ReceiptReason } from './receipts.ts'
import { type Given, type SenderFilter, TypeQueue, unreadAt } from './type-queue.ts'

export interface MailDispatcherOptions {
  /** Mails of one type whose handlers run at the same time. */
  readonly handlersMax?: number
  /** How long a handler may take before the mail is delivered again, in ms. */
  readonly handlerMs?: number
  /** How often a mail is delivered before it becomes a dead letter. */
  readonly attemptsMax?: number
}

export interface MailDispatcherParts {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly store: MailStore
  readonly quota: InboxQuota
  readonly receipts: OwedReceipts
  readonly dead: DeadLetters
  readonly options: MailDispatcherOptions
  /** Readers that wait for mail without a handler. */
  readonly waiting: Set<() => void>
  /** Whether messages of a type have a handler. */
  handles(type: string): boolean
  isDraining?(type: string): boolean
  /** The handlers that take mail of some senders only, by type. */
  readonly handlerSenders: Pick<ReadonlyMap<string, SenderFilter>, 'get'>
  readonly own: OwnMail
  /** Gives a mail to its handler, which calls `end` when it is done. */
  handle(given: GivenMail): void
}

/**
 * A mail that a handler or reader has for a limited time. Only the first call of `end` counts, and
 * none after that time.
 */
export interface GivenMail {
  readonly mail: InboxMail
  /** How often the mail was delivered before. */
  readonly attempts: number
  /** Identifies the sending program, if that is a program of this agent. */
  readonly origin?: object | undefined
  /**
   * Ends the mail. Without a reason it is read; with one it will not be handled. `full` means that
   * it has to be delivered again and did not fail. A dead letter keeps `detail`. Returns
   * whether the call counts.
   */
  end(reason?: ReceiptReason, delayMs?: number, detail?: string): boolean
}

type Ending = Parameters<GivenMail['end']>

export class MailDispatcher {
  readonly #parts: MailDispatcherParts
  readonly #options: Required<MailDispatcherOptions>
  readonly #queues = new Map<string, TypeQueue>()
  /** The number of attempts of mails that have failed before. */
  readonly #attempts = new Map<number, number>()
  readonly #expiry: InboxExpiry
  /** The cursors of the latest mails that became dead letters. */
  #failed = new RecentMap<number, true>(limits.mailFailuresMax)
  /** The instance that has taken over unfinished mails from this one. */
  #successor: MailDispatcher | undefined
  #watch: Timer | undefined
  /** Until this timer ends, only urgent mail is delivered. */
  #rest: Timer | undefined
  /** Time spent on delivering since the last pause. */
  #workedMs = 0
  #isPumping = false
  /** True if nothing new is delivered. */
  #isStopped = false
  #isClosed = false

  constructor(parts: MailDispatcherParts) {
    this.#parts = parts
    this.#options = {
      handlersMax: limits.mailHandlersMax,
      handlerMs: limits.mailHandlerMs,
      attemptsMax: limits.mailAttemptsMax,
      ...parts.options,
    }
    this.#expiry = new InboxExpiry({ ...parts, expire: (mail) => this.#expire(mail) })
    for (const type of parts.store.unreadTypes()) this.#queue(type)
    for (const [key, count] of parts.store.notes('tries/'))
      this.#attempts.set(Number(key.slice('tries/'.length)), Number(count))
  }

  /** Takes over unfinished mails, so that they are not delivered a second time. */
  follow(before: MailDispatcher): void {
    before.#successor = this
    this.#failed = before.#failed
    for (const { type, given } of before.#queues.values())
      for (const [cursor, one] of given) this.#queue(type).given.set(cursor, one)
    this.#watchTime()
  }

  /** Called when a mail has entered the inbox. */
  arrived({ type, expiresMs }: Mail): void {
    this.#queue(type)
    this.#expiry.watch(expiresMs)
  }

  /**
   * Gives handlers what they can take now. Called when mail has become durable or a handler was
   * added.
   */
  pump(): void {
    // A handler that finishes at once calls this method again from within.
    if (this.#isPumping || this.#isStopped) return
    this.#isPumping = true
    try {
      const { clock } = this.#parts
      let atMs = clock.monotonicMs()
      while (this.#attempt(() => this.#giveOne()) === true) {
        const nowMs = clock.monotonicMs()
        this.#workedMs += nowMs - atMs
        atMs = nowMs
        if (this.#workedMs >= sliceMs) this.#takeRest()
      }
    } finally {
      this.#isPumping = false
    }
    for (const wake of this.#parts.waiting) wake()
  }

  /** A pause lets other work run, and lets more urgent mail arrive. */
  #takeRest(): void {
    this.#rest ??= this.#parts.clock.setTimer(0, () => {
      this.#rest = undefined
      this.#workedMs = 0
      this.pump()
    })
  }

  /**
   * Delivers the most urgent mails for which a handler has room. Each batch begins at the highest
   * priority again.
   */
  #giveOne(): boolean {
    const { handles, isDraining, handle, handlerSenders } = this.#parts
    const priorities = this.#rest === undefined ? mailPriorities : urgentPriorities
    for (let priority = 0; priority < priorities.length; priority += 1) {
      for (const queue of this.#queues.values()) {
        const room = this.#handlersMax(priority) - queue.given.size
        if (room <= 0 || !handles(queue.type) || isDraining?.(queue.type)) continue
        const wants = handlerSenders.get(queue.type)
        const mails = queue.take(priority, Math.min(room, handedAtOnceMax), wants)
        for (const mail of mails)
          if (this.#isExpired(mail)) this.#close(mail, 'expired')
          else handle(this.#give(queue, mail))
        if (mails.length > 0) return true
      }
    }
    return false
  }

  /** Urgent mail does not wait until slow handlers of other mail have finished. */
  #handlersMax(priority: number): number {
    const { handlersMax } = this.#options
    const isUrgent = isUrgentPriority(mailPriorities[priority] as Mail['priority'])
    return isUrgent
      ? handlersMax + Math.floor(handlersMax * limits.mailUrgentHandlersShare)
      : handlersMax
  }

  /**
   * Returns the most urgent mail for a reader: of the types that it names, or else mail that no
   * handler takes. Mail of senders that it does not want stays for others.
   */
  claim(types: readonly string[] | undefined, from?: SenderFilter): GivenMail | undefined {
    if (this.#isStopped) return undefined
    for (let priority = 0; priority < mailPriorities.length; ) {
      let first: { queue: TypeQueue; mail: InboxMail } | undefined
      for (const queue of this.#queues.values()) {
        const wants = this.#readerSenders(queue.type, types, from)
        const mail = wants === 'none' ? undefined : queue.peek(priority, wants)
        if (mail !== undefined && mail.cursor < (first?.mail.cursor ?? Number.POSITIVE_INFINITY))
          first = { queue, mail }
      }
      if (first === undefined) {
        priority += 1
        continue
      }
      const { queue, mail } = first
      queue.remove(priority, mail)
      if (!this.#isExpired(mail)) return this.#give(queue, mail)
      this.#close(mail, 'expired')
    }
    return undefined
  }

  /** Whose mail of a type a reader takes. Undefined stands for all senders. */
  #readerSenders(
    type: string,
    types: readonly string[] | undefined,
    from: SenderFilter | undefined,
  ): SenderFilter | 'none' | undefined {
    if (types !== undefined) return types.includes(type) ? from : 'none'
    if (!this.#parts.handles(type)) return from
    const handled = this.#parts.handlerSenders.get(type)
    if (handled === undefined) return 'none'
    return (sender, origin) => !handled(sender, origin) && from?.(sender, origin) !== false
  }

  /** Calls `wake` whenever there may be mail to claim. */
  watch(wake: () => void): Disposable {
    this.#parts.waiting.add(wake)
    return { [Symbol.dispose]: () => void this.#parts.waiting.delete(wake) }
  }

  /**
   * Ends a mail by its cursor, whether it was delivered or not. Returns false if there is no such
   * unread mail.
   */
  end(cursor: number, reason?: ReceiptReason): boolean {
    const mail = unreadAt(this.#parts.store, cursor)
    if (mail === undefined) return false
    const queue = this.#queue(mail.type)
    const wasGiven = queue.given.get(cursor) !== undefined
    queue.given.delete(cursor)
    this.#close(mail, reason)
    if (wasGiven) this.pump()
    return true
  }

  /** Stores how often an unread mail was delivered without success. */
  count(cursor: number, attempts: number): void {
    this.#attempts.set(cursor, attempts)
    this.#parts.store.note(`tries/${cursor}`, String(attempts))
  }

  /** Whether the mail with this cursor has left the inbox as a dead letter. */
  hasFailed(cursor: number): boolean {
    return this.#failed.peek(cursor) === true
  }

  /** Stops delivering. Mail that was delivered can still be finished. */
  stop(): void {
    this.#isStopped = true
    this.#expiry.close()
    for (const wake of this.#parts.waiting) wake()
  }

  close(): void {
    this.stop()
    this.#isClosed = true
    this.#watch?.cancel()
    this.#rest?.cancel()
    for (const { pauses } of this.#queues.values())
      for (const pause of pauses.values()) pause.cancel()
  }

  #isExpired({ expiresMs }: InboxMail): boolean {
    return expiresMs <= this.#parts.clock.wallMs()
  }

  /** A handler or reader may finish a mail that it got in time. */
  #expire(mail: InboxMail): void {
    if (this.#queue(mail.type).given.has(mail.cursor)) return
    this.#close(mail, 'expired')
    // A mail that waited for another attempt may have held up others.
    this.#takeRest()
  }

  #give(queue: TypeQueue, mail: InboxMail): GivenMail {
    const { clock, receipts } = this.#parts
    const { cursor } = mail
    const given: Given = { mail, untilMs: clock.monotonicMs() + this.#options.handlerMs }
    queue.given.set(cursor, given)
    this.#watchTime()
    receipts.owe(mail, 'delivered')
    return {
      mail,
      attempts: this.#attempts.get(cursor) ?? 0,
      origin: this.#parts.own.originOf(mail),
      end: (...ending) => this.#ended(given, ending),
    }
  }

  #ended(given: Given, ending: Ending): boolean {
    if (this.#successor !== undefined) return this.#successor.#ended(given, ending)
    const { mail } = given
    const queue = this.#queue(mail.type)
    if (queue.given.get(mail.cursor) !== given || this.#isClosed) return false
    this.#attempt(() => this.#end(queue, mail, ending))
    this.pump()
    return true
  }

  #end(queue: TypeQueue, mail: InboxMail, [reason, delayMs, detail]: Ending): void {
    const { cursor } = mail
    queue.given.delete(cursor)
    if (reason === 'full') {
      this.#return(queue, mail, delayMs ?? backoffMs(1, this.#parts.random))
      return
    }
    const isTransient = reason === 'handler-failed' || reason === 'handler-timeout'
    const attempts = (this.#attempts.get(cursor) ?? 0) + 1
    if (!isTransient || attempts >= this.#options.attemptsMax) {
      this.#close(mail, reason, detail)
      return
    }
    this.count(cursor, attempts)
    this.#return(queue, mail, delayMs ?? backoffMs(attempts, this.#parts.random, retryWaits))
  }

  /** The mail has been read, or becomes a dead letter. */
  #close(mail: InboxMail, reason?: ReceiptReason, detail?: string): void {
    const { store, quota, receipts, dead, clock, own } = this.#parts
    const { cursor, from: peer, payload } = mail
    if (!store.finish(cursor)) return
    quota.remove(peer, payload.length)
    if (this.#attempts.delete(cursor)) store.note(`tries/${cursor}`, undefined)
    const { pauses } = this.#queue(mail.type)
    pauses.get(cursor)?.cancel()
    pauses.delete(cursor)
    own.finished(mail, reason === undefined)
    if (reason === undefined) receipts.owe(mail, 'read')
    else {
      this.#failed.take(cursor, () => true)
      dead.bury({ side: 'in', peer, reason, detail, atMs: clock.wallMs(), mail })
      receipts.owe(mail, 'failed', reason)
    }
  }

  #return(queue: TypeQueue, mail: InboxMail, delayMs: number): void {
    const { from, cursor, priority, sequence } = mail
    this.#expiry.watch(mail.expiresMs)
    const back = () => {
      queue.pauses.delete(cursor)
      queue.putBack({ from, cursor, priority, sequence })
      this.pump()
    }
    if (delayMs === 0) back()
    else queue.pauses.set(cursor, this.#parts.clock.setTimer(delayMs, back))
  }

  /** There is one timer for all mails, because most are finished long before their time is over. */
  #watchTime(): void {
    const { clock } = this.#parts
    this.#watch ??= clock.setTimer(this.#options.handlerMs, () => {
      this.#watch = undefined
      const nowMs = clock.monotonicMs()
      let isAny = false
      for (const queue of this.#queues.values())
        for (const [, { mail, untilMs }] of [...queue.given])
          if (untilMs <= nowMs) this.#attempt(() => this.#end(queue, mail, ['handler-timeout']))
          else isAny = true
      if (isAny) this.#watchTime()
      this.pump()
    })
  }

  /** A failing store stops the mailbox, but not the code that ends a mail. */
  #attempt<Value>(work: () => Value): Value | undefined {
    try {
      return work()
    } catch (error) {
      this.#parts.logger.log('warn', 'mail-not-kept', { reason: describeError(error) })
      return undefined
    }
  }

  #queue(type: string): TypeQueue {
    const known = this.#queues.get(type)
    if (known !== undefined) return known
    const queue = new TypeQueue(type, {
      store: this.#parts.store,
      searchLater: () => this.#takeRest(),
      originOf: (mail) => this.#parts.own.originOf(mail),
    })
    this.#queues.set(type, queue)
    return queue
  }
}

/**
 * The number is low, so that more urgent mail that has just arrived does not wait for many others.
 */
const handedAtOnceMax = 32
/** How long mail is delivered without a pause, in ms. */
const sliceMs = 1
const urgentPriorities = mailPriorities.filter(isUrgentPriority)
const retryWaits = { firstMs: 500, maxMs: 300_000 }
