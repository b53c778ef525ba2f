// Finds members of a bounded mesh by id, name, prefix or topic.

import type { AgentId } from '@myelin/identity'
import type { Kademlia } from '../kademlia/kademlia.ts'
import { agentKey, type Key } from '../kademlia/keys.ts'
import { recordLifetimeMs } from '../kademlia/limits.ts'
import type { Requests } from '../kademlia/requests.ts'
import { memberOf } from '../membership/member-table.ts'
import type { Member } from '../membership/ports.ts'
import type { Presence } from '../membership/presence.ts'
import { confirm } from './confirmation.ts'
import { confirmedProviders, listedMs, retryFailedMs, searchPauseMs } from './limits.ts'
import type { BoundedParts } from './ports.ts'
import type { Probes } from './probes.ts'
import { Searches } from './searches.ts'
import type { View } from './view.ts'

export interface FinderParts extends Pick<BoundedParts, 'clock' | 'learn' | 'searched'> {
  readonly view: View
  readonly kademlia: Kademlia
  readonly probes: Probes
  readonly requests: Requests
  readonly slowMs: number
  isJoining(): boolean
  /** Whether this agent knows of no other member that could store records. */
  isOnlyServer(): boolean
}

export class Finder {
  readonly searches: Searches
  readonly #parts: FinderParts

  constructor(parts: FinderParts) {
    this.#parts = parts
    this.searches = new Searches({
      ...parts,
      found: (key) => {
        const found = this.#presences(key)
        parts.view.revision += 1
        // The caller may be dialling an agent that has just failed, at an address that it has left.
        for (const presence of [...found, ...this.#failed(key)]) parts.learn(presence)
        this.examine(key, found)
        parts.searched?.()
      },
      check: (key, done) => this.#check(key, done),
    })
  }

  /** The members with this key, by the last lookup and by what is known here. Some may have gone. */
  providers(key: Key): Member[] {
    const { list } = this.#parts.view
    return this.#presences(key).map((presence) => {
      const { sinceMs = presence.incarnation, roundTripMs } = list.get(presence.agent) ?? {}
      return memberOf({ presence, state: 'alive', sinceMs, roundTripMs })
    })
  }

  /** Of these, the members that this agent has heard lately. */
  confirmed(key: Key): AgentId[] {
    const agents = this.#presences(key).map(({ agent }) => agent)
    return agents.filter((agent) => this.#parts.view.list.isAlive(agent))
  }

  /** The age of the last lookup of a key in ms; infinite if there was none. */
  ageMs(key: Key): number {
    return this.#parts.clock.monotonicMs() - (this.searches.last(key)?.atMs ?? -Infinity)
  }

  /** Whether the last lookup says anything. It does not if no member has answered. */
  isAnswered(key: Key): boolean {
    const last = this.searches.last(key)
    return last !== undefined && (last.isAnswered || this.#parts.isOnlyServer())
  }

  /** Whether the last lookup has seen only a part of the members with this key. */
  isCrowded(key: Key): boolean {
    return this.searches.last(key)?.isCrowded === true
  }

  /**
   * Looks for the members with a key that is about to be used. Returns false, and does not call
   * `done`, if the known ones will do meanwhile.
   */
  prepare(key: Key, done: () => void): boolean {
    const ageMs = this.ageMs(key)
    const validMs = this.confirmed(key).length > 0 ? listedMs : searchPauseMs.empty
    // A call must not overtake those that wait.
    const isAwaited = ageMs > validMs || this.searches.isAwaited(key)
    if (isAwaited) this.searches.search(key, done)
    else if (ageMs > searchPauseMs.found) this.searches.search(key)
    return isAwaited
  }

  /** Looks the key up, and returns the members with it that answer a probe. */
  living(key: Key, done: (members: Member[]) => void): void {
    const { probes, view } = this.#parts
    this.searches.search(key, () => {
      const found = [...this.#presences(key), ...this.#failed(key)]
      let open = found.length + 1
      const probed = () => {
        open -= 1
        if (open > 0) return
        done(this.providers(key).filter(({ agent }) => view.list.isAlive(agent)))
      }
      for (const presence of found) probes.call(presence, { done: probed })
      probed()
    })
  }

  /** The neighbours of an agent, through which a tunnel reaches it, as far as a recent lookup has shown them. */
  attachments(agent: AgentId): readonly AgentId[] {
    const key = agentKey(agent)
    return this.ageMs(key) < listedMs ? (this.searches.last(key)?.attachments ?? []) : []
  }

  /**
   * Looks for the addresses and neighbours of an agent that is being dialled. A server that does not
   * answer the mesh's own request is not looked for, or each failure would cause further ones.
   */
  locate(agent: AgentId, done: () => void): void {
    const key = agentKey(agent)
    const isFound = (this.searches.last(key)?.providers.length ?? 0) > 0
    const pauseMs = isFound ? searchPauseMs.located : searchPauseMs.empty
    if (this.ageMs(key) < pauseMs || this.#parts.requests.isAskingDirectly(agent)) done()
    else this.searches.search(key, done)
  }

  /** Probes the members that claim one name. The record of one that has failed would make it ambiguous. */
  examine(key: Key, claimants: readonly Presence[] = this.#parts.view.store.get(key)): void {
    const { probes, view } = this.#parts
    if (!key.startsWith('n') || claimants.length < 2) return
    for (const presence of claimants) if (!view.list.isAlive(presence.agent)) probes.call(presence)
  }

  /** The caller of an id is dialling it, and that of a name probes the claimants itself. */
  #check(key: Key, done: () => void): void {
    const { view } = this.#parts
    const known = this.#presences(key)
    const confirmed = () => this.confirmed(key).length
    const isPool = key.startsWith('t') || key.startsWith('p')
    const unheard = isPool ? known.filter(({ agent }) => !view.list.isAlive(agent)) : []
    const isEmpty = isPool ? confirmed() === 0 : key.startsWith('n') && known.length === 0
    const members = [...unheard, ...(isEmpty ? this.#failed(key) : [])]
    confirm(members, { ...this.#parts, wanted: confirmedProviders, confirmed }, done)
  }

  /** The providers in the last lookup that count as failed here, but not since this moment. */
  #failed(key: Key): Presence[] {
    const { view } = this.#parts
    const isDue = (one: Presence) => view.list.isDown(one) && !view.list.isDown(one, retryFailedMs)
    return (this.searches.last(key)?.providers ?? []).filter(
      (one) => isDue(one) && view.mayCall(one),
    )
  }

  #presences(key: Key): Presence[] {
    const isRecent = this.ageMs(key) < recordLifetimeMs
    return this.#parts.view.providers(key, isRecent ? this.searches.last(key)?.providers : [])
  }
}
