// Finds members of a bounded mesh by id, name, prefix or topic.

import type { AgentId } from '@myelin/identity'
import type { Kademlia } from '../kademlia/kademlia.ts'
import { agentKey, type Key } from '../kademlia/keys.ts'
import { recordLifetimeMs } from '../kademlia/limits.ts'
import type { Requests } from '../kademlia/requests.ts'
import { memberOf } from '../membership/member-table.ts'
import type { Member } from '../membership/ports.ts'
import type { Presence } from '../membership/presence.ts'
import { listedMs, searchPauseMs } from './limits.ts'
import type { BoundedParts } from './ports.ts'
import type { Probes } from './probes.ts'
import { Searches } from './searches.ts'
import type { View } from './view.ts'

export interface FinderParts extends Pick<BoundedParts, 'clock' | 'learn' | 'searched'> {
  readonly view: View
  readonly kademlia: Kademlia
  readonly probes: Probes
  readonly requests: Requests
  isJoining(): boolean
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
        for (const presence of found) parts.learn(presence)
        this.examine(key, found)
        parts.searched?.()
      },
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

  /** The age of the last lookup of a key in ms; infinite if there was none. */
  ageMs(key: Key): number {
    return this.#parts.clock.monotonicMs() - (this.searches.last(key)?.atMs ?? -Infinity)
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
    const isKnown = this.#presences(key).length > 0
    const isAwaited = ageMs > (isKnown ? listedMs : searchPauseMs.empty)
    if (isAwaited) this.searches.search(key, done)
    else if (ageMs > searchPauseMs.found && !this.searches.isRunning(key))
      this.searches.search(key, () => {})
    return isAwaited
  }

  /** Looks the key up, and returns the members with it that answer a probe. */
  living(key: Key, done: (members: Member[]) => void): void {
    const { probes, view } = this.#parts
    this.searches.search(key, () => {
      const found = this.#presences(key)
      let open = found.length + 1
      const probed = () => {
        open -= 1
        if (open > 0) return
        const isAlive = ({ agent }: Member) => view.list.get(agent)?.state === 'alive'
        done(this.providers(key).filter(isAlive))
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
    for (const presence of claimants)
      if (view.list.get(presence.agent)?.state !== 'alive') probes.call(presence)
  }

  #presences(key: Key): Presence[] {
    const isRecent = this.ageMs(key) < recordLifetimeMs
    return this.#parts.view.providers(key, isRecent ? this.searches.last(key)?.providers : [])
  }
}
