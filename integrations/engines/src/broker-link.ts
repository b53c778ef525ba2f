// What the links to all brokers have in common. A link connects when it is first used, and again after
// each loss. Its calls throw `EngineError`, and are not repeated.

import type { Clock, Logger } from '@myelin/base'

export interface LinkParts {
  readonly clock: Clock
  readonly logger: Logger
  /** Called when a connection has replaced another one, and has all its subscriptions. */
  reset(): void
}

export interface Subscription extends Disposable {
  /** Resolves when the server has it. It can be called again after a failure. */
  ready(): Promise<void>
}
