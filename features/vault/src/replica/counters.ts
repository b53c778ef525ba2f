// Counters after a reset. Each log keeps a running sum for an entry. If its writer did not know of a
// newer value or deletion, the sum contains amounts from before it, and is counted anew from the tallies
// of its batches. So an entry is its newest value plus all amounts that are dated later.

import { equalBytes, RecentMap } from '@myelin/base'
import { decodeHead, shortIdBytes } from '../batches/batch.ts'
import type { Change, ChangeMark } from '../batches/content.ts'
import type { TalliedSum, Tally } from '../batches/tallies.ts'
import { decodeSum, encodeSum } from '../batches/value-codec.ts'
import { recountsMax } from '../limits.ts'
import type { Cell, LogNumber, VaultStore } from '../ports.ts'
import type { Branches } from './branches.ts'

type Placed = Change & { readonly cell: Cell }

export interface OpenBatches {
  marksOf(place: number): readonly ChangeMark[]
  tallyOf(cell: Cell): Tally | undefined
  changeOf(cell: Cell): Placed | undefined
}

export interface CounterLogs {
  readonly branches: Pick<Branches, 'leadsTo'>
  /** Called with a batch whose amount a sum needs, and which cannot be read. */
  missed(place: number): void
}

interface Count {
  readonly sum: number
  /** The stamp of its oldest amount. */
  readonly since: number
  /** The stamp of the newest amount that cannot be read. Those before it are missing too. */
  readonly missing?: number | undefined
}

const noId = new Uint8Array(shortIdBytes)

export class Counters {
  readonly #store: VaultStore
  readonly #batches: OpenBatches
  readonly #logs: CounterLogs
  #recounts = new RecentMap<string, Count>(recountsMax)

  constructor(store: VaultStore, batches: OpenBatches, logs: CounterLogs) {
    this.#store = store
    this.#batches = batches
    this.#logs = logs
  }

  /** Returns the changes of an entry with only those amounts in its sums that follow its value. */
  afterReset(changes: readonly Placed[]): readonly Placed[] {
    const reset = changes.length > 1 ? resetOf(changes) : 0
    if (reset === 0) return changes
    return changes.map((change) => {
      if (change.kind !== 'add') return change
      return { ...change, value: encodeSum(this.#count(change.cell, reset).sum) }
    })
  }

  /** The sum that a log writes to add an amount to an entry, which consists of `changes`. */
  next(
    changes: readonly Placed[],
    { key, amount, log }: { key: string; amount: number; log: LogNumber | undefined },
  ): TalliedSum {
    const own = changes.find(({ kind, cell }) => kind === 'add' && cell.slot === log)
    const batch = own && this.#store.batch(own.cell.place)
    if (own === undefined || batch === undefined)
      return { key, sum: amount, amount, since: 0, seq: 0, id: noId }
    const known = this.#count(own.cell, resetOf(changes))
    const { seq, id } = batch
    return { key, sum: known.sum + amount, amount, since: known.since, seq, id }
  }

  /** What one change has added. Undefined if its batch does not say. */
  amountOf(cell: Cell): number | undefined {
    return this.#batches.tallyOf(cell)?.amount
  }

  /** The keys of entries in which these new cells have ended a part of the sum of a log. */
  outdatedBy(cells: readonly Cell[], log: LogNumber): readonly string[] {
    return cells.flatMap(({ name, slot, stamp }) => {
      const own = slot === 0 ? this.#store.cells(name).find((one) => one.slot === log) : undefined
      const change = own !== undefined && own.stamp > stamp && this.#batches.changeOf(own)
      if (!change || this.#count(own, stamp).sum === decodeSum(change.value)) return []
      return [change.key]
    })
  }

  /** Whether the sum of a log lacks what was added to an entry at this stamp. */
  lacks({ name, slot, stamp }: Pick<Cell, 'name' | 'slot' | 'stamp'>): boolean {
    const [reset, own] = [0, slot].map((at) => this.#store.cell({ name, slot: at }))
    if (reset === undefined || own === undefined || stamp <= reset.stamp) return false
    return stamp <= (this.#count(own, reset.stamp).missing ?? 0)
  }

  /** Call this when batches were cleaned or repaired, or can be read for the first time. */
  forget(): void {
    this.#recounts = new RecentMap(recountsMax)
  }

  /** What the log of a sum has added after the stamp `reset`, up to this cell. */
  #count(last: Cell, reset: number): Count {
    const nameOf = ({ place, at }: Cell) => `${place} ${at} ${reset}`
    const amounts: number[] = []
    let start: Count = { sum: 0, since: last.stamp }
    for (let cell: Cell | undefined = last; cell !== undefined && cell.stamp > reset; ) {
      const tally = this.#batches.tallyOf(cell)
      const known = this.#recounts.peek(nameOf(cell)) ?? this.#whole(cell, tally, reset)
      start = known ?? { sum: 0, since: cell.stamp }
      if (known === undefined && tally === undefined && cell !== last) {
        start = { ...start, missing: cell.stamp }
        this.#logs.missed(cell.place)
      }
      if (known !== undefined || tally === undefined) break
      amounts.push(tally.amount)
      cell = this.#before(cell, tally)
    }
    if (amounts.length === 0) return start
    const sum = amounts.reduceRight((total, amount) => total + amount, start.sum)
    return this.#recounts.take(nameOf(last), () => ({ ...start, sum }))
  }

  /** A sum without a tally counts as one amount, as it does for its writer. */
  #whole(cell: Cell, tally: Tally | undefined, reset: number): Count | undefined {
    const since = tally?.since || cell.stamp
    const change = since > reset ? this.#batches.changeOf(cell) : undefined
    return change && { sum: decodeSum(change.value), since }
  }

  /**
   * Undefined if it was cleaned up. Stamps fall on the way, so that no writer can make it a circle. A batch
   * of another branch does not count, because copies get it at different times.
   */
  #before(cell: Cell, { seq, id }: Tally): Cell | undefined {
    const batches = this.#store.find(cell.slot, seq)
    const batch = batches.find((one) => equalBytes(one.id.subarray(0, shortIdBytes), id))
    const head = batch && decodeHead(batch.head)
    if (batch === undefined || !head?.ok || head.value.stamp >= cell.stamp) return undefined
    const later = this.#store.batch(cell.place)
    if (later === undefined || !this.#logs.branches.leadsTo(cell.slot, batch, later))
      return undefined
    const { place } = batch
    const marks = this.#batches.marksOf(place)
    const at = marks.findIndex(({ kind, name }) => kind === 'add' && equalBytes(name, cell.name))
    return at < 0 ? undefined : { ...cell, stamp: head.value.stamp, place, at }
  }
}

/** The stamp of the value or deletion of an entry, or 0. */
function resetOf(changes: readonly Placed[]): number {
  return changes.find(({ cell }) => cell.slot === 0)?.cell.stamp ?? 0
}
