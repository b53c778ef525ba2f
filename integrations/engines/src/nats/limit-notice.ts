// The limit of NATS that has last refused something. Health shows it, since work in the background
// has no caller to tell.

import { type Clock, hasReason } from '@myelin/base'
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
    if (!hasReason(error, 'server_limit', 'too_large')) return
    this.#warning = { says: `${error.data?.fact}`, mend: `${error.data?.hint}` }
    this.#atMs = this.#clock.monotonicMs()
  }
}
