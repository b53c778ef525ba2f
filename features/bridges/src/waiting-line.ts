// A broker is told in the order of arrival which messages are safe, and sends only so many before that.
// So a message that waits stops all later ones, once enough of them stand behind it.

import type { Clock } from '@myelin/base'
import { crowdedMin, crowdedMs } from './limits.ts'

export interface Place {
  /** Whether the broker will soon send nothing more until this message is safe. */
  isCrowded(): boolean
  /** Whether, besides, it has waited a while, and a later message is for another recipient. */
  holdsOthers(): boolean
}

export class WaitingLine {
  readonly #clock: Clock
  #count = 0
  #lastTo: string | undefined
  /** The number of the last message whose recipient differs from that of the one before it. */
  #lastChange = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  enter(to: string): Place {
    this.#count += 1
    const [number, atMs] = [this.#count, this.#clock.monotonicMs()]
    if (to !== this.#lastTo) this.#lastChange = number
    this.#lastTo = to
    const isCrowded = () => this.#count - number >= crowdedMin
    const holdsOthers = () =>
      isCrowded() && this.#lastChange > number && this.#clock.monotonicMs() - atMs >= crowdedMs
    return { isCrowded, holdsOthers }
  }
}
