// A message that has arrived. Its handler calls `release` when it has finished. That gives the
// sender new credit, so a slow handler slows down its own sender and no other.

import { type ErrorReason, emptyBytes } from '@myelin/base'
import { partCreditBytes } from '../limits.ts'
import type { Priority } from './outbox.ts'
import type { Failure } from './request-failure.ts'
import type { Lease } from './retention.ts'
import type { ServedRequest } from './served.ts'

/** What a message needs from its session. */
export interface MessageOwner {
  releaseMessage(costBytes: number, lease: Lease | undefined): void
  reply(
    id: number,
    type: string,
    payload: Uint8Array,
    priority: Priority,
    isPart?: boolean,
  ): boolean
  canReply(bytes: number): boolean
  replyFailure(id: number, failure: Failure, priority: Priority): boolean
}

/** A request expects a response; a plain message does not. */
export type MessageKind = 'message' | 'request' | 'response'

/** A received message or request. Call `release` when you have finished with it. */
export class IncomingMessage {
  readonly kind: MessageKind
  /** The name of the message type. */
  readonly type: string
  /**
   * A number that is unique among the messages of its sender in this session, until the counter of
   * 2^32 wraps around.
   */
  readonly id: number
  readonly priority: Priority
  /** When the message was sent, as Unix time in ms, by the clock of the session's initiator. */
  readonly timestampMs: number
  /** A view of the received record, or memory of its own. You may keep it. */
  payload: Uint8Array
  /** For a request: its deadline, and whether it was cancelled. No answer is sent after that. */
  readonly served: ServedRequest | undefined
  /** The `traceparent` that its sender has given it. */
  trace: string | undefined
  /** Those of the mails in it, by their index. @internal */
  declare traces?: ReadonlyMap<number, string>
  readonly #owner: MessageOwner
  #costBytes: number
  readonly #lease: Lease | undefined

  /**
   * These are separate parameters and not an options object because this runs for every message.
   */
  constructor(
    owner: MessageOwner,
    kind: MessageKind,
    type: string,
    id: number,
    priority: Priority,
    timestampMs: number,
    payload: Uint8Array,
    costBytes: number,
    lease: Lease | undefined,
    served?: ServedRequest,
  ) {
    this.#owner = owner
    this.kind = kind
    this.type = type
    this.id = id
    this.priority = priority
    this.timestampMs = timestampMs
    this.payload = payload
    this.#costBytes = costBytes
    this.#lease = lease
    this.served = served
  }

  /** Call this when the message has been dealt with. Further calls do nothing. */
  release(): void {
    this.served?.finish()
    const cost = this.#costBytes
    if (cost === 0) return
    this.#costBytes = 0
    this.#owner.releaseMessage(cost, this.#lease)
  }

  /**
   * Answers a request. Returns false if the send queue is above its high-water mark or the session
   * has ended. Throws like `post` if the peer does not accept a message of this size or the queue
   * is full.
   */
  reply(payload: Uint8Array, type: string = this.type): boolean {
    if (this.served?.isStreamed === true) {
      this.replyPart(payload, type)
      return this.endParts()
    }
    return !this.served?.isCancelled && this.#owner.reply(this.id, type, payload, this.priority)
  }

  /**
   * Sends one value of a streamed answer, if `served.isStreamed` and not `served.isHeldUp`. The
   * payload is copied. Throws like `reply`.
   */
  replyPart(payload: Uint8Array, type: string): void {
    if (this.served === undefined || this.served.isCancelled) return
    this.#owner.reply(this.id, type, payload, this.priority, true)
    this.served.credit -= partCreditBytes + payload.length
  }

  /** Tells the caller that the streamed answer is complete. */
  endParts(): boolean {
    return (
      !this.served?.isCancelled && this.#owner.reply(this.id, 'data', emptyBytes, this.priority)
    )
  }

  /**
   * Returns false if the peer reads so slowly that an answer of this length would be refused with
   * `SESSION_QUEUE_FULL`.
   */
  canReply(bytes: number): boolean {
    return this.#owner.canReply(bytes)
  }

  /**
   * Answers a request with a failure: a number that the application defines, and one line of text.
   * A peer of version 1 does not get `why`. Never throws. Returns false if the peer does not even
   * accept that.
   */
  fail(code: number, message: string, why?: ErrorReason): boolean {
    if (this.served?.isCancelled) return false
    // It must not overtake the parts that were sent before.
    const priority = this.served?.isStreamed ? this.priority : 'normal'
    return this.#owner.replyFailure(this.id, { code, message, why }, priority)
  }
}
