// A replica of a vault: it takes batches of all writers, in any order that has causes before effects,
// and arrives at the same entries as every other replica that has the same batches. Pure apart from
// its store.

import { equalBytes, err, ok, type Random, type Result } from '@myelin/base'
import type { Batch, BatchPlace, SeenBatch } from '../batches/batch.ts'
import { isCleaned, lacksValues } from '../batches/content.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import { dataKeysMax, permitsMax } from '../limits.ts'
import type { Cell, DamagedBatch, LogEnd, StoredBatch, VaultStore } from '../ports.ts'
import type { Permissions, Verdict } from '../rights/permissions.ts'
import { type Permit, signedPermit } from '../rights/permits.ts'
import type { HybridClock } from '../stamp.ts'
import { readContent } from './batch-content.ts'
import { Branches } from './branches.ts'
import { Checkpoints } from './checkpoints.ts'
import { Comparison, type LackedOptions } from './comparison.ts'
import type { Correction } from './correction.ts'
import { Entries } from './entries.ts'
import { Gaps, type ListSender } from './gaps.ts'
import { Journal } from './journal.ts'
import { Logs, noBatch, predecessorOf } from './logs.ts'
import { Merger } from './merger.ts'
import { NeededKey } from './needed-key.ts'
import { Recomputation } from './recomputation.ts'
import { StoredPermits } from './stored-permits.ts'
import { Valueless } from './valueless.ts'
import { Verdicts } from './verdicts.ts'

/** Why a batch was not taken. The first four are no faults of the writer. */
export type TakeFault =
  | 'batch_gone'
  | 'batch_known'
  | 'batch_missing'
  | 'batch_early'
  | 'batch_of_other_vault'
  | 'batch_stamp'
  | 'batch_forbidden'
  | 'content_malformed'
  | 'permit_malformed'

export interface ReplicaParts {
  /** The id of the vault. */
  readonly vault: Uint8Array
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly clock: HybridClock
  readonly permissions: Permissions
  readonly random: Random
}

export interface Taken {
  readonly place: number
  /** What is new in the entries. */
  readonly cells: readonly Cell[]
  readonly permits: readonly Permit[]
  /** Whether the writer has signed two batches with this number. */
  readonly isFork: boolean
  /** Whether some of it does not count, because its writer had no permission. */
  readonly isUnpermitted: boolean
}

export class Replica {
  readonly #parts: ReplicaParts
  readonly logs: Logs
  readonly entries: Entries
  readonly gaps: Gaps
  readonly checkpoints: Checkpoints
  readonly neededKey: NeededKey
  readonly journal: Journal
  readonly verdicts: Verdicts
  readonly permits: StoredPermits
  readonly #branches: Branches
  readonly #merger: Merger
  readonly #valueless: Valueless
  readonly #recomputation: Recomputation
  readonly #comparison: Comparison
  /** Whether a damaged batch was replaced since the entries were last computed. */
  #isDamaged = false

