// Members that have asked to leave. A member cannot remove itself (RFC 9420 §12.2), so another one
// does it, and shows the signed request in its commit.

import type { AgentId } from '@myelin/identity'
import type { ClientState } from 'ts-mls/clientState.js'
import { departureStepMs } from '../limits.ts'
import { agentsOf, type GroupIdentity, membersOf } from '../member.ts'
import { type Departure, departureOf, departureText, encodeDepartures } from './commit-rules.ts'

export class Departures {
  readonly #self: GroupIdentity
  readonly #requests = new Map<AgentId, Departure>()

  constructor(self: GroupIdentity) {
    this.#self = self
  }

  /** The requests, for a commit that removes members. */
  get encoded(): Uint8Array {
    return encodeDepartures([...this.#requests.values()])
  }

  has(agent: AgentId): boolean {
    return this.#requests.has(agent)
  }

  /** Returns this agent's own request. */
  async sign({ privatePath, groupContext, ratchetTree }: ClientState): Promise<Uint8Array> {
    const leaf = privatePath.leafIndex
    const signature = await this.#self.sign(departureText(groupContext.groupId, ratchetTree, leaf))
    return encodeDepartures([{ leaf, signature }])
  }

  /**
   * Takes a request, and returns after how many ms this agent acts on it; undefined if it is not
   * genuine. The first member does it at once. The others only do it if that did not work.
   */
  take(from: AgentId, body: Uint8Array, state: ClientState): number | undefined {
    const departure = departureOf(body, state, from)
    if (departure === undefined) return undefined
    this.#requests.set(from, departure)
    const remaining = [...agentsOf(state.ratchetTree)].filter((agent) => agent !== from)
    return remaining.indexOf(this.#self.agent) * departureStepMs
  }

  /** Forgets the requests of agents that have left. */
  sweep({ ratchetTree }: ClientState): void {
    if (this.#requests.size === 0) return
    const members = membersOf(ratchetTree)
    for (const [agent, { leaf }] of this.#requests)
      if (members.get(leaf)?.agent !== agent) this.#requests.delete(agent)
  }
}
