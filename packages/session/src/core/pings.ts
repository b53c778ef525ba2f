// Pings that wait for their pong. The nonce is a counter: pings are encrypted, so it cannot be
// guessed or forged.

import type { Clock } from '@myelin/base'
import { SessionError } from '../errors.ts'
import { pingsMax } from '../limits.ts'
import type { SendPosition } from '../messages/send-window.ts'

const nonceBytes = 8

/** What had arrived and what had left when a ping began. */
interface Counts {
  readonly receivedBytes: number
  readonly sent: SendPosition
  readonly confirmedBytes: number
}

interface Waiting {
  readonly sentMs: number
  readonly counts: Counts
  readonly resolve: (roundTripMs: number) => void
  readonly reject: (error: SessionError) => void
}

export class Pings {
  readonly #clock: Clock
  // Created with the first ping, because most sessions are too busy to need one.
  #waiting: Map<number, Waiting> | undefined
  #next = 1

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Pings without a pong. */
  get waitingCount(): number {
    return this.#waiting?.size ?? 0
  }

  start(counts: Counts): { nonce: Uint8Array; answer: Promise<number> } {
    this.#waiting ??= new Map()
    const number = this.#next
    this.#next += 1
    if (this.#waiting.size >= pingsMax) this.#forgetOldest(this.#waiting)
    const nonce = new Uint8Array(nonceBytes)
    new DataView(nonce.buffer).setFloat64(0, number)
    const answer = new Promise<number>((resolve, reject) => {
      const sentMs = this.#clock.monotonicMs()
      this.#waiting?.set(number, { sentMs, counts, resolve, reject })
    })
    return { nonce, answer }
  }

  /** A pong without a ping is ignored. */
  answer(nonce: Uint8Array): (Counts & { roundTripMs: number }) | undefined {
    const number = new DataView(nonce.buffer, nonce.byteOffset, nonceBytes).getFloat64(0)
    const waiting = this.#waiting?.get(number)
    if (waiting === undefined) return undefined
    this.#waiting?.delete(number)
    const roundTripMs = this.#clock.monotonicMs() - waiting.sentMs
    waiting.resolve(roundTripMs)
    return { roundTripMs, ...waiting.counts }
  }

  /** Many later pings were sent since, so the caller does not wait any longer. */
  #forgetOldest(waiting: Map<number, Waiting>): void {
    const [number, oldest] = waiting.entries().next().value as [number, Waiting]
    waiting.delete(number)
    const message = `a ping had no answer when ${pingsMax} later ones were sent; send fewer at once`
    oldest.reject(new SessionError('SESSION_REQUEST_TIMEOUT', message, { kind: 'recoverable' }))
  }

  failAll(error: SessionError): void {
    for (const waiting of this.#waiting?.values() ?? []) waiting.reject(error)
    this.#waiting = undefined
  }
}
