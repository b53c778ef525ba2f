// Bounds what a member can make this agent send by asking again and again. Each message may end in the outbox.

import type { AgentId } from '@myelin/identity'
import { repeatsMax } from './limits.ts'

export class Repeats {
  readonly #counts = new Map<AgentId, number>()

  /** Counts one more message to the agent, and says whether it may be sent. */
  allows(agent: AgentId): boolean {
    const repeats = this.#counts.get(agent) ?? 0
    this.#counts.set(agent, repeats + 1)
    return repeats <= repeatsMax
  }
}
