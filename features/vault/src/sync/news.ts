// Tells connected members at once what is new in this copy: batches, keys, and the end of their rights.

import type { AgentId } from '@myelin/identity'
import type { StoredBatch, VaultStore } from '../ports.ts'
import type { Taken } from '../replica/replica.ts'
import type { VaultNetwork } from './network.ts'
import { forkDepthFirst, type Packing, type PackingParts } from './packing.ts'
import { fitting, type Parcel } from './parcel.ts'
import type { Upload } from './upload.ts'

export interface NewsParts extends PackingParts {
  readonly store: VaultStore
  readonly network: VaultNetwork
  readonly packing: Packing
  hasMet(agent: AgentId): boolean
  uploadTo(member: AgentId): Pick<Upload, 'tell' | 'missed'>
  /** Runs what no caller waits for. */
  attempt(work: () => void): void
}

interface KnownPeer extends Pick<Parcel, 'heads' | 'epoch'> {
  /** How much its clock is ahead of this agent's. */
  readonly aheadMs: number
}

/** A member that lacks more batches gets the news in a comparison. */
const placesMax = 10_000

export class News {
  readonly #parts: NewsParts
  /** What others were last known to have. */
  readonly #known = new Map<AgentId, KnownPeer>()
  readonly #batches: StoredBatch[] = []

  constructor(parts: NewsParts) {
    this.#parts = parts
  }

  note(peer: AgentId, { heads, epoch, wallMs }: Parcel): void {
    this.#known.set(peer, { heads, epoch, aheadMs: wallMs - this.#parts.clock.wallMs() })
  }

  forget(peer: AgentId): void {
    this.#known.delete(peer)
  }

  /** What the clock of a peer shows, if that is known. */
  timeAt(peer: AgentId): number | undefined {
    const known = this.#known.get(peer)
    return known && this.#parts.clock.wallMs() + known.aheadMs
  }

  /** Tells of a new batch, together with others of this turn. */
  spread({ place, permits }: Taken): void {
    const { store, packing, attempt } = this.#parts
    const batch = store.batch(place) as StoredBatch
    if (this.#batches.length === 0) queueMicrotask(() => attempt(() => this.#tellAll()))
    this.#batches.push(batch)
    for (const { agent } of permits) if (!packing.mayHave(agent)) this.#dismiss(agent, batch)
  }

  spreadKeys(): void {
    const { vault, network, packing } = this.#parts
    for (const member of this.#listeners()) {
      const keys = packing.keysFor(member, 0)
      if (keys.length === 0 || (member === vault.founder && !vault.hasCoOwners)) continue
      network.tell(member, packing.encode({ heads: vault.replica.logs.heads(), keys }))
    }
  }

  /** Tells of batches again that have got their values. */
  spreadValues(places: readonly number[]): void {
    const { vault, store, network, packing } = this.#parts
    const batches = places.flatMap((place) => store.batch(place) ?? [])
    const parcel = packing.encode({ heads: vault.replica.logs.heads(), batches })
    for (const member of this.#listeners()) network.tell(member, parcel)
  }

  /** Tells an agent that its permission has ended, because it gets nothing else any more. */
  #dismiss(agent: AgentId, permit: StoredBatch): void {
    const { network, self, vault, packing, hasMet } = this.#parts
    if (agent === self) return
    const parcel = packing.encode({ epoch: 0, batches: [permit] })
    if (network.isConnected(agent)) network.tell(agent, parcel)
    // The founder can name any agents, and others would have to keep mail for all of them.
    else if (vault.may(self, 'own') || hasMet(agent)) network.post(agent, parcel).catch(() => {})
    this.#known.delete(agent)
  }

  #tellAll(): void {
    const left = this.#batches.splice(0)
    while (left.length > 0) this.#tell(left.splice(0, fitting(left).length))
  }

  #tell(batches: readonly StoredBatch[]): void {
    const { vault, network, packing, uploadTo } = this.#parts
    const heads = vault.replica.logs.heads()
    const news = {
      forkDepth: forkDepthFirst,
      gapsNumber: vault.replica.gaps.number,
      heads,
      batches,
    }
    let keyless: Uint8Array | undefined
    for (const member of packing.members()) {
      const isListening = this.#listens(member)
      if (!isListening) uploadTo(member).missed()
      if (!isListening || this.#has(member, batches)) continue
      // A reader never has a batch before its key.
      const keys = packing.keysFor(member, this.#known.get(member)?.epoch ?? 1)
      uploadTo(member).tell(batches, () => {
        if (keys.length > 0) return network.tell(member, packing.encode({ ...news, keys }))
        keyless ??= packing.encode(news)
        network.tell(member, keyless)
      })
    }
  }

  /** Whether a member was the one that sent these batches, or has them from others. */
  #has(member: AgentId, batches: readonly StoredBatch[]): boolean {
    const { heads } = this.#known.get(member) ?? {}
    if (heads === undefined) return false
    const afterPlace = (batches[0] as StoredBatch).place - 1
    const options = { limit: placesMax, afterPlace, bytesMax: 0, forkDepth: 0 }
    const wallMs = this.timeAt(member)
    return this.#parts.vault.replica.lackedBy(heads, { ...options, wallMs }).length === 0
  }

  #listeners(): readonly AgentId[] {
    return this.#parts.packing.members().filter((member) => this.#listens(member))
  }

  #listens(member: AgentId): boolean {
    const { packing, network } = this.#parts
    return network.isConnected(member) && !packing.withholdsFrom(member)
  }
}
