// Gets what supports a member that this agent has not met: its peer record, which contains its mesh
// pass, and its certificate. Both are signed, so any member may pass them on.

import { askForCertificate, serveCertificates } from '@myelin/admission'
import { type Clock, RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Membership } from '@myelin/overlay'
import type { Credentials } from '@myelin/session'
import type { MeshHost } from './mesh-host.ts'
import type { MeshRecords } from './mesh-records.ts'
import type { PaperSources } from './paper-sources.ts'

/** If no member had anything about an agent, it is not asked for again within this time, in ms. */
const pauseMs = 30_000
/** The least time between two rounds of questions to all members, in ms. */
const roundMs = 300_000
const rememberedMax = 4096

export interface MeshPapersParts {
  readonly agent: MeshHost
  readonly clock: Clock
  readonly membership: Pick<Membership, 'members'>
  readonly sources: PaperSources
  readonly records: MeshRecords
}

interface Search {
  readonly atMs: number
  readonly isForwarded: boolean
  readonly found: Promise<boolean>
}

export class MeshPapers implements Disposable {
  readonly #parts: MeshPapersParts
  readonly #handling: Disposable
  readonly #searches = new RecentMap<AgentId, Search>(rememberedMax)
  #nextRoundMs = Number.NEGATIVE_INFINITY

  constructor(parts: MeshPapersParts) {
    this.#parts = parts
    this.#handling = serveCertificates(parts.agent, 'mesh-certificate', (id) => this.fetching(id))
  }

  /** The search for the papers of an author whose message this agent has forwarded. */
  fetching(id: AgentId): Promise<unknown> | undefined {
    const search = this.#searches.peek(id)
    return this.#parts.sources.isBounded && search?.isForwarded ? search.found : undefined
  }

  /** Returns whether there is something new that supports an agent. Searches run one at a time, and not too often. */
  fetch(id: AgentId, forwarder?: AgentId): Promise<boolean> {
    const atMs = this.#parts.clock.monotonicMs()
    const before = this.#searches.peek(id)
    if (before !== undefined && atMs < before.atMs + pauseMs) return before.found
    this.#searches.delete(id)
    const search = {
      atMs,
      isForwarded: forwarder !== undefined,
      found: this.#search(id, forwarder),
    }
    return this.#searches.take(id, () => search).found
  }

  /** Asks about every member, also about the known ones, so that no question shows which is wanted. */
  async fetchAll(): Promise<void> {
    const { agent, clock, membership } = this.#parts
    const { judge } = agent.security.access
    if (clock.monotonicMs() < this.#nextRoundMs) return
    this.#nextRoundMs = clock.monotonicMs() + roundMs
    for (const { agent: id, state } of membership.members()) {
      const credentials = state === 'alive' ? await this.#certificateOf(id) : undefined
      if (credentials !== undefined && !judge.of(id).isAdmitted)
        judge.learnCredentials(id, credentials)
    }
  }

  [Symbol.dispose](): void {
    this.#handling[Symbol.dispose]()
  }

  async #search(id: AgentId, forwarder: AgentId | undefined): Promise<boolean> {
    const { agent, records } = this.#parts
    const { judge } = agent.security.access
    await records.get(id, forwarder)
    judge.forget(id)
    if (judge.of(id).isAdmitted) return true
    const credentials = await this.#certificateOf(id, forwarder)
    if (credentials !== undefined && judge.learnCredentials(id, credentials)) return true
    // The session for that question may have proved its post-quantum key.
    return judge.of(id).isAdmitted
  }

  async #certificateOf(id: AgentId, forwarder?: AgentId): Promise<Credentials | undefined> {
    const { agent } = this.#parts
    for (const peer of this.#parts.sources.of(id, forwarder)) {
      const found = await askForCertificate(agent.fabric, 'mesh-certificate', { peer, about: id })
      if (found !== undefined) return found
    }
    return undefined
  }
}
