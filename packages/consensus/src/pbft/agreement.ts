// The normal case: the primary proposes a batch for each sequence number, and a quorum prepares it and commits
// to it (Castro and Liskov 1999, section 4.2). The proposal of a primary is its vote to prepare, too.

import type { NodeId } from '../raft/membership.ts'
import { type Epoch, firstViewOf } from './epochs.ts'
import type {
  Batch,
  Certificate,
  Digest,
  Evidence,
  PbftFault,
  PbftMessageOf,
  PbftRecord,
  Request,
  Vote,
} from './messages.ts'
import type { PbftOptions } from './options.ts'
import type { Output } from './output.ts'
import type { ViewPlan } from './plan.ts'
import { honestOf, quorumOf } from './quorum.ts'
import { isConflict, type PbftSigner } from './signer.ts'
import { type Place, Slot } from './slot.ts'

export interface AgreementParts {
  readonly id: NodeId
  readonly members: readonly NodeId[]
  readonly epoch: Epoch
  readonly options: PbftOptions
  readonly signer: PbftSigner
  readonly out: Output
  /** Why a request must not be in a batch. */
  refuse(request: Request): PbftFault | undefined
  accuse(evidence: Evidence): void
}

export class Agreement {
  view: number
  /** Whether the view has begun. No member votes in a view before that. */
  isActive = true
  /** The sequence number of the stable checkpoint, or with which the epoch began. */
  low: number
  readonly #parts: AgreementParts
  readonly #slots = new Map<number, Slot>()
  readonly #quorums: { readonly quorum: number; readonly honest: number }
  readonly #empty: Digest
  #next: number
  /** Up to here the view only repeats what earlier views have proposed. */
  #renewed = 0

  constructor(parts: AgreementParts) {
    this.#parts = parts
    this.view = firstViewOf(parts.epoch)
    this.low = parts.epoch.start
    this.#next = this.low + 1
    const { length } = parts.members
    this.#quorums = { quorum: quorumOf(length), honest: honestOf(length) }
    this.#empty = parts.signer.digestOf([])
  }

  get isPrimary(): boolean {
    return this.isActive && this.#parts.signer.primaryOf(this.view) === this.#parts.id
  }

