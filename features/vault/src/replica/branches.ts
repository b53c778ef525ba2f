// Which batches come before another one in its log. A number alone does not tell: a writer can sign an
// old one again, also after its revocation. So this follows the ids, and passes gaps by the founder's word.

import { equalBytes, hexEncode, RecentMap } from '@myelin/base'
import { decodeHead } from '../batches/batch.ts'
import { branchesMax } from '../limits.ts'
import type { LogNumber, VaultStore } from '../ports.ts'
import type { Gaps } from './gaps.ts'
import { type Logs, shortened } from './logs.ts'

/** A batch of a log. The id may be shortened. */
export interface Link {
  readonly seq: number
  readonly id: Uint8Array
}

export interface BranchesParts {
  readonly store: VaultStore
  readonly logs: Logs
  readonly gaps: Gaps
}

/** What leads to a batch, as far back as it was followed. */
interface Branch {
  readonly ids: Map<number, Uint8Array>
  first: Link
}

export class Branches {
  readonly #parts: BranchesParts
  #known = new RecentMap<string, Branch>(branchesMax)

  constructor(parts: BranchesParts) {
    this.#parts = parts
  }

  /** Whether `one` is `last`, or leads to it. Also true while the batches that would tell are missing. */
  leadsTo(log: LogNumber, one: Link, last: Link): boolean {
    if (one.seq >= last.seq) return one.seq === last.seq && isSame(one.id, last.id)
    const { store, logs, gaps } = this.#parts
    const isOnly = store.find(log, one.seq).every(({ id }) => isSame(id, one.id))
    if (isOnly && gaps.at({ ...logs.byNumber(log), seq: one.seq }) === undefined) return true
    const name = `${log} ${last.seq} ${hexEncode(last.id)}`
    const branch = this.#known.take(name, (): Branch => ({ ids: new Map(), first: last }))
    while (branch.first.seq > one.seq) {
      const before = this.#before(log, branch.first)
      if (before === undefined) return true
      branch.ids.set(before.seq, before.id)
      branch.first = before
    }
    const id = branch.ids.get(one.seq)
    return id !== undefined && isSame(id, one.id)
  }

  /** Call this when a batch has come that a branch may have lacked. */
  forget(): void {
    this.#known = new RecentMap(branchesMax)
  }

  #before(log: LogNumber, { seq, id }: Link): Link | undefined {
    const { store, logs, gaps } = this.#parts
    const batch = store.find(log, seq).find((one) => isSame(one.id, id))
    const head = batch && decodeHead(batch.head)
    if (head?.ok) return { seq: seq - 1, id: shortened(head.value.prev).slice() }
    const gap = gaps.at({ ...logs.byNumber(log), seq })
    return gap && { seq: gap.first - 1, id: gap.after }
  }
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return equalBytes(shortened(a), shortened(b))
}
