// Flow control by credit, as in QUIC (RFC 9000 §4): the receiver sets a limit for the total number
// of bytes, and the sender stays below it. These are pure counters, used for the session and for
// each stream.

import type { AdaptiveWindow } from './window.ts'

/**
 * The reserve takes at most this share of the first limit, because a small window has to carry
 * other messages too.
 */
const reserveShare = 1 / 16

/** The sender's side: what the peer has granted. */
export class SendCredit {
  readonly #reserveBytesMax: number
  #reserveBytes = 0
  #limit = 0
  #used = 0

  /**
   * `reserveBytesMax` is reserved for urgent messages, which would otherwise wait until the peer
   * has read everything else.
   */
  constructor(reserveBytesMax = 0) {
    this.#reserveBytesMax = reserveBytesMax
  }

  /**
   * The credit for messages that are not urgent. It is negative if urgent ones have used the
   * reserve.
   */
  get available(): number {
    return this.#limit - this.#used - this.#reserveBytes
  }

  get reserveBytes(): number {
    return this.#reserveBytes
  }

  get availableToUrgent(): number {
    return this.#limit - this.#used
  }

  availableTo(isUrgent: boolean): number {
    return isUrgent ? this.availableToUrgent : this.available
  }

  /** A peer can raise the limit, but never lower it. */
  raise(limit: number): void {
    if (this.#limit === 0)
      this.#reserveBytes = Math.min(this.#reserveBytesMax, Math.floor(limit * reserveShare))
    if (limit > this.#limit) this.#limit = limit
  }

  use(bytes: number): void {
    this.#used += bytes
  }
}

/**
 * The receiver's side: what it has granted. The window limits the bytes in flight. If
 * `heldBytesMax` is given, bytes that have arrived and wait for their handlers are limited by that
 * instead; otherwise they count against the window too.
 */
export class ReceiveCredit {
  readonly #window: AdaptiveWindow
  readonly #heldBytesMax: number | undefined
  readonly #stepBytesMin: number
  #granted: number
  #received = 0
  #released = 0
  #extra = 0
  /** The state at the time of the last grant. */
  #progressThen = 0

  /** Announcements wait for `stepBytesMin`, but for no more than half of the window. */
  constructor(window: AdaptiveWindow, heldBytesMax?: number, stepBytesMin = 0) {
    this.#stepBytesMin = stepBytesMin
    this.#window = window
    this.#heldBytesMax = heldBytesMax
    this.#granted = window.bytes
  }

  /** The total number of bytes received. */
  get receivedBytes(): number {
    return this.#received
  }

  /** Bytes that were received and not yet released. */
  get heldBytes(): number {
    return this.#received - this.#released
  }

  /** Returns false if the peer has sent more than it was granted. */
  receive(bytes: number): boolean {
    this.#received += bytes
    return this.#received <= this.#granted
  }

  /**
   * Called when the application has taken these bytes. Returns the limit to announce, or 0 if an
   * announcement is not worthwhile yet.
   */
  release(bytes: number): number {
    this.#released += bytes
    return this.grant()
  }

  /**
   * Widens the window (or narrows it, if negative) for bytes that are limited elsewhere, such as a
   * large message in reassembly, which could otherwise never be completed.
   */
  extend(bytes: number): number {
    this.#extra += bytes
    return this.grant()
  }

  /**
   * Returns a new limit to announce, or 0 if an announcement is not worthwhile yet. Announcing a
   * quarter of the window at a time keeps them rare.
   */
  grant(): number {
    const { bytes } = this.#window
    const stepBytes = Math.max(bytes / 4, Math.min(bytes / 2, this.#stepBytesMin))
    return this.#limit() - this.#granted < stepBytes ? 0 : this.#raise()
  }

  /** Returns the new limit however little it has grown, or 0 if it has not or nothing has arrived. */
  grantNow(): number {
    return this.#received > 0 && this.#limit() > this.#granted ? this.#raise() : 0
  }

  #raise(): number {
    const window = this.#window
    const progress = this.#heldBytesMax === undefined ? this.#released : this.#received
    if (progress > this.#progressThen) {
      window.taken(progress - this.#progressThen)
      this.#progressThen = progress
    }
    // The window may have shrunk, but what was granted stays.
    this.#granted = Math.max(this.#granted, this.#limit())
    return this.#granted
  }

  #limit(): number {
    const released = this.#released + this.#extra
    if (this.#heldBytesMax === undefined) return released + this.#window.bytes
    return Math.min(this.#received + this.#window.bytes, released + this.#heldBytesMax)
  }
}