  /** The first sequence number after the window. */
  get #end(): number {
    return this.low + this.#parts.options.window + 1
  }

  /** The batch that takes effect at a sequence number, once it is known and there. */
  decided(sequence: number): Batch | undefined {
    const slot = this.#slots.get(sequence)
    return slot?.decided === undefined ? undefined : slot.batches.get(slot.decided)
  }

  /** The batch that may have taken effect elsewhere, as far as this member knows. */
  latest(sequence: number): Batch | undefined {
    const slot = this.#slots.get(sequence)
    const digest = slot?.decided ?? slot?.prepared?.digest
    return digest === undefined ? undefined : slot?.batches.get(digest)
  }

  isDisputed(sequence: number): boolean {
    return this.#slots.get(sequence)?.isDisputed === true
  }

  /** Saves that a batch has taken effect, so that it does so again after a restart without a quorum. */
  executed(sequence: number): void {
    const { decided: digest, wasDecided } = this.#slotAt(sequence)
    if (digest !== undefined && !wasDecided)
      this.#parts.out.saveLater({ kind: 'decided', sequence, digest })
  }

  /** Whether something is in progress that has not taken effect. */
  isOpen(executed: number): boolean {
    for (const sequence of this.#slots.keys()) if (sequence > executed) return true
    return false
  }

  /** Whether the primary may begin another batch. */
  hasRoom(executed: number): boolean {
    return this.#next < this.#end && this.#next - executed <= this.#parts.options.openMax
  }

  propose(batch: Batch): void {
    const { signer, out, members, id } = this.#parts
    const { view } = this
    const slot = this.#slotAt(this.#next)
    this.#next += 1
    slot.proposal = { view, digest: signer.digestOf(batch) }
    this.#keep(slot, slot.proposal.digest, batch)
    const vote = this.#vote(slot, slot.proposal)
    const { sequence } = slot
    const message = { kind: 'propose', view, sequence, batch, signature: vote.signature } as const
    for (const to of members) if (to !== id) out.promise(to, message)
    out.promise(id, { kind: 'prepare', vote, proposal: undefined })
  }

  takeProposal(from: NodeId, message: PbftMessageOf<'propose'>): PbftFault | undefined {
    const { view, sequence, batch, signature } = message
    const { signer } = this.#parts
    if (from !== signer.primaryOf(view)) return 'pbft_not_primary'
    if (view !== this.view || !this.isActive) return 'pbft_wrong_view'
    if (sequence <= this.low) return undefined
    if (sequence <= this.#renewed || sequence >= this.#end) return 'pbft_outside_window'
    const slot = this.#slotAt(sequence)
    const digest = signer.digestOf(batch)
    const vote = { kind: 'prepare', view, sequence, digest, node: from, signature } as const
    if (slot.proposal?.view === view && slot.proposal.digest === digest) return undefined
    const fault = this.#countVote(slot, vote) ?? this.#refuseBatch(batch)
    if (fault !== undefined) return fault
    slot.proposal = { view, digest }
    this.#keep(slot, digest, batch)
    this.#advance(slot)
    return undefined
  }

  takePrepare(from: NodeId, { vote, proposal }: PbftMessageOf<'prepare'>): PbftFault | undefined {
    if (vote.node !== from || vote.kind !== 'prepare') return 'pbft_signature_invalid'
    if (vote.sequence <= this.low) return undefined
    if (vote.sequence >= this.#end) return 'pbft_outside_window'
    const slot = this.#slotAt(vote.sequence)
    const fault = this.#countVote(slot, vote)
    if (fault !== undefined) return fault
    // The sender may have got another proposal from the primary than this member.
    const own = proposal && slot.votes.get(proposal.node)
    if (own !== undefined) this.#compare(own, proposal as Vote)
    this.#advance(slot)
    return undefined
  }

  takeCommit(from: NodeId, message: PbftMessageOf<'commit'>): PbftFault | undefined {
    const { view, sequence, digest } = message
    const slot = this.#recentSlot(sequence)
    if (slot === undefined) return 'pbft_outside_window'
    const known = slot.commits.get(from)
    if (known !== undefined && known.view >= view) {
      if (known.view > view) return 'pbft_wrong_view'
      return known.digest === digest ? undefined : 'pbft_conflict'
    }
    slot.commits.set(from, { view, digest })
    this.#advance(slot)
    return undefined
  }

  /** A member tells what it has executed. One of f+1 that say the same is honest. */
  takeExecuted(from: NodeId, message: PbftMessageOf<'executed'>): PbftFault | undefined {
    const slot = this.#recentSlot(message.sequence)
    if (slot === undefined) return 'pbft_outside_window'
    if (slot.decided !== undefined && slot.batches.has(slot.decided)) return undefined
    const digest = this.#parts.signer.digestOf(message.batch)
    slot.executions.set(from, digest)
    slot.decided ??= slot.decision(this.#quorums)
    if (slot.decided === digest) this.#keep(slot, digest, message.batch)
    return undefined
  }

  /** Takes a batch that this member has asked for. */
  takeBatch({ sequence, batch }: PbftMessageOf<'batch'>, isWanted: (digest: Digest) => boolean) {
    const slot = this.#recentSlot(sequence)
    const digest = this.#parts.signer.digestOf(batch)
    const isMissing = slot !== undefined && !slot.batches.has(digest)
    const isNeeded = slot?.proposal?.digest === digest || slot?.decided === digest
    if (!isMissing || !(isNeeded || isWanted(digest))) return 'pbft_unasked'
    this.#keep(slot, digest, batch)
    this.#advance(slot)
    return undefined
  }

  batchOf(sequence: number, digest: Digest): Batch | undefined {
    return digest === this.#empty ? [] : this.#slots.get(sequence)?.batches.get(digest)
  }

  /** Asks the others for a batch of which only the digest is known. */
  ask(sequence: number, digest: Digest): void {
    this.#parts.out.tell({ kind: 'ask-batch', sequence, digest })
  }

  askMissing(): void {
    for (const { sequence, proposal, decided, batches } of this.#slots.values())
      for (const digest of new Set([proposal?.digest, decided]))
        if (digest !== undefined && !batches.has(digest)) this.ask(sequence, digest)
  }

  /** Proofs of all that this member has prepared since the stable checkpoint. */
  certificates(): readonly Certificate[] {
    const slots = [...this.#slots.values()].filter(({ sequence }) => sequence > this.low)
    const certificates = slots.flatMap(({ prepared }) => (prepared === undefined ? [] : [prepared]))
    return certificates.sort((a, b) => a.sequence - b.sequence)
  }

  leave(view: number): void {
    this.view = view
    this.isActive = false
  }

  enter(view: number, plan: ViewPlan): void {
    this.view = view
    this.isActive = true
    this.#renewed = plan.last
    // After a restart, a primary goes on behind what it has proposed before.
    const own = [...this.#slots.values()].filter(({ voted }) => voted?.view === view)
    this.#next = Math.max(plan.last, this.low, ...own.map(({ sequence }) => sequence)) + 1
    const renewals = plan.renewals.filter(({ sequence }) => sequence > this.low)
    for (const { sequence, digest } of renewals) {
      const slot = this.#slotAt(sequence)
      slot.proposal = { view, digest }
      if (digest === this.#empty) this.#keep(slot, digest, [])
      else if (!slot.batches.has(digest)) this.ask(sequence, digest)
    }
    for (const { sequence } of renewals) this.#advance(this.#slotAt(sequence))
    for (const slot of this.#slots.values()) slot.prune()
  }

  /**
   * Moves the window to a stable checkpoint. Some older batches stay for members that lag behind. If this one
   * lags, so do those that it has executed since its own state after the batch `saved`.
   */
  settle(low: number, saved: number): void {
    let executed = saved
    while (this.decided(executed + 1) !== undefined) executed += 1
    this.low = low
    this.#next = Math.max(this.#next, low + 1)
    for (const sequence of this.#slots.keys())
      if (sequence <= this.#oldest && (sequence <= saved || sequence > executed))
        this.#slots.delete(sequence)
  }

  /** Repeats what this member has said in this view, for one that has executed less. */
  repeat(to: NodeId, executed: number): void {
    if (!this.isActive) return
    const { out } = this.#parts
    const { view } = this
    for (const slot of this.#slots.values()) {
      const { sequence, voted, prepared } = slot
      if (sequence <= Math.max(executed, this.low)) continue
      if (voted?.view === view) {
        const batch = slot.batches.get(voted.digest)
        // One that has voted for the batch has it.
        const isLacking = slot.votes.get(to)?.view !== view
        if (this.isPrimary && sequence > this.#renewed && batch !== undefined && isLacking) {
          const { signature } = voted
          out.promise(to, { kind: 'propose', view, sequence, batch, signature })
        } else out.promise(to, { kind: 'prepare', vote: voted, proposal: undefined })
      }
      if (prepared?.view === view)
        out.promise(to, { kind: 'commit', view, sequence, digest: prepared.digest })
    }
  }

  /** What has to stay on disk beside the own state after the batch `saved`. */
  *records(saved: number): Generator<PbftRecord> {
    for (const { sequence, batches, voted, prepared, decided } of this.#slots.values()) {
      if (sequence <= Math.min(this.low, saved)) continue
      for (const batch of batches.values()) yield { kind: 'batch', sequence, batch }
      if (decided !== undefined) yield { kind: 'decided', sequence, digest: decided }
      if (sequence <= this.low) continue
      if (voted !== undefined) yield { kind: 'vote', vote: voted }
      if (prepared !== undefined) yield { kind: 'prepared', certificate: prepared }
    }
  }

  /** Takes back what this member has saved. */
  restore(
    record: Extract<PbftRecord, { readonly kind: 'batch' | 'vote' | 'prepared' | 'decided' }>,
  ): void {
    if (record.kind === 'batch') {
      const { sequence, batch } = record
      this.#slotAt(sequence).batches.set(this.#parts.signer.digestOf(batch), batch)
    } else if (record.kind === 'decided') {
      const slot = this.#slotAt(record.sequence)
      slot.decided = record.digest
      slot.wasDecided = true
    } else if (record.kind === 'prepared') {
      const { view, sequence, digest } = record.certificate
      const slot = this.#slotAt(sequence)
      slot.prepared = record.certificate
      slot.commits.set(this.#parts.id, { view, digest })
    } else {
      const { vote } = record
      const { sequence, view, digest } = vote
      const slot = this.#slotAt(sequence)
      slot.voted = vote
      slot.proposal = { view, digest }
      slot.votes.set(vote.node, vote)
      this.#next = Math.max(this.#next, sequence + 1)
    }
  }

  get #oldest(): number {
    return this.low - this.#parts.options.checkpointEvery
  }

  #slotAt(sequence: number): Slot {
    const slot = this.#slots.get(sequence) ?? new Slot(sequence)
    this.#slots.set(sequence, slot)
    return slot
  }

  /** The slot if its sequence number is in the window, or shortly before it. */
  #recentSlot(sequence: number): Slot | undefined {
    const isRecent = sequence > Math.max(0, this.#oldest) && sequence < this.#end
    return isRecent ? this.#slotAt(sequence) : undefined
  }

  #refuseBatch(batch: Batch): PbftFault | undefined {
    const { batchRequestsMax, batchBytesMax } = this.#parts.options
    const bytes = batch.reduce((sum, { command }) => sum + command.length, 0)
    if (batch.length > batchRequestsMax || bytes > batchBytesMax) return 'pbft_too_large'
    for (const request of batch) {
      const fault = this.#parts.refuse(request)
      if (fault !== undefined) return fault
    }
    return undefined
  }

  #countVote(slot: Slot, vote: Vote): PbftFault | undefined {
    const known = slot.votes.get(vote.node)
    if (known !== undefined && known.view > vote.view) return 'pbft_wrong_view'
    if (known !== undefined && isConflict(known, vote)) {
      this.#compare(known, vote)
      return 'pbft_conflict'
    }
    if (known?.view === vote.view) return undefined
    if (!this.#parts.signer.isVote(vote)) return 'pbft_signature_invalid'
    slot.votes.set(vote.node, vote)
    return undefined
  }

  #compare(first: Vote, second: Vote): void {
    const evidence = { first, second }
    if (isConflict(first, second) && this.#parts.signer.isEvidence(evidence))
      this.#parts.accuse(evidence)
  }

  #keep(slot: Slot, digest: Digest, batch: Batch): void {
    if (slot.batches.has(digest)) return
    slot.batches.set(digest, batch)
    this.#parts.out.save({ kind: 'batch', sequence: slot.sequence, batch })
  }

  /** Does what has become possible at a sequence number. */
  #advance(slot: Slot): void {
    const { proposal, sequence } = slot
    const { out, signer, id } = this.#parts
    const isOpen = this.isActive && proposal?.view === this.view && sequence > this.low
    if (isOpen && slot.batches.has(proposal.digest)) {
      if (slot.voted === undefined || slot.voted.view < this.view) {
        const vote = this.#vote(slot, proposal)
        const primary = signer.primaryOf(this.view)
        const shown = primary === id ? undefined : slot.votes.get(primary)
        out.promiseAll({ kind: 'prepare', vote, proposal: shown })
      }
      if (slot.prepared === undefined || slot.prepared.view < this.view) this.#prepare(slot)
    }
    slot.decided ??= slot.decision(this.#quorums)
  }

  #vote(slot: Slot, { view, digest }: Place): Vote {
    const { sequence } = slot
    const vote = this.#parts.signer.vote({ kind: 'prepare', view, sequence, digest })
    slot.voted = vote
    this.#parts.out.save({ kind: 'vote', vote })
    return vote
  }

  #prepare(slot: Slot): void {
    const certificate = slot.certificate(this.#quorums.quorum)
    if (certificate === undefined) return
    slot.prepared = certificate
    const { out } = this.#parts
    out.save({ kind: 'prepared', certificate })
    const { view, sequence, digest } = certificate
    out.promiseAll({ kind: 'commit', view, sequence, digest })
  }
}
