// What the agents of a history stand on: a clock, and connections that can be cut.

import type { Clock } from '@myelin/base'
import type { CreateAgentOptions } from '@myelin/node'

export interface Ground extends AsyncDisposable {
  readonly clock: Pick<Clock, 'monotonicMs' | 'setTimer'>
  /** Real time passes, so long waits are cut short. */
  readonly isReal: boolean
  optionsOf(name: string): CreateAgentOptions
  /** Where this agent reaches the server that keeps its cluster. */
  addressOf?(name: string): string
  /** Has the server forget its old revisions. */
  compact?(): Promise<void>
  /** Cuts one agent off from everything else. */
  cut(name: string): void
  heal(): void
}
