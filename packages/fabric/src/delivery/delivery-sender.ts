// The sending side of acknowledged messages. Each peer has an outbox. Its messages
// leave in order, and again in each new session, until the peer reports their outcome or they
// expire.
//
// A message gets its number when it leaves, so one that is given up earlier leaves no gap. One that
// is given up later is replaced by a void message of the same number. Within a session, numbers
// rise by one. Each session begins with the lowest unacknowledged number, so the receiver needs no
// buffer to restore the order.

import { type Clock, emptyBytes, type Random } from '@myelin/base'
import type { Link } from '@myelin/connections'
import { FabricError, failureOfNumber, isTooLarge } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { SessionError } from '@myelin/session'
import { deliveryTypeName } from '@myelin/wire'
import * as limits from '../limits.ts'
import {
  type DeliveryAck,
  encodeDelivery,
  encodeSync,
  encodeVoid,
  incarnationBytes,
  numberDelivery,
} from './delivery-codec.ts'
import {
  checkPath,
  emptyOutbox,
  floorOf,
  followingFrom,
  type Outbox,
  type Pending,
} from './peer-outbox.ts'

/** Limits of the outboxes for acknowledged messages. */
export interface OutboxOptions {
  /** Unacknowledged messages for one peer, and their bytes. */
  readonly outboxMessagesMax?: number
  /** The most bytes that may wait for one peer's acknowledgement; 32 MiB by default. */
  readonly outboxBytesMax?: number
  /** How long a message is tried unless `send` says otherwise, in ms. The default counts only time without progress. */
  readonly ttlMs?: number | undefined
}

export interface DeliverySenderParts {
  readonly clock: Clock
  readonly random: Random
  readonly options: OutboxOptions
  /** The session that new messages take. */
  link(agent: AgentId): Link | undefined
  /** Keeps the peer connected until disposed. */
  keep(agent: AgentId): Disposable
  /** Throws if the peer may not receive the type. */
  requireAllowed(link: Link, type: string): void
}

export interface AcknowledgedOptions {
  readonly ttlMs?: number | undefined
  readonly signal?: AbortSignal | undefined
  readonly trace?: string | undefined
}

export class DeliverySender {
  readonly #parts: DeliverySenderParts
  readonly #options: Required<OutboxOptions>
  readonly #outboxes = new Map<AgentId, Outbox>()
  #bytes = 0
  #closed: unknown

