// Keeps a document of this agent at its broker, for agents that have no session with it. Each new
// one is published, and the last one again if the broker may have lost it.

import { type Clock, describeError, type Logger, type Timer } from '@myelin/base'
import type { MailEngine } from '@myelin/engines'

const retryMs = 60_000
/** A broker deletes documents after 30 days, which a certificate can outlast. */
const repeatMs = 86_400_000

interface PublicationParts {
  readonly engine: Pick<MailEngine, 'isOpen' | 'watch'>
  readonly clock: Clock
  readonly logger: Logger
  /** How often `current` is called. */
  readonly checkMs: number
  /** Returns the same object until the document changes. */
  current(): Uint8Array | undefined
  publish(encoded: Uint8Array): Promise<void>
}

export class EnginePublication implements Disposable {
  readonly #parts: PublicationParts
  readonly #watching: Disposable
  #last: { readonly encoded: Uint8Array; dueMs: number } | undefined
  #firstAttempt: Promise<void> = Promise.resolve()
  #timer: Timer | undefined

  constructor(parts: PublicationParts) {
    this.#parts = parts
    this.#watching = parts.engine.watch(() => {
      if (!parts.engine.isOpen) return
      this.#last = undefined
      void this.flush()
    })
    this.#poll()
  }

  /** Resolves when the broker has the current document, or has failed once to store it. */
  flush(): Promise<void> {
    const { clock, logger, current, publish } = this.#parts
    const [encoded, nowMs] = [current(), clock.monotonicMs()]
    const isNew = encoded !== this.#last?.encoded
    if (encoded !== undefined && (isNew || nowMs >= (this.#last?.dueMs ?? 0))) {
      const last = { encoded, dueMs: nowMs + retryMs }
      this.#last = last
      const attempt = publish(encoded).then(
        () => {
          last.dueMs = nowMs + repeatMs
        },
        (error) => logger.log('debug', 'engine-delayed', { reason: describeError(error) }),
      )
      if (isNew) this.#firstAttempt = attempt
    }
    return this.#firstAttempt
  }

  [Symbol.dispose](): void {
    this.#watching[Symbol.dispose]()
    this.#timer?.cancel()
  }

  #poll(): void {
    this.#timer = this.#parts.clock.setTimer(this.#parts.checkMs, () => this.#poll())
    void this.flush()
  }
}
