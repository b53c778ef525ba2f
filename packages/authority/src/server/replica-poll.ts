// Brings the changes of other members into a replica, so that the server hands out their lists.

import { describeError, type Timer } from '@myelin/base'
import type { AuthorityParts } from '../authority-parts.ts'
import { replicaPollMs } from '../limits.ts'

export class ReplicaPoll implements Disposable {
  readonly #parts: AuthorityParts
  #timer: Timer | undefined
  #isClosed = false
  /** A failure is logged once, however long it lasts. */
  #failure = ''

  constructor(parts: AuthorityParts) {
    this.#parts = parts
    this.#schedule()
  }

  /** Never rejects. */
  async poll(): Promise<void> {
    try {
      await this.#parts.register.catchUp({ isLocal: true })
      this.#failure = ''
    } catch (cause) {
      const error = describeError(cause)
      if (error !== this.#failure && !this.#isClosed)
        this.#parts.log.log('warn', 'replica-behind', { error })
      this.#failure = error
    }
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #schedule(): void {
    if (this.#isClosed) return
    const next = (): void => void this.poll().then(() => this.#schedule())
    this.#timer = this.#parts.clock.setTimer(replicaPollMs, next)
  }
}
