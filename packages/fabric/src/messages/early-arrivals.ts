// An agent listens before its program has added its handlers, and peers that have waited for it call
// at once. So may an inviter, before `join` has resolved. What arrives in between is held back, in its
// order. The credit of each session bounds it.

import type { Clock, Timer } from '@myelin/base'
import type { Deferral } from './dispatcher.ts'

/** How often held messages look for their handler, in ms. */
const retryMs = 10
/** A start that takes longer may itself be waiting for a peer that waits for an answer. */
const retriesMax = 500

interface Deferring {
  deferBy(defer: Deferral | undefined): void
}

export class EarlyArrivals {
  readonly #fabric: Deferring
  readonly #clock: Clock
  readonly #held: (() => void)[] = []
  /** A message must not overtake a held one of its type. */
  readonly #heldKinds = new Set<string>()
  #holds = 0
  #retries = 0
  #timer: Timer | undefined

  constructor(fabric: Deferring, clock: Clock) {
    this.#fabric = fabric
    this.#clock = clock
  }

  /** Holds back messages and streams without a handler, until every hold has been released once. */
  hold(): () => void {
    if (this.#holds === 0) this.#retries = 0
    this.#holds += 1
    this.#fabric.deferBy((kind, isHandled, again) => {
      if (isHandled && !this.#heldKinds.has(kind)) return false
      this.#held.push(again)
      this.#heldKinds.add(kind)
      this.#timer ??= this.#clock.setTimer(retryMs, () => this.#retry())
      return true
    })
    return () => {
      this.#holds -= 1
      this.#retry()
    }
  }

  /** Holds back what arrives during a wait, and gives the program as long again to add its handler. */
  async during(wait: Promise<unknown>): Promise<void> {
    const release = this.hold()
    const startedMs = this.#clock.monotonicMs()
    try {
      await wait
    } finally {
      if (this.#held.length === 0) release()
      else this.#clock.setTimer(retryMs + this.#clock.monotonicMs() - startedMs, release)
    }
  }

  #retry(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#retries += 1
    if (this.#holds === 0 || this.#retries > retriesMax) this.#fabric.deferBy(undefined)
    this.#heldKinds.clear()
    for (const again of this.#held.splice(0)) again()
  }
}
