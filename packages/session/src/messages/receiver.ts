// The receiving direction: it turns message frames into whole messages and checks them against the
// granted credit. If it cannot accept one, it returns the code that ends the session.

import { messageCreditBytes, messagePartHeaderBytes } from '@myelin/wire'
import type { SessionErrorCode } from '../errors.ts'
import { paddedPieceBytesMax } from '../limits.ts'
import { ReceiveCredit } from './credit.ts'
import { type Assembled, Reassembly, type ReassemblyFault } from './reassembly.ts'
import type { AdaptiveWindow } from './window.ts'

export interface ReceiverOptions {
  /** Limits the bytes in flight. */
  readonly window: AdaptiveWindow
  /** Limits the bytes that have arrived and were not released. */
  readonly heldBytesMax: number
  readonly messageBytesMax: number
  /** What the settings of this side have granted. */
  readonly firstCreditBytes: number
  /** On a padded transport, credit travels with pongs, because it would fill a cell of its own. */
  readonly isPadded?: boolean | undefined
  /** The counters of a session that has rested. */
  readonly counts?: ReceiverCounts | undefined
  /** Tells the peer a new limit for all data. */
  announce(limit: number): void
}

/** The state of a receiver that holds no data. */
export interface ReceiverCounts {
  readonly messagesReceived: number
  readonly receivedBytes: number
  /** The bytes that the peer may still send. */
  readonly creditBytes: number
}

export class Receiver {
  messagesReceived: number
  readonly #options: ReceiverOptions
  readonly #credit: ReceiveCredit
  readonly #reassembly: Reassembly
  /**
   * The byte of the session at which `#credit` starts to count, and the last limit that it has set.
   */
  readonly #firstByte: number
  #granted: number

  constructor(options: ReceiverOptions) {
    this.#options = options
    const { window, heldBytesMax, counts } = options
    this.messagesReceived = counts?.messagesReceived ?? 0
    this.#firstByte = counts?.receivedBytes ?? 0
    // The credit begins with the present size of the window, so that is set to what the peer was told.
    const windowBytes = window.bytes
    this.#granted = counts?.creditBytes ?? options.firstCreditBytes
    window.bytes = this.#granted
    this.#credit = new ReceiveCredit(
      window,
      heldBytesMax,
      options.isPadded ? paddedPieceBytesMax : 0,
    )
    window.bytes = windowBytes
    this.#reassembly = new Reassembly(options.messageBytesMax)
  }

  /** Whether all that arrived is complete and was released. */
  get isIdle(): boolean {
    return this.#credit.heldBytes === 0 && this.#reassembly.isEmpty
  }

  /** Bytes that were received and not yet released. */
  get heldBytes(): number {
    return this.#credit.heldBytes
  }

  /** The total number of bytes received. */
  get receivedBytes(): number {
    return this.#firstByte + this.#credit.receivedBytes
  }

  /** The bytes that the peer may still send. */
  get creditBytes(): number {
    return this.#granted - this.#credit.receivedBytes
  }

  get messageBytesMax(): number {
    return this.#options.messageBytesMax
  }

  /** The counters of a session that rests. */
  get counts(): ReceiverCounts {
    return {
      messagesReceived: this.messagesReceived,
      receivedBytes: this.receivedBytes,
      creditBytes: this.creditBytes,
    }
  }

  /** Counts bytes of streams and runs. Returns false if they exceed the granted credit. */
  receive(bytes: number): boolean {
    if (!this.#credit.receive(bytes)) return false
    this.#announce(this.#credit.grant())
    return true
  }

  release(bytes: number): void {
    this.#announce(this.#credit.release(bytes))
  }

  /**
   * Takes a message in a single frame of `costBytes`. Returns the code of a violation, or
   * undefined.
   */
  whole(payload: Uint8Array, costBytes: number): SessionErrorCode | undefined {
    if (!this.#credit.receive(costBytes)) return 'SESSION_FLOW_CONTROL'
    if (payload.length > this.#options.messageBytesMax) return 'SESSION_MESSAGE_TOO_LARGE'
    this.messagesReceived += 1
    this.#announce(this.#credit.grant())
    return undefined
  }

  /** Takes the first part of a message. Returns the code of a violation, or undefined. */
  firstPart(
    flags: number,
    typeId: number,
    id: number,
    timestamp: number,
    payload: Uint8Array,
  ): SessionErrorCode | undefined {
    const costBytes = messageCreditBytes + payload.length
    if (!this.#credit.receive(costBytes)) return 'SESSION_FLOW_CONTROL'
    const fault = this.#reassembly.start({ flags, typeId, id, timestamp, payload }, costBytes)
    if (fault !== undefined) return codeOf(fault)
    this.#announce(this.#credit.extend(costBytes))
    return undefined
  }

  /**
   * Takes a later part. Returns the whole message if it was the last, undefined if more will
   * follow, or the code of a violation.
   */
  laterPart(
    flags: number,
    id: number,
    payload: Uint8Array,
  ): Assembled | SessionErrorCode | undefined {
    const costBytes = messagePartHeaderBytes + payload.length
    if (!this.#credit.receive(costBytes)) return 'SESSION_FLOW_CONTROL'
    const outcome = this.#reassembly.add(flags, id, payload, costBytes)
    if (typeof outcome === 'string') return codeOf(outcome)
    if (outcome === undefined) {
      this.#announce(this.#credit.extend(costBytes))
      return undefined
    }
    // The message leaves reassembly. From now on it counts against the window until it is released.
    this.#announce(this.#credit.extend(costBytes - outcome.costBytes))
    this.messagesReceived += 1
    return outcome
  }

  /** Called when a pong leaves. */
  answersPing(): void {
    if (this.#options.isPadded) this.#announce(this.#credit.grantNow())
  }

  clear(): void {
    this.#reassembly.clear()
  }

  #announce(limit: number): void {
    if (limit === 0) return
    this.#granted = limit
    this.#options.announce(this.#firstByte + limit)
  }
}

function codeOf(fault: ReassemblyFault): SessionErrorCode {
  return fault === 'too_large' ? 'SESSION_MESSAGE_TOO_LARGE' : 'SESSION_PROTOCOL'
}
