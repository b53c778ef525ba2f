// Chooses the agents of an onion route. The first one stays the same, so that few agents learn who calls. The
// others differ each time, and are in different networks as far as possible.

import type { AgentId } from '@myelin/identity'
import { TransportError } from '@myelin/transport'
import type { EntryGuards } from './entry-guards.ts'
import type { DrawWish, HopDraw } from './hop-draw.ts'
import type { RelayAgent } from './relay-agents.ts'

export interface RouteAgentParts {
  readonly draw: Pick<HopDraw, 'among'>
  readonly guards: Pick<EntryGuards, 'ready' | 'among' | 'add'>
  /** The agents that are there, without this one and `unasked`. It asks them for records that it lacks. */
  relays(unasked?: AgentId): Promise<readonly RelayAgent[]>
  /** Whether the session with an agent needs a route itself, so that no route can begin there. */
  isHidden?(agent: AgentId): boolean
}

export interface AgentWish {
  /** The last agent, if it matters. */
  readonly last?: RelayAgent | undefined
  /** An agent that must not be on the route. */
  readonly without?: AgentId | undefined
  readonly isAnonymous?: boolean | undefined
  /** Agents that could not be reached, the latest last. They are left out as long as there are enough others. */
  readonly failed?: readonly AgentId[]
}

export class RouteAgents {
  readonly #parts: RouteAgentParts

  constructor(parts: RouteAgentParts) {
    this.#parts = parts
  }

  /** Returns as many agents as a route has hops, `last` at its end. Rejects if there are too few. */
  async choose(hops: number, wish: AgentWish = {}): Promise<readonly RelayAgent[]> {
    const { last, without, failed = [] } = wish
    const { guards, isHidden } = this.#parts
    await guards.ready((id) => id !== without && id !== last?.agent && !isHidden?.(id))
    const all = await this.#parts.relays(wish.isAnonymous ? without : undefined)
    let relays = all.filter(({ agent }) => agent !== without && agent !== last?.agent)
    const wanted = last === undefined ? hops : hops - 1
    if (relays.length < wanted) {
      const message = `an onion route needs ${wanted} other agents, but only ${relays.length} are there`
      throw new TransportError('TRANSPORT_UNREACHABLE', message, { kind: 'recoverable' })
    }
    for (const avoided of failed.toReversed())
      if (relays.length > wanted) relays = relays.filter(({ agent }) => agent !== avoided)
    const end = last === undefined ? [] : [last]
    const to = without ?? last?.agent
    const start = wanted === 0 ? [] : [await this.#guardAmong(relays, { fixed: end, to })]
    const chosen = await this.#parts.draw.among(
      relays.filter((one) => one !== start[0]),
      { count: wanted - start.length, fixed: [...start, ...end], to },
    )
    return [...start, ...chosen, ...end]
  }

  async #guardAmong(relays: readonly RelayAgent[], wish: Omit<DrawWish, 'count'>) {
    const open = relays.filter(({ agent }) => this.#parts.isHidden?.(agent) !== true)
    const { guards } = this.#parts
    const kept = () => guards.among(open)
    if (kept() === undefined && open.length > 0) {
      const [drawn] = await this.#parts.draw.among(open, { ...wish, count: 1 })
      // Routes that are chosen at the same time all take the guard that was drawn first.
      if (drawn !== undefined && kept() === undefined) await guards.add(drawn.agent)
    }
    const guard = kept()
    if (guard !== undefined) return guard
    const message =
      'an onion route has to begin at a member whose session is not hidden; free one with: myelin onion unhide AGENT'
    throw new TransportError('TRANSPORT_UNREACHABLE', message, { kind: 'recoverable' })
  }
}
