// The path `circuit`: messages and mail that leave only in a session that runs through an onion route. The routes are
// those of @myelin/node (docs/guides/hiding/onion-routing.md). An agent without them refuses such messages instead of sending them in the open.

import { type Clock, describeError, withDeadline } from '@myelin/base'
import type { Link } from '@myelin/connections'
import { FabricError } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { MailPath } from '@myelin/mail'
import { sessionCarriage } from '@myelin/mail'
import type { Session } from '@myelin/session'

/** What hides from others with whom an agent talks. */
export interface HiddenRoutes {
  /** Whether a session runs through such a route. */
  carries(session: Session): boolean
  /** Resolves when new messages for the peer take such a route, and its answers too. */
  open(peer: AgentId): Promise<unknown>
}

export interface CircuitPathParts {
  readonly clock: Clock
  /** The session that new messages take. */
  link(agent: AgentId): Link | undefined
  /** Called when a route has opened. */
  opened(agent: AgentId): void
}

export class CircuitPath {
  routes: HiddenRoutes | undefined
  readonly #parts: CircuitPathParts
  /** One attempt serves all that wait for a peer, in the order in which they came. */
  readonly #opening = new Map<AgentId, Promise<unknown>>()
  /** For peers with mail: why the last attempt has failed. */
  readonly #failures = new Map<AgentId, string>()

  constructor(parts: CircuitPathParts) {
    this.#parts = parts
  }

  /** Resolves when the session with the peer is hidden. */
  async open(agent: AgentId, signal: AbortSignal | undefined): Promise<void> {
    const { clock } = this.#parts
    await withDeadline(this.#open(agent), { clock, signal, what: 'an onion route' })
  }

  /** Mail waits in the outbox while there is no route. The carrier asks again after growing pauses. */
  get mail(): MailPath {
    return {
      name: 'circuit',
      ...sessionCarriage((agent) => this.#link(agent)),
      reaches: (agent) => {
        if (this.#link(agent) !== undefined) return { isOpen: true, reason: 'a route is open' }
        return { isOpen: false, reason: this.#failures.get(agent) ?? 'no route is open' }
      },
      seek: (agent) => {
        this.#open(agent).catch((error) => this.#failures.set(agent, describeError(error)))
      },
    }
  }

  #link(agent: AgentId): Link | undefined {
    const link = this.#opening.has(agent) ? undefined : this.#parts.link(agent)
    return link !== undefined && this.routes?.carries(link.session) === true ? link : undefined
  }

  #open(agent: AgentId): Promise<unknown> {
    const { routes } = this
    if (routes === undefined) {
      const message = 'this agent has no onion routes; leave out the path "circuit"'
      return Promise.reject(new FabricError('FABRIC_OPTION', message, { kind: 'usage' }))
    }
    if (this.#link(agent) !== undefined) return Promise.resolve()
    const opening = this.#opening.get(agent) ?? this.#begin(agent, routes)
    this.#opening.set(agent, opening)
    return opening
  }

  async #begin(agent: AgentId, routes: HiddenRoutes): Promise<void> {
    try {
      await routes.open(agent)
    } finally {
      this.#opening.delete(agent)
    }
    this.#failures.delete(agent)
    this.#parts.opened(agent)
  }
}
