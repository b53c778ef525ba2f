// The members that this agent has heard itself, while it has a session with them and a little longer, and those
// that have just failed. A member that is dropped from the list causes no event, because nothing has
// happened to it.

import { type Clock, RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { MemberState } from '../member-state.ts'
import { membersMax } from '../membership/limits.ts'
import { memberOf } from '../membership/member-table.ts'
import type { Member, MembershipEvent } from '../membership/ports.ts'
import { type Presence, saysTheSame } from '../membership/presence.ts'
import { failuresMax, listedMs } from './limits.ts'

export interface Listed {
  presence: Presence
  state: MemberState
  sinceMs: number
  roundTripMs: number | undefined
  /** On the monotonic clock. */
  receivedMs: number
  isServer: boolean
}

interface Failure {
  readonly incarnation: number
  readonly atMs: number
}

export class MemberList {
  readonly #clock: Clock
  readonly #tell: (event: MembershipEvent) => void
  readonly #listed = new Map<AgentId, Listed>()
  #failures = new RecentMap<AgentId, Failure>(failuresMax)

  constructor(clock: Clock, tell: (event: MembershipEvent) => void) {
    this.#clock = clock
    this.#tell = tell
  }

  get(agent: AgentId): Listed | undefined {
    return this.#listed.get(agent)
  }

  members(): Member[] {
    return Array.from(this.#listed.values(), memberOf)
  }

  /** The presences of the living ones. */
  *living(): Generator<Presence> {
    for (const { presence, state } of this.#listed.values()) if (state === 'alive') yield presence
  }

  heard(presence: Presence, isServer: boolean): void {
    const { agent } = presence
    const [sinceMs, receivedMs] = [this.#clock.wallMs(), this.#clock.monotonicMs()]
    const known = this.#listed.get(agent)
    this.#failures.delete(agent)
    if (known?.state !== 'alive') {
      if (known === undefined && this.#listed.size >= membersMax) return
      const state = 'alive'
      const listed: Listed = {
        presence,
        state,
        sinceMs,
        roundTripMs: undefined,
        receivedMs,
        isServer,
      }
      this.#listed.set(agent, listed)
      this.#tell({ kind: 'joined', member: memberOf(listed) })
      return
    }
    const isChanged = known.presence !== presence && !saysTheSame(known.presence, presence)
    Object.assign(known, { presence, receivedMs, isServer })
    if (isChanged) this.#tell({ kind: 'updated', member: memberOf(known) })
  }

  /** Notes that a member does not answer, or has left. It counts again with a newer presence. */
  ended(agent: AgentId, incarnation: number, state?: 'failed' | 'left'): void {
    const atMs = this.#clock.monotonicMs()
    this.#failures.delete(agent)
    this.#failures.take(agent, () => ({ incarnation, atMs }))
    const listed = this.#listed.get(agent)
    if (state === undefined || listed?.state !== 'alive') return
    Object.assign(listed, { state, sinceMs: this.#clock.wallMs(), receivedMs: atMs })
    this.#tell({ kind: state, member: memberOf(listed) })
  }

  isAlive(agent: AgentId): boolean {
    return this.#listed.get(agent)?.state === 'alive'
  }

  isDown({ agent, incarnation }: Presence, withinMs = listedMs): boolean {
    const failure = this.#failures.peek(agent)
    if (failure === undefined || incarnation > failure.incarnation) return false
    return this.#clock.monotonicMs() - failure.atMs < withinMs
  }

  /** Call this when the failures may have been this agent's own. */
  forgetFailures(): void {
    this.#failures = new RecentMap(failuresMax)
  }

  delete(agent: AgentId): void {
    this.#listed.delete(agent)
  }

  expire(isInUse: (agent: AgentId) => boolean): void {
    const oldestMs = this.#clock.monotonicMs() - listedMs
    for (const [agent, { receivedMs }] of this.#listed)
      if (receivedMs < oldestMs && !isInUse(agent)) this.#listed.delete(agent)
  }
}
