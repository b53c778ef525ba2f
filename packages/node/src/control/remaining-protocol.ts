// What `trust-remove` reports about the places in which the removed agent still takes part. Pure.

import type { AgentId } from '@myelin/identity'

export interface RemainingPart {
  readonly kind: 'vault' | 'cluster' | 'register' | 'group'
  /** Of a vault or a group. */
  readonly id?: string
  readonly name?: string
  /** The command that ends it. Missing for a register, whose members cannot be changed. */
  readonly command?: string
  /** What else it takes for the command to work. */
  readonly note?: string
  /** The founder or admin that has to run the command. Missing if this agent can. */
  readonly at?: AgentId
}

export interface RemainingParts {
  readonly remaining: readonly RemainingPart[]
  /** What could not be read, so that the agent may still be in it. */
  readonly unchecked: readonly { readonly kind: RemainingPart['kind']; readonly reason: string }[]
}
