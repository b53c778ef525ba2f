// Packets that an agent expects to come back to it.

import { type Clock, hexEncode } from '@myelin/base'

export class MixArrivals implements Disposable {
  readonly #clock: Clock
  readonly #expected = new Map<string, (atMs: number | undefined) => void>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves with the time at which a packet with this id has come; undefined if it takes too long. */
  wait(id: Uint8Array, patienceMs: number): Promise<number | undefined> {
    const key = hexEncode(id)
    const { promise, resolve } = Promise.withResolvers<number | undefined>()
    const timer = this.#clock.setTimer(patienceMs, () => resolve(undefined))
    this.#expected.set(key, resolve)
    return promise.finally(() => {
      timer.cancel()
      this.#expected.delete(key)
    })
  }

  take(id: Uint8Array): void {
    this.#expected.get(hexEncode(id))?.(this.#clock.monotonicMs())
  }

  [Symbol.dispose](): void {
    for (const resolve of this.#expected.values()) resolve(undefined)
  }
}
