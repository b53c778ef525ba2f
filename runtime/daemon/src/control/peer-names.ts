// The names under which programs and pages see peers. Only a name that the operator gave says who a
// peer is. The name that a peer gives itself is a claim, and is shown only if it cannot be mistaken
// for the name of another agent.

import type { NodeAgent } from '@myelin/agent'
import { givenName } from '@myelin/feature'
import { type AgentId, agentNameText, readAgentId } from '@myelin/identity'
import { knownName } from './known-name.ts'

/** The names of all peers at one moment. */
export class PeerNames {
  readonly #agent: Pick<NodeAgent, 'id' | 'name' | 'trust' | 'sessions'>
  /** Who has or claims each name. It is collected when the first claim is judged. */
  #bearers: Map<string, Set<AgentId>> | undefined

  constructor(agent: Pick<NodeAgent, 'id' | 'name' | 'trust' | 'sessions'>) {
    this.#agent = agent
  }

  /** The name that the operator gave, or else the claimed one. Empty if that could mislead. */
  of(id: AgentId, claimed: string): string {
    if (id === this.#agent.id) return this.#agent.name
    const given = givenName(this.#agent, id)
    if (given !== '') return given
    this.#bearers ??= this.#collect()
    const bearers = this.#bearers.get(agentNameText(claimed))
    const isShared = bearers !== undefined && (bearers.size > 1 || !bearers.has(id))
    return isShared || readAgentId(claimed) !== undefined ? '' : claimed
  }

  /** The same, or else the end of the id. That follows a name which only other claims contest. */
  shown(id: AgentId, claimed: string): string {
    const name = this.of(id, claimed)
    if (name !== '') return name
    const bearers = [...(this.#bearers?.get(agentNameText(claimed)) ?? [])]
    const isGiven = (one: AgentId) => one === this.#agent.id || givenName(this.#agent, one) !== ''
    const isHarmless =
      claimed !== '' && readAgentId(claimed) === undefined && !bearers.some(isGiven)
    return isHarmless ? `${claimed} …${id.slice(-8)}` : id.slice(-8)
  }

  /** `shown`, with the name that the agent knows. */
  readonly nameOf = (id: AgentId): string => this.shown(id, knownName(this.#agent, id))

  /**
   * Copies plain data, and corrects the `name` of every object that also has an `agent`. Such objects
   * get `isNameGiven`, too.
   */
  within<Value>(value: Value): Value {
    if (Array.isArray(value)) return value.map((one) => this.within(one)) as Value
    if (typeof value !== 'object' || value?.constructor !== Object) return value
    const copy = Object.fromEntries(
      Object.entries(value).map(([key, one]) => [key, this.within<unknown>(one)]),
    )
    if (typeof copy.agent !== 'string' || typeof copy.name !== 'string') return copy as Value
    const id = copy.agent as AgentId
    const isNameGiven = id === this.#agent.id || givenName(this.#agent, id) !== ''
    return { ...copy, name: this.of(id, copy.name), isNameGiven } as Value
  }

  #collect(): Map<string, Set<AgentId>> {
    const { id: own, name: ownName, trust, sessions } = this.#agent
    const bearers = new Map([[agentNameText(ownName), new Set([own])]])
    for (const { agent, name } of trust.list()) {
      const text = agentNameText(name ?? sessions.known(agent)?.name ?? '')
      bearers.set(text, (bearers.get(text) ?? new Set<AgentId>()).add(agent))
    }
    return bearers
  }
}
