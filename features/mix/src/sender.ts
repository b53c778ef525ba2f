// Sends packets at random times that do not depend on whether there is anything to send (Loopix; Piotrowska
// et al., 2017): at each tick the next packet leaves, or one that means nothing.

import type { Clock, Random, Timer } from '@myelin/base'
import { exponential } from '@myelin/onion'
import { mixQueuedMax } from './limits.ts'

/**
 * The mean time for which each agent holds back a packet. With cover, it is at least half of the time between two
 * packets: otherwise an agent rarely has two of them at once, and their times tell which is which.
 */
export function mixDelayMs({ delayMs, coverMs }: Record<'delayMs' | 'coverMs', number>): number {
  return Math.max(delayMs, coverMs / 2)
}

export interface MixSenderParts {
  readonly clock: Clock
  readonly random: Random
  /** The mean time between two packets. 0 sends packets at once, and nothing else. */
  readonly coverMs: number
  send(packet: Uint8Array): void
  /** Returns a packet that means nothing; undefined while there are not enough agents for one. */
  cover(): Uint8Array | undefined
}

export class MixSender implements Disposable {
  readonly #parts: MixSenderParts
  readonly #queue: Uint8Array[] = []
  #timer: Timer | undefined

  constructor(parts: MixSenderParts) {
    this.#parts = parts
    if (parts.coverMs > 0) this.#tickLater()
  }

  /** Packets that wait for their time. */
  get waiting(): number {
    return this.#queue.length
  }

  /** Returns false if too many packets wait. */
  send(packet: Uint8Array): boolean {
    if (this.#parts.coverMs === 0) {
      this.#parts.send(packet)
      return true
    }
    if (this.#queue.length >= mixQueuedMax) return false
    this.#queue.push(packet)
    return true
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
  }

  #tickLater(): void {
    const { clock, random, coverMs, send, cover } = this.#parts
    this.#timer = clock.setTimer(exponential(coverMs, random), () => {
      const packet = this.#queue.shift() ?? cover()
      if (packet !== undefined) send(packet)
      this.#tickLater()
    })
  }
}
