// Ends every right of the machines that the team has removed, alone or with their owner. They are
// blocked, so that no further role, certificate, introduction or access token lets them in. The block
// ends when the team takes them back, or an operator trusts one of them by hand.

import type { AgentId } from '@myelin/identity'
import { invitationIdOf } from './invitation-text.ts'
import type { TeamParts } from './team-parts.ts'
import type { Decision, TeamState } from './team-state.ts'

/** It begins like that of `myelin trust remove`, so that `myelin trust add` lifts the block. */
const reason = 'removed from the team'

interface RemovalParts extends Pick<TeamParts, 'clock' | 'core' | 'guard' | 'ownership' | 'trust'> {
  state(): TeamState
  /** The machines whose invitation this one is using. */
  readonly joining: ReadonlySet<AgentId>
}

export class TeamRemovals implements Disposable {
  readonly #parts: RemovalParts
  /** The owners of trusted machines, because a colleague can push notes out with newer ones. */
  readonly #owners = new Map<AgentId, AgentId>()
  /** Removed machines that have shown an invitation, with its id. */
  readonly #returning = new Map<AgentId, string>()
  readonly #forgetting = new Map<AgentId, Promise<unknown>>()
  readonly #watching: Disposable
  /** The state at the start, or when it was last followed. */
  #followed: TeamState

  constructor(parts: RemovalParts) {
    this.#parts = parts
    this.#followed = parts.state()
    this.#watching = parts.core.watchJoinSecrets((host, secret) => {
      const id = invitationIdOf(secret)
      if (!this.#isBlocked(host) || !this.#isInvited(host, id)) return
      this.#returning.set(host, id)
      parts.guard.restraints.lift(host)
    })
  }

  /** Whether the other features are ending their part of this removal. */
  isForgetting(host: AgentId): boolean {
    return this.#forgetting.has(host)
  }

  /** Resolves when the memberships and stored shares of the removed machines have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#forgetting.values())
  }

  /** Call it for one change at a time. */
  async follow(): Promise<void> {
    const { guard, trust } = this.#parts
    const state = this.#parts.state()
    const { notes, decisions } = state
    for (const host of this.#owners.keys())
      if (trust.get(host) === undefined && !this.#isBlocked(host)) this.#owners.delete(host)
    for (const { host, owner } of notes.values()) this.#owners.set(host, owner)
    for (const host of new Set([...this.#owners.keys(), ...decisions.machine.keys()])) {
      if (this.#isOut(host)) await this.#shutOut(host)
      else if (this.#isBlocked(host)) guard.restraints.lift(host)
    }
    this.#followed = state
  }

  [Symbol.dispose](): void {
    this.#watching[Symbol.dispose]()
  }

  #isOut(host: AgentId): boolean {
    const { ownership, trust } = this.#parts
    const { decisions } = this.#parts.state()
    const owner = this.#owners.get(host)
    if (owner === ownership.id || this.#parts.joining.has(host)) return false
    if (this.#isInvited(host, this.#returning.get(host))) return false
    this.#returning.delete(host)
    const entry = trust.get(host)
    const trustedMs = entry?.source === 'manual' ? entry.addedMs : Number.NEGATIVE_INFINITY
    // The clock of another machine may be behind, so a new removal ends even a younger entry.
    const isNew = ({ about, id, atMs }: Decision) =>
      this.#followed.decisions[about].get(id)?.atMs !== atMs
    return [decisions.machine.get(host), owner && decisions.owner.get(owner)].some(
      (one) => one?.isAccepted === false && (isNew(one) || one.atMs >= trustedMs),
    )
  }

  #isInvited(host: AgentId, id: string | undefined): boolean {
    const { clock } = this.#parts
    const state = this.#parts.state()
    const invitation = id === undefined ? undefined : state.invitations.get(id)
    if (invitation === undefined || clock.wallMs() >= invitation.expiresMs) return false
    return state.outranks(invitation, host, this.#owners.get(host))
  }

  #isBlocked(host: AgentId): boolean {
    return this.#parts.guard.restraints.get(host)?.reason === reason
  }

  async #shutOut(host: AgentId): Promise<void> {
    const { core, guard, trust } = this.#parts
    const before = guard.restraints.get(host)
    if (before === undefined || before.untilMs !== undefined) {
      await core.shutOut(host, reason)
      // This may run while the agent opens its features, so it must not wait for them.
      const forgotten = Promise.resolve().then(() => core.forgetPeer(host))
      this.#forgetting.set(
        host,
        forgotten.finally(() => this.#forgetting.delete(host)),
      )
    }
    if (trust.get(host) !== undefined) await trust.lapse(host)
  }
}
