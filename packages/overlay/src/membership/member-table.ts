// The members as this agent knows them. Pure. The code that changes a state also decides the time.

import type { Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { isLiving, type MemberState } from '../member-state.ts'
import type { Accusation } from './accusation.ts'
import { neighboursKeptMs } from './limits.ts'
import type { Member } from './ports.ts'
import type { Presence } from './presence.ts'
import { neighboursOf } from './rings.ts'
import { Summary } from './summary.ts'

export interface Entry {
  presence: Presence
  readonly publicKey: Uint8Array
  state: MemberState
  sinceMs: number
  roundTripMs: number | undefined
  /** The accusations against it by accuser, and when it counts as failed because of them. */
  accusations: Map<AgentId, Accusation> | undefined
  verdict: Timer | undefined
  suspectedMs: number
}

export class MemberTable {
  readonly summary = new Summary()
  readonly #self: Uint8Array
  readonly #entries = new Map<AgentId, Entry>()
  #living = 0
  #neighbours: readonly Entry[] = []
  #isChanged = false
  #chosenMs = Number.NEGATIVE_INFINITY

  constructor(self: Uint8Array) {
    this.#self = self
  }

  get size(): number {
    return this.#entries.size
  }

  /** The number of living members as far as known, including suspects and without this agent. */
  get living(): number {
    return this.#living
  }

  get(agent: AgentId): Entry | undefined {
    return this.#entries.get(agent)
  }

  entries(): IterableIterator<Entry> {
    return this.#entries.values()
  }

  /**
   * Returns the neighbours on the rings. They stay the same until members beside this agent change.
   * If many members join at once, they are only updated from time to time, because each may need a
   * session.
   */
  neighbours(nowMs: number): readonly Entry[] {
    const isDue = nowMs - this.#chosenMs >= neighboursKeptMs || this.#neighbours.length < 2
    if (this.#isChanged && isDue) {
      this.#neighbours = neighboursOf(this.#self, [...this.#entries.values()].filter(isLiving))
      this.#isChanged = false
      this.#chosenMs = nowMs
    }
    return this.#neighbours
  }

  add(presence: Presence, state: MemberState, sinceMs: number): Entry {
    const { publicKey } = presence
    const entry: Entry = {
      presence,
      publicKey,
      state,
      sinceMs,
      roundTripMs: undefined,
      accusations: undefined,
      verdict: undefined,
      suspectedMs: 0,
    }
    this.#entries.set(presence.agent, entry)
    this.#count(entry, 1)
    return entry
  }

  change(entry: Entry, state: MemberState, sinceMs: number, presence = entry.presence): void {
    const wasLiving = isLiving(entry)
    this.summary.toggle(entry.presence, entry.state === 'failed')
    if (state !== entry.state) entry.sinceMs = sinceMs
    entry.state = state
    entry.presence = presence
    this.summary.toggle(presence, state === 'failed')
    if (wasLiving === isLiving(entry)) return
    this.#living += wasLiving ? -1 : 1
    this.#isChanged = true
  }

  remove(entry: Entry): void {
    entry.verdict?.cancel()
    if (this.#entries.delete(entry.presence.agent)) this.#count(entry, -1)
  }

  #count(entry: Entry, by: number): void {
    this.summary.toggle(entry.presence, entry.state === 'failed')
    if (!isLiving(entry)) return
    this.#living += by
    this.#isChanged = true
  }
}

export function memberOf(
  entry: Pick<Entry, 'presence' | 'state' | 'sinceMs' | 'roundTripMs'>,
): Member {
  const { presence, state, sinceMs, roundTripMs } = entry
  const { agent, name, addresses, topics, position, recordSequence, incarnation } = presence
  const said = { agent, name, addresses, topics, position, recordSequence, incarnation }
  return { ...said, state, sinceMs, roundTripMs }
}
