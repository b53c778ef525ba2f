// The limit of NATS that has last refused something. Health shows it, since work in the background
// has no caller to tell.

import type { Clock } from '@myelin/base'
import { ConsensusError } from '@myelin/consensus'
import type { NatsWarning } from './stream-setup.ts'

/** How long a refusal is shown, in ms. */
const shownMs = 20_000

export class LimitNotice {
  readonly #clock: Clock
  #warning: NatsWarning | undefined
  #atMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get warnings(): readonly NatsWarning[] {
    return this.#warning && this.#clock.monotonicMs() - this.#atMs < shownMs ? [this.#warning] : []
  }

  /** Errors that name no limit are passed over. */
  note(error: unknown): void {
    if (!(error instanceof ConsensusError)) return
    const [, says, mend] = /^(.*); (raise .*)$/.exec(error.message) ?? []
    if (says === undefined || mend === undefined) return
    this.#warning = { says, mend }
    this.#atMs = this.#clock.monotonicMs()
  }
}
