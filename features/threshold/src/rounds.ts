// Secrets between two rounds. They live in memory only: a nonce that came back from a disk or a
// backup could be used twice, and that reveals the share.

import { type Clock, choreClock, type Timer } from '@myelin/base'
import { roundMs, roundsMax } from './limits.ts'
import { insist } from './refusal.ts'

export class Rounds<Round extends Disposable> implements Disposable {
  readonly #clock: Clock
  readonly #lifetimeMs: number
  readonly #open = new Map<string, { readonly round: Round; readonly timer: Timer }>()

  constructor(clock: Clock, lifetimeMs = roundMs) {
    this.#clock = clock
    this.#lifetimeMs = lifetimeMs
  }

  get isEmpty(): boolean {
    return this.#open.size === 0
  }

  find(id: string): Round | undefined {
    return this.#open.get(id)?.round
  }

  /** The oldest makes room, because a member that the founder did not need hears no more. */
  begin(id: string, round: Round): Round {
    this.end(id)
    const [oldest = ''] = this.#open.keys()
    if (this.#open.size >= roundsMax) this.end(oldest)
    const timer = choreClock(this.#clock).setTimer(this.#lifetimeMs, () => this.end(id))
    this.#open.set(id, { round, timer })
    return round
  }

  /** Throws `round_unknown`. */
  get(id: string): Round {
    const open = this.#open.get(id)
    insist(open !== undefined, 'round_unknown')
    return open.round
  }

  end(id: string): void {
    const open = this.#open.get(id)
    this.#open.delete(id)
    open?.timer.cancel()
    open?.round[Symbol.dispose]()
  }

  [Symbol.dispose](): void {
    for (const id of this.#open.keys()) this.end(id)
  }
}
