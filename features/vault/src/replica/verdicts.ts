// Which batches and changes count: those that their writer was permitted to make, and that are
// neither withdrawn nor gone. It only reads.

import { equalBytes } from '@myelin/base'
import { type Batch, type BatchHead, decodeHead } from '../batches/batch.ts'
import type { LogNumber, StoredBatch, VaultStore } from '../ports.ts'
import { cutsAfter, type Permissions, type Verdict } from '../rights/permissions.ts'
import type { Cut } from '../rights/permits.ts'
import type { Branches } from './branches.ts'
import type { Entries, PlacedChange } from './entries.ts'
import type { Gaps } from './gaps.ts'
import { type Logs, shortened } from './logs.ts'

export interface VerdictsParts {
  readonly store: VaultStore
  readonly permissions: Permissions
  readonly logs: Logs
  readonly gaps: Gaps
  readonly branches: Branches
  readonly entries: Pick<Entries, 'isMerged'>
}

type NamedBatch = Pick<Batch, 'head' | 'id'>

export class Verdicts {
  readonly #parts: VerdictsParts

  constructor(parts: VerdictsParts) {
    this.#parts = parts
  }

  /** What is withdrawn or gone counts as refused. */
  of({ head: bytes, log, id }: StoredBatch): Verdict {
    const { logs, gaps } = this.#parts
    const head = decodeHead(bytes)
    if (!head.ok || logs.isWithdrawn(log, id) || gaps.isGone(head.value)) return { kind: 'refused' }
    const batch = { head: head.value, id }
    return this.withErasures(this.authorize(batch), batch)
  }

  /** The verdict by the permits alone. The batch does not have to be stored. */
  authorize({ head, id }: NamedBatch): Verdict {
    const { permissions, logs, branches } = this.#parts
    const { seq } = head
    return permissions.judge(logs.agentOf(head.writer), head, (cut) => {
      // The first batch of a log has no number for it yet.
      const log = logs.find(head)?.number
      if (log !== undefined) return branches.leadsTo(log, { seq, id }, cut)
      return seq < cut.seq || equalBytes(shortened(id), shortened(cut.id))
    })
  }

  /** Adds to a verdict which changes of its batch an owner has declared gone. */
  withErasures(verdict: Verdict, { head, id }: NamedBatch): Verdict {
    if (verdict.kind !== 'accepted') return verdict
    const isErased = this.#parts.gaps.erasedIn(head, id)
    return isErased === undefined ? verdict : { ...verdict, isErased }
  }

  /** Whether a present or former member has written a batch without the right to write. */
  isOverstepping(head: BatchHead, id: Uint8Array): boolean {
    const { permissions, logs } = this.#parts
    const isNamed = permissions.hasNamed(logs.agentOf(head.writer))
    return isNamed && this.authorize({ head, id }).kind === 'refused'
  }

  /** Whether a batch is the one that a cut names, or comes before it on its branch. */
  leadsTo(batch: StoredBatch, cut: Cut): boolean {
    return batch.seq <= cut.seq && this.#parts.branches.leadsTo(batch.log, batch, cut)
  }

  /** Whether a new batch may show that another branch of its log is not the one that a permit names. */
  showsBranch(head: BatchHead, log: LogNumber): boolean {
    const { permissions, logs } = this.#parts
    if (logs.endsOf(log).length === 1) return false
    const permits = permissions.of(logs.agentOf(head.writer))
    return permits.some((permit) => cutsAfter(permit, head).length > 0)
  }

  /** Whether the writer of a change had permission for it, and it is neither withdrawn nor gone. */
  counts({ key, cell }: PlacedChange): boolean {
    const verdict = this.of(this.#parts.store.batch(cell.place) as StoredBatch)
    return (
      verdict.kind === 'accepted' && verdict.mayChange(key) && verdict.isErased?.(cell.at) !== true
    )
  }

  /** Whether a change of a batch is merged into the entries. */
  isMerged(batch: StoredBatch, at: number): boolean {
    return this.#parts.entries.isMerged({ place: batch.place, at }, this.of(batch))
  }

  /** Tells the changes of a batch that do not count for want of a permission. Undefined if there can be none. */
  droppedIn(batch: StoredBatch, head: BatchHead): ((at: number) => boolean) | undefined {
    const { logs, gaps, entries } = this.#parts
    const { log, id } = batch
    const verdict = this.authorize({ head, id })
    if (verdict.kind === 'accepted' && verdict.isWhole) return undefined
    if (logs.isWithdrawn(log, id) || gaps.isGone(head)) return undefined
    const isErased = gaps.erasedIn(head, id)
    return (at) => isErased?.(at) !== true && !entries.isMerged({ place: batch.place, at }, verdict)
  }
}
