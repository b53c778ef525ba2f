// Pings without a period, and a rare change of priority, as HTX 1.1 (§5.5) asks of a connection. Pure.

import type { Clock, Random, Timer } from '@myelin/base'
import { drawChance, drawWhole } from './chance.ts'

const gapMs = [10_000, 60_000] as const
const jitterPercent = [90, 110] as const
const priorityPerMille = [5, 30] as const

export interface PingScheduleParts {
  readonly clock: Pick<Clock, 'setTimer'>
  readonly random: Random
  ping(): void
}

export class PingSchedule implements Disposable {
  readonly #parts: PingScheduleParts
  #timer: Timer | undefined

  constructor(parts: PingScheduleParts) {
    this.#parts = parts
    this.#wait()
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
  }

  #wait(): void {
    const { clock, random, ping } = this.#parts
    const delayMs = (drawWhole(random, gapMs) * drawWhole(random, jitterPercent)) / 100
    this.#timer = clock.setTimer(delayMs, () => {
      this.#wait()
      ping()
    })
  }
}

/** Whether a new connection of HTTP/2 is one of those that send a PRIORITY frame. */
export function drawPriority(random: Random): boolean {
  return drawChance(random) < drawWhole(random, priorityPerMille) / 1000
}
