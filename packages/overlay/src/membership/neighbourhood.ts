// The members with which this one stays in contact: its neighbours on the rings as far as they are
// reachable, and connected members that cannot be called, because they have no one else.

import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { isLiving } from '../member-state.ts'
import { wardsMax } from './limits.ts'
import type { Entry, MemberTable } from './member-table.ts'
import type { Presence } from './presence.ts'

export interface NeighbourhoodParts {
  readonly clock: Clock
  readonly table: MemberTable
  mayCall(presence: Presence): boolean
}

export class Neighbourhood {
  /** Agents with an open session. */
  readonly connected = new Set<AgentId>()
  readonly #parts: NeighbourhoodParts

  constructor(parts: NeighbourhoodParts) {
    this.#parts = parts
  }

  canCall(entry: Entry): boolean {
    const { presence } = entry
    return isLiving(entry) && presence.addresses.length > 0 && this.#parts.mayCall(presence)
  }

  all(): readonly Entry[] {
    const { clock, table } = this.#parts
    const found = new Set<Entry>()
    for (const entry of table.neighbours(clock.monotonicMs())) {
      const isConnected = isLiving(entry) && this.connected.has(entry.presence.agent)
      if (isConnected || this.canCall(entry)) found.add(entry)
    }
    for (const ward of this.#wards()) found.add(ward)
    return [...found]
  }

  *#wards(): Generator<Entry> {
    let wards = 0
    for (const agent of this.connected) {
      const entry = this.#parts.table.get(agent)
      if (entry === undefined || entry.presence.addresses.length > 0 || !isLiving(entry)) continue
      yield entry
      wards += 1
      if (wards >= wardsMax) return
    }
  }
}