  constructor(parts: DeliverySenderParts) {
    this.#parts = parts
    this.#options = {
      outboxMessagesMax: limits.outboxMessagesMax,
      outboxBytesMax: limits.outboxBytesMax,
      ttlMs: undefined,
      ...parts.options,
    }
  }

  /** Unacknowledged messages and their bytes. */
  get pending(): { readonly messages: number; readonly bytes: number } {
    let messages = 0
    for (const { live } of this.#outboxes.values()) messages += live
    return { messages, bytes: this.#bytes }
  }

  hasPending(agent: AgentId): boolean {
    return (this.#outboxes.get(agent)?.live ?? 0) > 0
  }

  /**
   * Resolves when the peer has handled the message. Rejects with the reason if it has not, or if
   * the outcome is unknown.
   */
  send(
    agent: AgentId,
    type: string,
    payload: Uint8Array,
    { ttlMs: fixedMs = this.#options.ttlMs, signal, trace }: AcknowledgedOptions,
  ): Promise<void> {
    if (this.#closed !== undefined) return Promise.reject(this.#closed)
    if (signal?.aborted === true) return Promise.reject(signal.reason)
    const ttlMs = fixedMs ?? limits.deliveryTtlMs
    requireTtl(ttlMs)
    const outbox = this.#outboxOf(agent)
    const frame = encodeDelivery(outbox.incarnation, type, payload)
    this.#requireRoom(outbox, frame.length)
    const deadlineMs = this.#parts.clock.monotonicMs() + ttlMs
    return new Promise<void>((resolve, reject) => {
      const onAbort = () => this.#giveUp(outbox, pending, signal?.reason)
      const pending: Pending = {
        type,
        trace,
        frame,
        deadlineMs,
        deadlineMsMax: deadlineMs - ttlMs + (fixedMs ?? limits.deliveryTtlMsMax),
        sequence: undefined,
        isDone: false,
        settle: (error) => {
          signal?.removeEventListener('abort', onAbort)
          if (error === undefined) resolve()
          else reject(error)
        },
      }
      signal?.addEventListener('abort', onAbort, { once: true })
      outbox.queue.add(pending)
      outbox.live += 1
      outbox.bytes += frame.length
      this.#bytes += frame.length
      this.#watchDeadline(outbox, deadlineMs)
      this.pump(agent)
    })
  }

  /** Sends what may be sent now. Called whenever a session has opened, ended or has room again. */
  pump(agent: AgentId, drained?: Link): void {
    const outbox = this.#outboxes.get(agent)
    if (outbox === undefined) return
    if (drained !== undefined && drained === outbox.link) outbox.isBlocked = false
    if (outbox.link?.session.isOpen === false) outbox.link = undefined
    // A session may report its end, or free room, while it is accepting a message.
    if (outbox.isPumping) return
    const link = this.#parts.link(agent)
    if (link === undefined) {
      if (outbox.live > 0) outbox.kept ??= this.#parts.keep(agent)
      return
    }
    outbox.isPumping = true
    try {
      if (link !== outbox.link) this.#begin(outbox, link)
      while (!outbox.isBlocked && this.#sendOne(outbox, link)) {}
    } catch (error) {
      if (!(error instanceof SessionError)) throw error
      // If the queue is full it will drain; if the session has ended there will be another.
      outbox.isBlocked = error.code === 'SESSION_QUEUE_FULL'
      if (!outbox.isBlocked) outbox.link = undefined
    } finally {
      outbox.isPumping = false
    }
    if (!link.session.isOpen) this.pump(agent)
  }

  /** Takes an acknowledgement. Returns false if it names messages that were never sent. */
  acknowledged(agent: AgentId, ack: DeliveryAck): boolean {
    const outbox = this.#outboxes.get(agent)
    // The acknowledgement is late: its outbox is gone.
    if (outbox === undefined || outbox.incarnationText !== ack.incarnation) return true
    const { flight, next } = outbox
    const isKnown =
      ack.ranges.every(([, to]) => to <= next) &&
      ack.failures.every(({ sequence }) => sequence < next)
    if (!isKnown) return false
    for (const [from, to] of ack.ranges) {
      // A range is no longer than the window, so the loop is bounded.
      for (let sequence = from; sequence < to; sequence += 1)
        this.#finish(outbox, flight.get(sequence))
    }
    for (const { sequence, code, text } of ack.failures) {
      const pending = flight.get(sequence)
      const message = `the peer did not handle "${pending?.type}": ${text}`
      const error = new FabricError(failureOfNumber(code), message, { kind: 'recoverable' })
      this.#finish(outbox, pending, error)
    }
    this.pump(agent)
    return true
  }

  close(reason: unknown): void {
    this.#closed = reason
    for (const outbox of this.#outboxes.values()) {
      outbox.timer?.timer.cancel()
      for (const pending of [...outbox.flight.values(), ...outbox.queue])
        this.#settle(outbox, pending, reason)
    }
    this.#outboxes.clear()
    this.#bytes = 0
  }

  #outboxOf(agent: AgentId): Outbox {
    const known = this.#outboxes.get(agent)
    if (known !== undefined) return known
    if (this.#outboxes.size >= limits.deliveryPeersMax) this.#forgetOne()
    const incarnation = this.#parts.random.fill(new Uint8Array(incarnationBytes))
    const outbox = emptyOutbox(agent, incarnation)
    this.#outboxes.set(agent, outbox)
    return outbox
  }

  /** An outbox without messages can be forgotten: its next incarnation begins at 0. */
  #forgetOne(): void {
    for (const [agent, outbox] of this.#outboxes) {
      if (outbox.live > 0) continue
      this.#outboxes.delete(agent)
      this.#bytes -= outbox.bytes
      outbox.timer?.timer.cancel()
      return
    }
    throw full(`messages for ${limits.deliveryPeersMax} peers wait`)
  }

  #requireRoom(outbox: Outbox, bytes: number): void {
    const { outboxMessagesMax, outboxBytesMax } = this.#options
    if (outbox.queue.size + outbox.flight.size >= outboxMessagesMax)
      throw full(`${outboxMessagesMax} messages to the peer wait`)
    if (outbox.bytes + bytes > outboxBytesMax) throw full(`${outbox.bytes} bytes to the peer wait`)
    if (this.#bytes + bytes > limits.outboxesBytesMax)
      throw full(`${this.#bytes} bytes to all peers wait`)
  }

  /**
   * Begins with a session that has carried nothing of this outbox: the lowest number first, then
   * all that is unacknowledged.
   */
  #begin(outbox: Outbox, link: Link): void {
    outbox.link = link
    outbox.isBlocked = false
    if (outbox.flight.size === 0 && outbox.queue.size === 0) return
    outbox.again = outbox.flight.values()
    this.#post(outbox, link, encodeSync(outbox.incarnation, floorOf(outbox)))
  }

  #sendOne(outbox: Outbox, link: Link): boolean {
    const again = outbox.again?.next()
    if (again?.done === false) {
      this.#sendAgain(outbox, link, again.value)
      return true
    }
    outbox.again = undefined
    const floor = floorOf(outbox)
    if (outbox.next - floor >= limits.deliveryWindowMax) return false
    const [pending] = outbox.queue
    if (pending === undefined) return false
    if (!this.#isAllowed(outbox, link, pending)) return true
    numberDelivery(pending.frame, outbox.next, floor)
    try {
      this.#post(outbox, link, pending.frame, pending)
    } catch (error) {
      if (!isTooLarge(error)) throw error
      this.#giveUp(outbox, pending, error)
      return true
    }
    outbox.queue.delete(pending)
    pending.sequence = outbox.next
    outbox.flight.set(outbox.next, pending)
    outbox.next += 1
    return true
  }

  #sendAgain(outbox: Outbox, link: Link, pending: Pending): void {
    const { sequence, settle } = pending
    if (sequence === undefined) return
    if (settle !== undefined && this.#isAllowed(outbox, link, pending)) {
      try {
        this.#post(outbox, link, pending.frame, pending)
        return
      } catch (error) {
        if (!isTooLarge(error)) {
          // The message has not left: it is sent again, and so are all behind it.
          outbox.again = followingFrom(outbox, sequence)
          throw error
        }
        this.#giveUp(outbox, pending, error)
      }
    }
    this.#post(outbox, link, encodeVoid(outbox.incarnation, sequence, floorOf(outbox)))
  }

  #post(outbox: Outbox, link: Link, frame: Uint8Array, of?: Pick<Pending, 'trace'>): void {
    if (!link.session.post(deliveryTypeName, frame, of)) outbox.isBlocked = true
  }

  #isAllowed(outbox: Outbox, link: Link, pending: Pending): boolean {
    try {
      this.#parts.requireAllowed(link, pending.type)
      return true
    } catch (error) {
      this.#giveUp(outbox, pending, error)
      return false
    }
  }

  /**
   * Called when no caller waits for the message any more. Its number stays until the peer has
   * acknowledged it.
   */
  #giveUp(outbox: Outbox, pending: Pending, error: unknown): void {
    this.#release(outbox, pending)
    // The session may still use the bytes, so they are released and not changed.
    pending.frame = emptyBytes
    outbox.queue.delete(pending)
    this.#settle(outbox, pending, error)
    this.#rest(outbox)
  }

  #finish(outbox: Outbox, pending: Pending | undefined, error?: unknown): void {
    if (pending === undefined) return
    this.#release(outbox, pending)
    pending.frame = emptyBytes
    pending.isDone = true
    this.#settle(outbox, pending, error)
    // A number stays until all before it are done: a receiver that has forgotten them must not miss
    // one.
    for (const [sequence, { isDone }] of outbox.flight) {
      if (!isDone) break
      outbox.flight.delete(sequence)
    }
    this.#rest(outbox)
  }

  #settle(outbox: Outbox, pending: Pending, error: unknown): void {
    const { settle } = pending
    if (settle === undefined) return
    pending.settle = undefined
    outbox.live -= 1
    settle(error)
    if (outbox.live > 0) return
    outbox.kept?.[Symbol.dispose]()
    outbox.kept = undefined
  }

  #release(outbox: Outbox, { frame }: Pending): void {
    outbox.bytes -= frame.length
    this.#bytes -= frame.length
  }

  #rest(outbox: Outbox): void {
    if (outbox.queue.size > 0 || outbox.flight.size > 0) return
    outbox.timer?.timer.cancel()
    outbox.timer = undefined
  }

  /** An outbox has one timer, because most messages are done long before they expire. */
  #watchDeadline(outbox: Outbox, deadlineMs: number): void {
    const { clock } = this.#parts
    if (outbox.timer !== undefined && outbox.timer.atMs <= deadlineMs) return
    outbox.timer?.timer.cancel()
    const waitMs = Math.min(deadlineMs - clock.monotonicMs(), limits.deliveryCheckMs)
    const timer = clock.setTimer(waitMs, () => {
      outbox.timer = undefined
      const earnedMs = checkPath(outbox, waitMs)
      const nowMs = clock.monotonicMs()
      let nextMs = Number.POSITIVE_INFINITY
      for (const pending of [...outbox.flight.values(), ...outbox.queue]) {
        if (pending.settle === undefined) continue
        pending.deadlineMs = Math.min(pending.deadlineMs + earnedMs, pending.deadlineMsMax)
        if (pending.deadlineMs <= nowMs) this.#giveUp(outbox, pending, expired(pending))
        else nextMs = Math.min(nextMs, pending.deadlineMs)
      }
      if (nextMs < Number.POSITIVE_INFINITY) this.#watchDeadline(outbox, nextMs)
    })
    outbox.timer = { atMs: clock.monotonicMs() + waitMs, timer }
  }
}

function expired({ type, sequence }: Pending): FabricError {
  const known =
    sequence === undefined
      ? 'it was never sent, because there was no session or too many messages were ahead of it'
      : 'it was sent, and may have been handled'
  const message = `"${type}" was not acknowledged in time: ${known}; raise ttlMs, or check that the peer is running`
  return new FabricError('FABRIC_DELIVERY_TIMEOUT', message, { kind: 'recoverable' })
}

function full(fact: string): FabricError {
  const message = `${fact} for an acknowledgement; await earlier sends, or raise delivery.outboxMessagesMax or delivery.outboxBytesMax`
  return new FabricError('FABRIC_OUTBOX_FULL', message, { kind: 'recoverable' })
}

function requireTtl(ttlMs: number): void {
  if (Number.isFinite(ttlMs) && ttlMs > 0 && ttlMs <= limits.deliveryTtlMsMax) return
  const message = `ttlMs must be more than 0 and at most ${limits.deliveryTtlMsMax}, not ${ttlMs}`
  throw new FabricError('FABRIC_OPTION', message, { kind: 'usage' })
}
