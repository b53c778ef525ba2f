// How long a run waits for a handler that may be awaiting something that the journal does not have, such as a timer.

import type { Clock, Timer } from '@myelin/base'
import type { StepReplay } from './replay.ts'

export interface GraceParts {
  readonly replay: StepReplay
  readonly clock: Clock
  /** Not 0 if the handler of this job is known to await such things (sleep-delays.ts). */
  sleepDelayMs(): number
  /** Called when a wait is over. */
  expired(): void
}

export class ReplayGrace {
  readonly #parts: GraceParts
  #wait: { readonly key: number; readonly timer: Timer; isOver: boolean } | undefined

  constructor(parts: GraceParts) {
    this.#parts = parts
  }

  /** Whether an earlier run has made a call before this outcome that this run has yet to make. */
  isEarly(name: string): boolean {
    const { replay } = this.#parts
    return (replay.unreached?.index ?? Infinity) < (replay.indexOf(name) ?? Infinity)
  }

  /** Whether the run still waits. It does so once for each missing call, and otherwise for each `progress`. */
  lasts(progress: number): boolean {
    const { replay, clock, sleepDelayMs, expired } = this.#parts
    const { index: key = -1 - progress, graceMs = 0 } = replay.unreached ?? {}
    if (this.#wait?.key === key) return !this.#wait.isOver
    this.stop()
    const waitMs = Math.max(graceMs, sleepDelayMs())
    if (waitMs === 0) return false
    const timer = clock.setTimer(waitMs, () => {
      wait.isOver = true
      expired()
    })
    const wait = { key, timer, isOver: false }
    this.#wait = wait
    if (key < 0) replay.stayAwake()
    return true
  }

  stop(): void {
    this.#wait?.timer.cancel()
    this.#wait = undefined
  }
}
