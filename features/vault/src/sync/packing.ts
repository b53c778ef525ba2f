// What this copy may give another one, and the parcels that carry it.

import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { SeenBatch } from '../batches/batch.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import { parcelBytesMax } from '../limits.ts'
import type { StoredBatch } from '../ports.ts'
import type { LackedOptions } from '../replica/comparison.ts'
import type { Vault } from '../vault.ts'
import { encodeParcel, type Parcel } from './parcel.ts'

export interface PackingParts {
  readonly vault: Vault
  readonly vaultId: Uint8Array
  readonly keys: DataKeys
  readonly self: AgentId
  readonly clock: Clock
  readonly progress?: {
    /** Whether the copy was restored, and has not caught up since. */
    readonly isHeld?: boolean
    /** Whether a member gets no batches and keys for now. */
    withholdsFrom(member: AgentId): boolean
    /** Called when this copy has all that a member has, or had when it wrote a mail. */
    caughtUp(member: AgentId, writtenMs?: number): void
  }
}

/** What a member has said of its copy. */
export type PeerCopy = Pick<Parcel, 'heads' | 'epoch' | 'gapsNumber' | 'wallMs'>

interface ParcelTerms extends Pick<Parcel, 'forkDepth' | 'step' | 'follows'> {
  readonly wallMs?: number | undefined
  /** In place of the first that the peer lacks. */
  readonly batches?: readonly StoredBatch[]
  readonly isInOrder?: boolean
}

export const forkDepthFirst = 64
export const forkDepthMax: number = 2 ** 20
export const batchesMax = 10_000

export class Packing {
  readonly #parts: PackingParts

  constructor(parts: PackingParts) {
    this.#parts = parts
  }

  /** Members other than this agent that may have a copy. */
  members(): readonly AgentId[] {
    const { vault, self } = this.#parts
    const all = new Set([vault.founder, vault.inviter, ...vault.members().keys()])
    return [...all].filter((agent) => agent !== self && this.mayHave(agent))
  }

  mayHave(agent: AgentId): boolean {
    const { vault } = this.#parts
    if (vault.may(agent, 'read') || vault.may(agent, 'carry')) return true
    return agent === vault.inviter && vault.isAwaitingContent
  }

  withholdsFrom(member: AgentId): boolean {
    return this.#parts.progress?.withholdsFrom(member) === true
  }

  /** What is not given stays empty. */
  encode(parcel: Partial<Parameters<typeof encodeParcel>[0]>): Uint8Array {
    const { vault, vaultId, clock } = this.#parts
    const wallMs = Math.max(0, Math.floor(clock.wallMs()))
    const gaps = { gapsNumber: 0, gaps: undefined, isInOrder: false }
    const nothing = { forkDepth: 0, ...gaps, heads: [], keys: [], batches: [] }
    return encodeParcel({
      vault: vaultId,
      wallMs,
      epoch: vault.replica.neededKey.completeEpoch,
      format: 2,
      ...nothing,
      ...parcel,
    })
  }

  /**
   * What a peer lacks, if it may have it. Without `told`, only where this copy's logs end at `wallMs`,
   * the time of the peer.
   */
  parcelFor(
    peer: AgentId,
    told: PeerCopy | undefined,
    { forkDepth, wallMs, step, follows, isInOrder = true, batches: chosen }: ParcelTerms,
  ): Uint8Array {
    const { replica } = this.#parts.vault
    const mayHave = this.mayHave(peer)
    const heads = mayHave ? replica.headsAt(told?.wallMs ?? wallMs) : []
    const theirs = this.withholdsFrom(peer) ? undefined : told
    const batches = mayHave && theirs ? (chosen ?? this.lackedBy(theirs, forkDepth)) : []
    const keys = theirs ? this.keysFor(peer, theirs.epoch) : []
    const gapsNumber = replica.gaps.number
    const gaps = mayHave && theirs ? replica.gaps.listFor(theirs.gapsNumber) : undefined
    return this.encode({
      step,
      follows,
      isInOrder,
      forkDepth,
      gapsNumber,
      gaps,
      heads,
      keys,
      batches,
    })
  }

  /** Whether a peer lacks keys, or the newest list of what is gone. */
  hasExtrasFor(peer: AgentId, { epoch, gapsNumber }: PeerCopy): boolean {
    const mayGive = this.mayHave(peer) && !this.withholdsFrom(peer)
    const lacksList = mayGive && gapsNumber < this.#parts.vault.replica.gaps.number
    return lacksList || this.keysFor(peer, epoch).length > 0
  }

  /** A key may be here before the revocation that it follows, which is the permit that names it. */
  keysFor(peer: AgentId, after: number): Parcel['keys'] {
    const { vault, keys, self } = this.#parts
    if (after >= keys.epoch || !vault.may(peer, 'read') || this.withholdsFrom(peer)) return []
    const later = keys.entries().filter(([epoch]) => epoch > after)
    return self === vault.founder && !vault.hasCoOwners
      ? later
      : later.filter((key) => vault.isNamedKey(...key))
  }

  /** The first batches that a copy lacks, about as many as fill a parcel. */
  lackedBy(
    { heads, wallMs }: { readonly heads: readonly SeenBatch[]; readonly wallMs: number },
    forkDepth: number,
    bounds: Pick<LackedOptions, 'bytesMax' | 'except'> = {},
  ): readonly StoredBatch[] {
    const options = { limit: batchesMax, bytesMax: parcelBytesMax, forkDepth, wallMs, ...bounds }
    return this.#parts.vault.replica.lackedBy(heads, options)
  }
}

/** A request for a repair, and the news of a revocation, do not say where the logs of their sender end. */
export function namesEnds({ isInOrder, forkDepth }: Parcel): boolean {
  return isInOrder || forkDepth > 0
}
