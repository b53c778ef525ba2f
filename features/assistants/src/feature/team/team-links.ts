// Makes the trust store and the sessions follow the team: the machines of accepted colleagues are
// trusted in the narrow role, all others that an invitation has let in are not, and the agent stays
// connected to every machine of the team.

import { tunnelTransportName } from '@myelin/fabric'
import { type AgentId, isOnlyRelay } from '@myelin/identity'
import { colleagueRole, isByInvitation } from '../colleague-role.ts'
import type { TeamParts } from './team-parts.ts'
import type { KeptNote } from './team-state.ts'

interface Link {
  /** Of the note whose addresses the agent has. */
  readonly atMs: number
  readonly keeping: Disposable
}

export class TeamLinks implements Disposable {
  /** Machines whose invitation this one is using at the moment. */
  readonly joining = new Set<AgentId>()
  readonly #parts: TeamParts
  readonly #links = new Map<AgentId, Link>()
  /** Machines that are trusted as those of a colleague, and so do not wait to use an invitation. */
  readonly #welcomed = new Set<AgentId>()
  #isClosed = false

  constructor(parts: TeamParts) {
    this.#parts = parts
  }

  /** Whose machine this is. Undefined unless it is one of the team. */
  sideOf(host: AgentId): 'own' | 'colleague' | undefined {
    const { registry, ownership, judge } = this.#parts
    const note = registry.state.notes.get(host)
    if (note === undefined || judge.isShut(host)) return undefined
    if (note.owner === ownership.id) return 'own'
    return registry.state.isWelcome(note) ? 'colleague' : undefined
  }

  /** A machine that an invitation has let in may speak only for the owner who has signed for it. */
  admits(host: AgentId, owner: AgentId | undefined): boolean {
    const { registry, ownership, trust } = this.#parts
    if (owner === ownership.id) return true
    if (registry.state.isRemoved(host)) return false
    if (!isByInvitation(trust.get(host))) return true
    const note = registry.state.notes.get(host)
    return (
      note !== undefined && registry.state.isWelcome(note) && note.owner === (owner ?? note.owner)
    )
  }

  /** Call it for one change at a time. */
  async follow(): Promise<void> {
    const { registry, trust } = this.#parts
    for (const [host, { keeping }] of this.#links) {
      if (this.sideOf(host) !== undefined) continue
      keeping[Symbol.dispose]()
      this.#links.delete(host)
    }
    for (const { agent: host } of trust.list().filter(isByInvitation))
      if (isByInvitation(trust.get(host)) && !this.#mayStay(host)) await trust.lapse(host)
    for (const host of this.#welcomed)
      if (!isByInvitation(trust.get(host))) this.#welcomed.delete(host)
    for (const note of registry.state.notes.values()) await this.#link(note)
  }

  /** The next machine on the way of a tunnel. A colleague gets through to our machines only. */
  route(
    to: AgentId,
    from?: AgentId,
    refusers?: ReadonlySet<AgentId>,
  ): AgentId | 'none' | undefined {
    const { agent, registry, trust } = this.#parts
    const direct = agent.peers().filter(({ transport }) => transport !== tunnelTransportName)
    const near = direct.map((peer) => peer.agent).filter((id) => id !== from && !refusers?.has(id))
    if (from !== undefined && isByInvitation(trust.get(from))) {
      const isOpen = this.sideOf(from) === 'colleague' && this.sideOf(to) === 'own'
      return isOpen && near.includes(to) ? to : 'none'
    }
    if (this.sideOf(to) !== 'colleague') return undefined
    if (from !== undefined && this.sideOf(from) !== 'own') return undefined
    if (near.includes(to)) return to
    const { notes } = registry.state
    const team = near.filter((id) => this.sideOf(id) !== undefined)
    const sibling = team.find((id) => notes.get(id)?.owner === notes.get(to)?.owner)
    return (
      sibling ?? (from === undefined ? team.find((id) => this.sideOf(id) === 'own') : undefined)
    )
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    for (const { keeping } of this.#links.values()) keeping[Symbol.dispose]()
    this.#links.clear()
  }

  /** A machine that has just shown the token of an invitation has yet to say whose it is. */
  #mayStay(host: AgentId): boolean {
    const { registry, clock, ownership } = this.#parts
    const { state } = registry
    const note = state.notes.get(host)
    if (note?.owner === ownership.id) return false
    if (this.joining.has(host) || (note !== undefined && state.isWelcome(note))) return true
    if (this.#welcomed.has(host)) return false
    return [...state.invitations.values()].some(
      (one) =>
        one.used === undefined &&
        clock.wallMs() < one.expiresMs &&
        state.outranks(one, host, note?.owner),
    )
  }

  async #link({ host, addresses, atMs, broughtBy }: KeptNote): Promise<void> {
    const { agent, trust, core, clock } = this.#parts
    const side = this.sideOf(host)
    if (side === undefined || this.#isClosed) return
    if (side === 'colleague') this.#welcomed.add(host)
    // `sideOf` leaves out a machine that was removed here, which a new entry would let in again.
    const entry = trust.get(host)
    if (side === 'colleague' && (entry === undefined || isOnlyRelay(entry)))
      await trust.add({
        agent: host,
        roles: [colleagueRole],
        source: 'token',
        addedMs: clock.wallMs(),
      })
    const before = this.#links.get(host)
    if (before?.atMs === atMs || this.#isClosed) return
    agent.learn({ agent: host, addresses, heardFrom: broughtBy })
    if (agent.known(host)?.addresses.length === 0) return
    this.#links.set(host, { atMs, keeping: before?.keeping ?? agent.sessions.keep(host) })
    await core.rememberPeer(host)
  }
}
