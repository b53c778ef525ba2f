// Asks neighbours whether a suspect has refuted its accusation. News is repeated only a few times, so
// a member can miss a refutation, and would then declare a living member failed.

import type { Clock, Random, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { someOf } from '../choice.ts'
import type { Accusation } from './accusation.ts'
import { rechecksInMessageMax } from './limits.ts'
import type { Entry, MemberTable } from './member-table.ts'
import type { MembershipOptions } from './ports.ts'

export interface RecheckParts {
  readonly clock: Clock
  readonly random: Random
  readonly options: Required<MembershipOptions>
  readonly table: MemberTable
  neighbours(): readonly Entry[]
  ping(to: AgentId, accusations: readonly Accusation[]): void
}

export class Rechecks {
  readonly #parts: RecheckParts
  /** In the order of their next turn. */
  readonly #suspects = new Set<AgentId>()
  #timer: Timer | undefined

  constructor(parts: RecheckParts) {
    this.#parts = parts
  }

  /** One neighbour is asked in each probe period, for as long as there are suspects. */
  add(suspect: AgentId): void {
    const { clock, options } = this.#parts
    this.#suspects.add(suspect)
    this.#timer ??= clock.setTimer(options.probeMs, () => this.#ask())
  }

  close(): void {
    this.#timer?.cancel()
  }

  #ask(): void {
    const { random, table, neighbours, ping } = this.#parts
    this.#timer = undefined
    const open: Accusation[] = []
    for (const agent of this.#suspects) {
      const entry = table.get(agent)
      const [accusation] = entry?.accusations?.values() ?? []
      if (entry?.state === 'suspect' && accusation !== undefined) open.push(accusation)
      this.#suspects.delete(agent)
      if (open.length === rechecksInMessageMax) break
    }
    if (open.length === 0) return
    for (const { accused } of open) this.add(accused)
    // A suspect may be asked too, because it may not have heard its accusation.
    for (const { presence } of someOf(neighbours(), 1, random)) ping(presence.agent, open)
  }
}
