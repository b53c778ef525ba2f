// Processes claims and decides what they change. Only the author's own claims change its state: a
// presence speaks for its agent, and an accusation only starts a suspicion.

import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { isLiving } from '../member-state.ts'
import type { Accusation } from './accusation.ts'
import { type Claim, isAccusation } from './claims.ts'
import type { Ledger } from './conduct.ts'
import { clockSkewMs, presenceLifetimeMs } from './limits.ts'
import { type Entry, type MemberTable, memberOf } from './member-table.ts'
import type { MembershipEvent, MembershipEventKind, MembershipOptions } from './ports.ts'
import type { Presence } from './presence.ts'
import { Suspicions } from './suspicions.ts'

export interface RegisterParts {
  readonly clock: Clock
  readonly options: Required<MembershipOptions>
  readonly table: MemberTable
  readonly ledger: Ledger
  admits(presence: Presence): boolean
  progress(agent: AgentId): number
  tell(event: MembershipEvent): void
  /** Called for claims that others should hear. */
  spread(claim: Claim): void
  /** Called when an unknown member accuses it, so that this agent checks for itself. */
  doubt(entry: Entry): void
  /** Called when a failed member is back. */
  returned(agent: AgentId): void
}

export class Register {
  readonly #parts: RegisterParts
  readonly #suspicions: Suspicions

  constructor(parts: RegisterParts) {
    const { clock, options, table } = parts
    this.#parts = parts
    this.#suspicions = new Suspicions({
      clock,
      options,
      table,
      progress: parts.progress,
      suspected: (entry) => this.#tell('suspected', entry),
      failed: (entry) => {
        table.change(entry, 'failed', clock.wallMs())
        this.#tell('failed', entry)
      },
    })
  }

  /** Processes the presence of a member. */
  present(presence: Presence): void {
    const { clock, table, spread, returned } = this.#parts
    const nowMs = clock.wallMs()
    const entry = table.get(presence.agent)
    if (!this.#isTimely(presence, nowMs)) return
    if (entry === undefined) {
      this.#enter(presence, nowMs)
      return
    }
    if (presence.incarnation <= entry.presence.incarnation) return
    const { state } = entry
    this.#suspicions.clear(entry)
    table.change(entry, presence.isLeaving ? 'left' : 'alive', nowMs, presence)
    spread(presence)
    if (presence.isLeaving) {
      if (state !== 'left') this.#tell('left', entry)
    } else this.#tell(state === 'failed' || state === 'left' ? 'joined' : 'updated', entry)
    if (state === 'failed' && !presence.isLeaving) returned(presence.agent)
  }

  /** Processes an accusation by another member. */
  accuse(accusation: Accusation): void {
    const { clock, table, ledger, doubt } = this.#parts
    const entry = table.get(accusation.accused)
    if (entry?.presence.incarnation !== accusation.incarnation || !isLiving(entry)) return
    if (entry.accusations?.has(accusation.accuser)) return
    if (table.get(accusation.accuser) === undefined) doubt(entry)
    else if (ledger.allows(accusation.accuser, 'accusation', clock.monotonicMs()))
      this.charge(entry, accusation)
  }

  /** Does the same without checking the accuser. */
  charge(entry: Entry, accusation: Accusation): void {
    if (this.#suspicions.add(entry, accusation)) this.#parts.spread(accusation)
  }

  /** Whether a claim is still current. Others need not hear it otherwise. */
  isCurrent(claim: Claim): boolean {
    const { table } = this.#parts
    if (!isAccusation(claim)) {
      const entry = table.get(claim.agent)
      return entry === undefined || entry.presence === claim
    }
    const accused = table.get(claim.accused)
    return accused?.presence.incarnation === claim.incarnation
  }

  /** Forgets members whose presence has expired. So none can come back through a replay. */
  expire(): void {
    const { clock, table } = this.#parts
    const oldestMs = clock.wallMs() - presenceLifetimeMs
    for (const entry of table.entries())
      if (!isLiving(entry) && entry.presence.incarnation < oldestMs) this.remove(entry)
  }

  remove(entry: Entry): void {
    this.#suspicions.clear(entry)
    this.#parts.table.remove(entry)
  }

  #enter(presence: Presence, nowMs: number): void {
    const { table, options, admits, spread } = this.#parts
    if (!admits(presence)) return
    if (table.size >= options.membersMax && !this.#makeRoom()) return
    const entry = table.add(presence, presence.isLeaving ? 'left' : 'alive', nowMs)
    spread(presence)
    if (!presence.isLeaving) this.#tell('joined', entry)
  }

  /** A member that has gone makes room for a new one. */
  #makeRoom(): boolean {
    for (const entry of this.#parts.table.entries()) {
      if (isLiving(entry)) continue
      this.remove(entry)
      return true
    }
    return false
  }

  #isTimely({ incarnation }: Presence, nowMs: number): boolean {
    return incarnation <= nowMs + clockSkewMs && incarnation > nowMs - presenceLifetimeMs
  }

  #tell(kind: MembershipEventKind, entry: Entry): void {
    this.#parts.tell({ kind, member: memberOf(entry) })
  }
}
