// Checkpoints: all members hash their state after the same batches, and what came before can be forgotten once a
// quorum has the same hash (Castro and Liskov 1999, section 4.3).

import type { NodeId } from '../raft/membership.ts'
import { type Epoch, firstViewOf } from './epochs.ts'
import { checkpointVotesMax } from './limits.ts'
import type { Certificate, PbftFault, PbftRecord, Vote } from './messages.ts'
import type { Output } from './output.ts'
import { honestOf, quorumOf } from './quorum.ts'
import type { PbftSigner } from './signer.ts'

export interface CheckpointsParts {
  readonly members: readonly NodeId[]
  readonly epoch: Epoch
  /** Vouches for the state with which the epoch began. Undefined for the founders. */
  readonly founding: Certificate | undefined
  readonly signer: PbftSigner
  readonly out: Output
  /** A member has signed two different states. */
  accuse(first: Vote, second: Vote): void
}

export interface SavedState {
  readonly vote: Vote
  readonly state: Uint8Array
}

export class Checkpoints {
  /** The latest checkpoint that a quorum has. Undefined before the first. */
  stable: Certificate | undefined
  readonly #parts: CheckpointsParts
  /** The own states that others may need, by sequence number. */
  readonly #states = new Map<number, SavedState>()
  readonly #votes = new Map<NodeId, readonly Vote[]>()

  constructor(parts: CheckpointsParts) {
    this.#parts = parts
  }

  get low(): number {
    return this.stable?.sequence ?? this.#parts.epoch.start
  }

  stateAt(sequence: number): Uint8Array | undefined {
    return this.#states.get(sequence)?.state
  }

  /** Whether the own state is another one than that of a quorum. */
  get isDiverged(): boolean {
    const own = this.#states.get(this.low)
    return own !== undefined && own.vote.digest !== this.#latestStable?.digest
  }

  /** The latest of the own states. */
  get saved(): SavedState | undefined {
    return [...this.#states.values()].at(-1)
  }

  /** Its sequence number, or 0. */
  get savedSequence(): number {
    return this.saved?.vote.sequence ?? 0
  }

  /** Saves the own state, and tells its hash when it is on disk. */
  record(sequence: number, state: Uint8Array): void {
    const { signer, out } = this.#parts
    const digest = signer.hash(state)
    const vote = signer.vote({ kind: 'checkpoint', view: this.#view, sequence, digest })
    this.#states.set(sequence, { vote, state })
    this.#forget()
    out.save({ kind: 'state', vote, state })
    out.promiseAll({ kind: 'checkpoint', vote })
  }

  take(from: NodeId, vote: Vote): PbftFault | undefined {
    const { signer } = this.#parts
    if (vote.node !== from || vote.kind !== 'checkpoint' || vote.view !== this.#view)
      return 'pbft_signature_invalid'
    if (vote.sequence <= this.low) return undefined
    const known = this.#votes.get(from) ?? []
    const same = known.find(({ sequence }) => sequence === vote.sequence)
    if (same?.digest === vote.digest) return undefined
    if (!signer.isVote(vote)) return 'pbft_signature_invalid'
    if (same !== undefined) {
      this.#parts.accuse(same, vote)
      return 'pbft_conflict'
    }
    const latest = [...known, vote].sort((a, b) => b.sequence - a.sequence)
    this.#votes.set(from, latest.slice(0, checkpointVotesMax))
    return undefined
  }

  /** The latest checkpoint that a quorum has, if it is later than the stable one. */
  get settled(): Certificate | undefined {
    return this.#latest(quorumOf(this.#parts.members.length))
  }

  /** The latest checkpoint that an honest member has: its state is right, though it may not be stable. */
  get vouched(): Certificate | undefined {
    return this.#latest(honestOf(this.#parts.members.length)) ?? this.#latestStable
  }

  settle(certificate: Certificate): void {
    this.stable = certificate
    this.#parts.out.save({ kind: 'stable', certificate })
    this.#forget()
  }

  /** Repeats what this member has said, for one that does not know it yet. */
  repeat(to: NodeId, stable: number): void {
    const { out } = this.#parts
    if (this.stable !== undefined && stable < this.low)
      out.send(to, { kind: 'stable', certificate: this.stable })
    for (const { vote } of this.#states.values())
      if (vote.sequence > stable) out.promise(to, { kind: 'checkpoint', vote })
  }

  /** Drops the own states, which were wrong. */
  discard(): void {
    this.#states.clear()
  }

  *records(): Generator<PbftRecord> {
    for (const { vote, state } of this.#states.values()) yield { kind: 'state', vote, state }
    if (this.stable !== undefined) yield { kind: 'stable', certificate: this.stable }
  }

  restore(record: Extract<PbftRecord, { readonly kind: 'state' | 'stable' }>): void {
    if (record.kind === 'stable') {
      this.stable = record.certificate
      this.#forget()
      return
    }
    const { vote, state } = record
    this.#states.set(vote.sequence, { vote, state })
    this.#votes.set(vote.node, [vote, ...(this.#votes.get(vote.node) ?? [])])
  }

  get #latestStable(): Certificate | undefined {
    return this.stable ?? this.#parts.founding
  }

  /** The same for all checkpoints of the epoch. */
  get #view(): number {
    return firstViewOf(this.#parts.epoch)
  }

  #forget(): void {
    // A member that lags keeps its last state, which may be the only one that survives.
    const oldest = Math.min(this.low, this.savedSequence)
    for (const sequence of this.#states.keys()) if (sequence < oldest) this.#states.delete(sequence)
    for (const [node, votes] of this.#votes)
      this.#votes.set(
        node,
        votes.filter(({ sequence }) => sequence > this.low),
      )
  }

  #latest(count: number): Certificate | undefined {
    const votes = [...this.#votes.values()].flat().sort((a, b) => b.sequence - a.sequence)
    for (const { sequence, digest } of votes) {
      const certificate = this.#certificate(sequence, digest)
      if (certificate !== undefined && certificate.signatures.length >= count) return certificate
    }
    return undefined
  }

  #certificate(sequence: number, digest: string): Certificate | undefined {
    const votes = [...this.#votes.values()]
      .flat()
      .filter((vote) => vote.sequence === sequence && vote.digest === digest)
    if (votes.length === 0) return undefined
    const signatures = votes.map(({ node, signature }) => ({ node, signature }))
    return { kind: 'checkpoint', view: this.#view, sequence, digest, signatures }
  }
}
