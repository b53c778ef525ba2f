// Ends every right of the machines that the team has removed, alone or with their owner. They are
// blocked, so that no further role, certificate, introduction or access token lets them in. The block
// ends when the team takes them back, or an operator trusts one of them by hand.

import { isDeepStrictEqual } from 'node:util'
import type { AgentId } from '@myelin/identity'
import { invitationIdOf } from './invitation-text.ts'
import type { TeamParts } from './team-parts.ts'
import type { Decision, TeamState } from './team-state.ts'

/** It begins like that of `myelin trust remove`, so that `myelin trust add` lifts the block. */
const reason = 'removed from the team'

interface RemovalParts
  extends Pick<TeamParts, 'clock' | 'core' | 'guard' | 'ownership' | 'registry' | 'trust'> {
  /** The machines whose invitation this one is using. */
  readonly joining: ReadonlySet<AgentId>
}

export class TeamRemovals implements Disposable {
  readonly #parts: RemovalParts
  /** The owners of trusted machines, because a colleague can push notes out with newer ones. */
  readonly #owners: Map<AgentId, AgentId>
  /** Removed machines that have shown an invitation, with its id. */
  readonly #returning = new Map<AgentId, string>()
  readonly #forgetting = new Map<AgentId, Promise<unknown>>()
  /** The unfinished removals that this run has tried. */
  readonly #tried = new Set<AgentId>()
  readonly #watching: Disposable
  /** The state at the start, or when it was last followed. */
  #followed: TeamState
  #isDisposed = false

  constructor(parts: RemovalParts) {
    this.#parts = parts
    this.#followed = parts.registry.state
    this.#owners = new Map(parts.registry.state.unnoted)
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
    const { registry, guard, trust } = this.#parts
    const state = this.#parts.registry.state
    const { notes, decisions } = state
    for (const host of this.#owners.keys())
      if (trust.get(host) === undefined && !this.#isBlocked(host)) this.#owners.delete(host)
    for (const { host, owner } of notes.values()) this.#owners.set(host, owner)
    for (const host of new Set([...this.#owners.keys(), ...decisions.machine.keys()])) {
      if (this.#isOut(host)) await this.#shutOut(host)
      else if (this.#isBlocked(host)) guard.restraints.lift(host)
    }
    this.#followed = state
    const unnoted = new Map([...this.#owners].filter(([host]) => !notes.has(host)))
    if (!isDeepStrictEqual(unnoted, state.unnoted))
      await registry.change((next) => {
        next.unnoted = unnoted
      })
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true
    this.#watching[Symbol.dispose]()
  }

  #isOut(host: AgentId): boolean {
    const { ownership, trust } = this.#parts
    const { decisions } = this.#parts.registry.state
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
    const state = this.#parts.registry.state
    const invitation = id === undefined ? undefined : state.invitations.get(id)
    if (invitation === undefined || clock.wallMs() >= invitation.expiresMs) return false
    return state.outranks(invitation, host, this.#owners.get(host))
  }

  #isBlocked(host: AgentId): boolean {
    return this.#parts.guard.restraints.get(host)?.reason === reason
  }

  async #shutOut(host: AgentId): Promise<void> {
    const { registry, core, guard, trust } = this.#parts
    const before = guard.restraints.get(host)
    const isNew = before === undefined || before.untilMs !== undefined
    if (isNew) await core.shutOut(host, reason)
    const isTrusted = trust.get(host) !== undefined
    const isResumed = this.#parts.registry.state.unfinished.has(host) && !this.#tried.has(host)
    if ((isNew || isTrusted || isResumed) && !this.#forgetting.has(host)) {
      await registry.change((state) => state.unfinished.add(host))
      this.#tried.add(host)
      // This may run while the agent opens its features, so it must not wait for them.
      const forgotten = Promise.resolve().then(() => this.#forget(host))
      this.#forgetting.set(
        host,
        forgotten.finally(() => this.#forgetting.delete(host)),
      )
    }
    if (isTrusted) await trust.lapse(host)
  }

  async #forget(host: AgentId): Promise<void> {
    const { registry, core } = this.#parts
    if (!(await core.forgetPeer(host)) || this.#isDisposed) return
    // If this write fails, the next start only repeats the work.
    await registry.change((state) => state.unfinished.delete(host)).catch(() => {})
  }
}
