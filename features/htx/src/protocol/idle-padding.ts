// Random bytes while a connection is silent (HTX 1.1 §5.5), so that those who watch it cannot tell short
// messages from silence. Pure.

import type { Clock, Random, Timer } from '@myelin/base'
import { drawWhole } from './chance.ts'

/** How long a silence is before it is filled. */
const silenceMs = [200, 1_200] as const
const paddingBytes = [0, 3_072] as const

export interface IdlePaddingParts {
  readonly clock: Pick<Clock, 'monotonicMs' | 'setTimer'>
  readonly random: Random
  /** Sends as many bytes without a meaning. */
  pad(bytes: number): void
}

export class IdlePadding implements Disposable {
  readonly #parts: IdlePaddingParts
  #timer: Timer | undefined
  #sentMs: number

  constructor(parts: IdlePaddingParts) {
    this.#parts = parts
    this.#sentMs = parts.clock.monotonicMs()
    this.#wait()
  }

  /** Call it with each message. */
  sent(): void {
    this.#sentMs = this.#parts.clock.monotonicMs()
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #wait(): void {
    const { clock, random, pad } = this.#parts
    const delayMs = drawWhole(random, silenceMs)
    this.#timer = clock.setTimer(delayMs, () => {
      if (clock.monotonicMs() - this.#sentMs >= delayMs) {
        pad(drawWhole(random, paddingBytes))
        this.sent()
      }
      // Sending may have ended the connection.
      if (this.#timer !== undefined) this.#wait()
    })
  }
}
