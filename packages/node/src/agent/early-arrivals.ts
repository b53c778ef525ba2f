// An agent listens before its program has added its handlers, and peers that have waited for it call
// at once. What arrives in between is held back, in its order. The credit of each session bounds it.

import type { Clock, Timer } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'

/** How often held messages look for their handler, in ms. */
const retryMs = 10
/** A start that takes longer may itself be waiting for a peer that waits for an answer. */
const retriesMax = 500

export class EarlyArrivals {
  readonly #fabric: Fabric
  readonly #clock: Clock
  readonly #held: (() => void)[] = []
  /** A message must not overtake a held one of its type. */
  readonly #heldKinds = new Set<string>()
  #holds = 0
  #retries = 0
  #timer: Timer | undefined

  constructor(fabric: Fabric, clock: Clock) {
    this.#fabric = fabric
    this.#clock = clock
  }

  /** Holds back messages and streams without a handler, until every hold has been released once. */
  hold(): () => void {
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

  #retry(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#retries += 1
    if (this.#holds === 0 || this.#retries > retriesMax) this.#fabric.deferBy(undefined)
    this.#heldKinds.clear()
    for (const again of this.#held.splice(0)) again()
  }
}