  constructor(parts: ReplicaParts) {
    this.#parts = parts
    this.gaps = new Gaps(parts)
    this.logs = new Logs(parts.store, this.gaps, (stamp) => parts.clock.isAhead(stamp))
    this.#branches = new Branches({ store: parts.store, logs: this.logs, gaps: this.gaps })
    this.entries = new Entries(parts.store, parts.keys, {
      branches: this.#branches,
      missed: (place) => this.#valueless.add(place),
    })
    this.journal = new Journal(parts)
    const history = { ...parts, logs: this.logs, gaps: this.gaps, branches: this.#branches }
    const verdicts = new Verdicts({ ...history, entries: this.entries })
    this.verdicts = verdicts
    this.permits = new StoredPermits(history)
    this.#merger = new Merger({
      ...parts,
      verdicts,
      entries: this.entries,
      journal: this.journal,
      lacksKeyOf: (position, epoch) => this.#lacksKeyOf(position, epoch),
      newestStamp: this.logs.newestStamp(() => false),
    })
    this.neededKey = new NeededKey(parts)
    this.#valueless = new Valueless({ ...parts, verdicts, counters: this.entries.counters })
    this.#recomputation = new Recomputation({
      ...history,
      verdicts,
      merger: this.#merger,
      valueless: this.#valueless,
    })
    this.#comparison = new Comparison(history)
    this.checkpoints = new Checkpoints({
      ...history,
      comparison: this.#comparison,
      recomputation: this.#recomputation,
    })
    this.#restore()
  }

  /** How often the batches that count have changed since the opening. */
  get corrections(): number {
    return this.#recomputation.count
  }

  /**
   * The signature has to be verified before. Call this within a change of the store. Only if the batches
   * come from `lackedBy`, and those that follow a refused one are left out, what is missing may be gone.
   */
  take(given: Batch, { isInOrder = false } = {}): Result<Taken, TakeFault> {
    const trimmed = this.gaps.trim(given.head, given)
    const batch = trimmed === given.content ? given : { ...given, content: trimmed }
    const taken = this.#take(batch, isInOrder)
    if (taken.ok && !this.#recomputation.isGathering) this.checkpoints.review()
    return taken
  }

  #take(batch: Batch, isInOrder: boolean): Result<Taken, TakeFault> {
    const { permissions, clock } = this.#parts
    const writer = this.logs.agentOf(batch.head.writer)
    const fault = this.#objection(batch, isInOrder)
    if (fault !== undefined) return err(fault)
    const content = readContent(batch.content)
    if (!content.ok) return content
    const verdict = this.verdicts.authorize(batch)
    if (verdict.kind === 'unknown') return err('batch_missing')
    // What a former member has written stays, because the founder can admit it later.
    if (verdict.kind === 'refused' && !permissions.hasNamed(writer)) return err('batch_forbidden')
    if (content.value.kind === 'permits') {
      if (!permissions.mayHaveOwned(writer)) return err('batch_forbidden')
      // A former owner could use up the numbers.
      const isFar = ({ version, epoch = 0 }: Permit) =>
        version > batch.head.permits + permitsMax || epoch > dataKeysMax
      if (content.value.permits.some(isFar)) return err('permit_malformed')
    }
    clock.observe(batch.head.stamp)
    const before = this.gaps.number > 0 ? predecessorOf(batch.head) : undefined
    const isAfterGap = before !== undefined && this.logs.known(before) === undefined
    const isPassed = (end: LogEnd) => this.gaps.isAfter(batch.head, end)
    const { isFork, ...appended } = this.logs.append(batch, isPassed)
    const { place, log } = appended
    if (isAfterGap) this.checkpoints.passed(log)
    const marked = content.value.kind === 'changes' ? content.value.marked : undefined
    const counting: Verdict = this.logs.isWithdrawn(log, batch.id)
      ? { kind: 'refused' }
      : this.verdicts.withErasures(verdict, batch)
    const cells = this.#merger.take({ ...batch, log, place, marked }, counting)
    if (verdict.kind === 'accepted' && this.verdicts.showsBranch(batch.head, log)) {
      this.#branches.forget()
      this.#recomputation.request()
    }
    if (content.value.kind === 'permits') {
      const { permits } = content.value
      const changesVerdicts = this.permits.add(permits.map((one) => signedPermit(one, writer)))
      if (changesVerdicts) this.#recomputation.request()
      return ok({ place, cells: [], permits, isFork, isUnpermitted: false })
    }
    if (content.value.kind === 'withdrawal' && verdict.kind === 'accepted')
      this.#recomputation.request()
    this.#noteContent(place, batch.content)
    this.#valueless.addKeptBy(cells)
    const { epoch } = batch.head
    if (
      verdict.kind === 'accepted' &&
      marked !== undefined &&
      this.#lacksKeyOf(appended.place, epoch)
    )
      this.neededKey.note(epoch)
    const isUnpermitted =
      verdict.kind === 'refused' ||
      (!verdict.isWhole && this.entries.oversteps(place, verdict.mayChange))
    return ok({ place, cells, permits: [], isFork, isUnpermitted })
  }

  /**
   * Runs `taking`, which takes many batches in one turn. Each of them may change which batches count,
   * so after the first few, the entries are computed anew only once, at the end.
   */
  together(taking: () => void): void {
    try {
      this.#recomputation.gather(taking)
    } finally {
      this.checkpoints.review()
    }
  }

  #lacksKeyOf(position: number, epoch: number): boolean {
    return this.neededKey.lacksKeyOf(epoch, () => this.entries.opens(position))
  }

  #noteContent(place: number, content: Uint8Array): void {
    if (lacksValues(content)) this.#valueless.add(place)
  }

  lackedBy(heads: readonly SeenBatch[], options: LackedOptions): readonly StoredBatch[] {
    return this.#comparison.lackedBy(heads, options)
  }

  headsAt(wallMs: number | undefined): readonly SeenBatch[] {
    return this.#comparison.headsAt(wallMs)
  }

  isForked(heads: readonly SeenBatch[], wallMs?: number): boolean {
    return this.#comparison.isForked(heads, wallMs)
  }

  lacks(place: SeenBatch): boolean {
    return this.#comparison.lacks(place)
  }

  /** Takes the list of what is gone from another copy. Returns false if no owner has signed it. */
  takeGaps(bytes: Uint8Array, sender?: ListSender): boolean {
    return this.checkpoints.take(bytes, sender)
  }

  /** Call this after an exchange, with the heads of the other copy. */
  settle(heads: readonly SeenBatch[]): void {
    this.checkpoints.settle(heads)
  }

  /** Whether this copy has a checkpoint, further owners or recovered changes. */
  get needsSecondFormat(): boolean {
    return this.gaps.hasCheckpoint || this.#parts.permissions.needsSecondFormat
  }

  get isReadable(): boolean {
    return !this.#parts.keys.isEmpty
  }

  /** Whether a batch is gone, and this copy has the one before the gap. */
  #isPassed(place: BatchPlace): boolean {
    const gap = this.gaps.at(place)
    if (gap === undefined) return false
    const { first, after } = gap
    return first === 1 || this.logs.known({ ...place, seq: first - 1, id: after }) !== undefined
  }

  /** Whether another copy of a batch has the values that are missing at this place. */
  isCompletedBy(place: number, { content }: Batch): boolean {
    const stored = this.#parts.store.batch(place)
    return (
      stored !== undefined &&
      !isCleaned(content) &&
      this.#valueless.isEnough({ ...stored, content })
    )
  }

  /** Batches whose values are needed and were left out. Ask when this copy has all that another one has. */
  valueless(): readonly Required<DamagedBatch>[] {
    const needed = this.#valueless.needed()
    return needed.map(({ log, seq, place, id }) => ({ log, seq, place, valuesOf: id }))
  }

  /** A cheap test: false if `valueless` would find none. */
  get mayBeValueless(): boolean {
    return !this.#valueless.isEmpty
  }

  /** Puts a batch from another copy into the place of a damaged one. */
  repair({ log, seq, place, valuesOf }: DamagedBatch, batch: Batch): void {
    const { store, keys } = this.#parts
    const { id, headBytes: head, signature } = batch
    const content = this.gaps.trim(batch.head, batch)
    const stored = { log, seq, id, head, signature, content }
    const read = this.#readableIn(valuesOf && place)
    // What was cut off at the end is appended.
    if (place === undefined) store.append({ ...stored, place: store.size + 1 })
    else store.replaceBatch({ ...stored, place })
    this.#noteContent(place ?? store.size, content)
    if (place === undefined) this.journal.noteBatch(store.size, [])
    this.entries.forget()
    if (place === undefined || valuesOf === undefined) this.#isDamaged = true
    else if (keys.opens(batch.head.epoch))
      this.#merger.correct((correction) => correction.reveal(place, (at) => read.has(at)))
  }

  #readableIn(position: number | undefined): ReadonlySet<number> {
    const changes = position === undefined ? [] : this.entries.changesIn(position, position)
    return new Set(changes.map(({ cell }) => cell.at))
  }

  /** Whether a batch belongs where one is damaged. */
  isAt(head: BatchPlace, { log, seq }: DamagedBatch): boolean {
    return head.seq === seq && this.logs.find(head)?.number === log
  }

  /** Computes all entries anew, because they cannot be trusted. Readers of changes get a reset. */
  mergeAgain(): void {
    this.#isDamaged = false
    this.entries.forget()
    this.#restore()
    this.#parts.store.write(() => this.#recomputation.rebuild())
  }

  /** Call this after `repair`. */
  repaired(): void {
    const { store, permissions } = this.#parts
    if (this.#isDamaged) this.mergeAgain()
    else if (permissions.dependOnKeys) store.write(() => this.#recomputation.run())
  }

  /** Call this after data keys were added. Some permissions depend on the names of entries. */
  keysArrived(): void {
    const { store, permissions } = this.#parts
    this.entries.forget()
    const reveal = (correction: Correction) => {
      this.#merger.revealOpened(correction)
      if (permissions.dependOnKeys) this.#merger.mergeAgain(correction)
    }
    store.write(() => this.#merger.correct(reveal))
  }

  /** Whether the batch is known, gone or too early, so that nobody has to check its signature. */
  isFutile({ id, head }: Batch): boolean {
    if (this.logs.known({ ...head, id }) !== undefined || this.gaps.isGone(head)) return true
    return this.#parts.clock.isAhead(head.stamp)
  }

  /** Why a batch cannot be taken, apart from permissions and content. */
  #objection({ id, head }: Batch, isInOrder: boolean): TakeFault | undefined {
    const { vault, clock } = this.#parts
    if (!equalBytes(head.vault, vault)) return 'batch_of_other_vault'
    if (this.logs.known({ ...head, id }) !== undefined) return 'batch_known'
    if (this.gaps.isGone(head)) return 'batch_gone'
    // It belongs into its old place, where a repair puts it.
    if (this.logs.hasHole(head)) return 'batch_known'
    const before = predecessorOf(head)
    if (before === undefined && !equalBytes(head.prev, noBatch)) return 'batch_missing'
    const causes = before === undefined ? head.seen : [before, ...head.seen]
    for (const cause of causes) {
      const known = this.logs.known(cause)
      if (known === undefined && !(isInOrder && this.#isPassed(cause))) return 'batch_missing'
      if (known !== undefined && known.stamp >= head.stamp) return 'batch_stamp'
    }
    return clock.isAhead(head.stamp) ? 'batch_early' : undefined
  }

  #restore(): void {
    const { clock } = this.#parts
    for (const { number } of this.logs.all())
      for (const { stamp } of this.logs.endsOf(number)) clock.observe(stamp)
    this.permits.restore()
  }
}
