// When this agent last had a session with each peer, and why it cannot open one. It is kept in
// memory, so it begins with the process.

import type { Clock } from '@myelin/base'
import type { Fabric, PeerEvent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Releases } from '@myelin/session'

export interface Contact {
  /** When the last session ended, as Unix time in ms. */
  readonly endedMs?: number | undefined
  /** Since when the agent has been calling in vain, on the monotonic clock, and the latest reason. */
  readonly failing?: { readonly sinceMs: number; readonly reason: string } | undefined
}

const contactsMax = 4096

export class Contacts {
  /** When the agent started, as Unix time in ms. */
  readonly startedMs: number
  readonly #clock: Clock
  readonly #releases: Releases | undefined
  readonly #contacts = new Map<AgentId, Contact>()

  constructor(fabric: Pick<Fabric, 'watchPeers'>, clock: Clock, releases: Releases | undefined) {
    this.#releases = releases
    this.#clock = clock
    this.startedMs = clock.wallMs()
    fabric.watchPeers((event) => this.#note(event))
  }

  of(agent: AgentId): Contact {
    return this.#contacts.get(agent) ?? {}
  }

  /** The release of Myelin that the peer named in its last session, if it did. */
  versionOf(agent: AgentId): string | undefined {
    return this.#releases?.of(agent)
  }

  /** Whether the peer is known to run 0.2.0. */
  isLegacy(agent: AgentId): boolean {
    return this.#releases?.isLegacy(agent) === true
  }

  #note(event: PeerEvent): void {
    if (event.kind === 'connected') this.#change(event.peer.agent, { failing: undefined })
    else if (event.kind === 'disconnected')
      this.#change(event.agent, { endedMs: this.#clock.wallMs() })
    else if (event.kind === 'reconnecting') {
      const sinceMs = this.of(event.agent).failing?.sinceMs ?? this.#clock.monotonicMs()
      this.#change(event.agent, { failing: { sinceMs, reason: event.reason } })
    }
  }

  #change(agent: AgentId, change: Contact): void {
    const contact = { ...this.of(agent), ...change }
    this.#contacts.delete(agent)
    const [oldest] = this.#contacts.keys()
    if (this.#contacts.size >= contactsMax && oldest !== undefined) this.#contacts.delete(oldest)
    this.#contacts.set(agent, contact)
  }
}
