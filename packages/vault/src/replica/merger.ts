// Merges batches into the entries, and notes in the journal what that does to them.

import { ByteReader, ByteWriter } from '@myelin/base'
import { type BatchHead, decodeHead } from '../batches/batch.ts'
import { isCleaned, type MarkedContent, readMarks } from '../batches/content.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import type { Cell, StoredBatch } from '../ports.ts'
import type { Verdict } from '../rights/permissions.ts'
import { Correction, type CorrectionParts } from './correction.ts'
import { effectsOf } from './effects.ts'
import { slotOf } from './entries.ts'

export interface MergerParts extends CorrectionParts {
  readonly keys: DataKeys
  /** The greatest stamp in the store. */
  readonly newestStamp: number
  /** What is withdrawn or gone counts as refused. */
  verdictOf(batch: StoredBatch): Verdict
}

export interface AppendedBatch extends Pick<StoredBatch, 'log' | 'place' | 'content'> {
  readonly head: BatchHead
  /** Undefined if it has no changes. */
  readonly marked: MarkedContent | undefined
}

/** The first place with a batch that waits for its key. */
const waitingRecord = 'keyless-from'

/** All calls belong into a change of the store. */
export class Merger {
  readonly #parts: MergerParts
  #newestStamp: number
  /** The numbers of the data keys that were here when batches were last revealed. */
  #epochs: ReadonlySet<number>

  constructor(parts: MergerParts) {
    this.#parts = parts
    this.#newestStamp = parts.newestStamp
    this.#epochs = epochsOf(parts.keys)
  }

  /** Merges the batch that was appended last. Returns the changes that are the newest of their keys. */
  take(batch: AppendedBatch, verdict: Verdict): readonly Cell[] {
    const { store, journal, keys } = this.#parts
    const { head, marked, place, content } = batch
    const isNewest = head.stamp > this.#newestStamp
    this.#newestStamp = Math.max(this.#newestStamp, head.stamp)
    if (marked === undefined) {
      journal.noteBatch(place, undefined)
      return []
    }
    const kept = this.#merge(batch, marked, verdict)
    const lacksKey = !keys.opens(head.epoch)
    if (lacksKey && this.#waitingFrom() === undefined) this.#keepWaitingFrom(place)
    const isUnread = lacksKey || isCleaned(content)
    const { marks } = marked
    journal.noteBatch(place, isUnread ? 'unread' : effectsOf(store, { marks, kept, isNewest }))
    return kept
  }

  /** Runs work that changes entries without a new batch. */
  correct(work: (correction: Correction) => void): void {
    const correction = new Correction(this.#parts)
    work(correction)
    correction.finish()
  }

  /** Reveals the batches whose keys have arrived. */
  revealOpened(correction: Correction): void {
    const { store, journal, keys } = this.#parts
    // What the copy took before it had a journal has no notes.
    for (let place = 1; place <= store.size && !journal.covers(place); place += 1) {
      const batch = store.batch(place)
      const head = batch && decodeHead(batch.head)
      if (head?.ok && keys.opens(head.value.epoch) && !this.#epochs.has(head.value.epoch))
        correction.reveal(place)
    }
    this.#epochs = epochsOf(keys)
    let waitingFrom: number | undefined
    for (let place = this.#waitingFrom() ?? store.size + 1; place <= store.size; place += 1) {
      const isUnread = journal.noteAt({ place, step: 0 }) === 'unread'
      const batch = isUnread ? store.batch(place) : undefined
      const head = batch && decodeHead(batch.head)
      if (batch === undefined || !head?.ok) continue
      if (!keys.opens(head.value.epoch)) waitingFrom ??= place
      else if (!isCleaned(batch.content)) correction.reveal(place)
    }
    this.#keepWaitingFrom(waitingFrom)
  }

  /** Makes the entries follow from the batches that count at present. */
  mergeAgain(correction: Correction): void {
    const { store, entries } = this.#parts
    // What counts no more goes first, because older changes take its place.
    for (const [batch, marked, verdict] of this.#batches()) {
      if (verdict.kind === 'accepted' && verdict.isWhole) continue
      for (const [at, mark] of marked.marks.entries()) {
        const { log, place } = batch
        if (verdict.kind === 'accepted' && entries.isPermitted({ place, at }, verdict.mayChange))
          continue
        const cell = store.cell({ name: mark.name, slot: slotOf(mark, log, place, at) })
        if (cell?.place !== place || cell.at !== at) continue
        correction.touch(mark.name)
        store.removeCell(cell)
      }
    }
    for (const [batch, marked, verdict] of this.#batches())
      this.#merge(batch, marked, verdict, (name) => correction.touch(name))
  }

  /** The same for a store whose entries cannot be trusted. */
  mergeAnew(correction: Correction): void {
    correction.reset()
    this.#parts.store.clearCells()
    for (const [batch, marked, verdict] of this.#batches()) this.#merge(batch, marked, verdict)
  }

  *#batches(): Generator<readonly [Placed, MarkedContent, Verdict]> {
    const { store, verdictOf } = this.#parts
    for (let place = 1; place <= store.size; place += 1) {
      const batch = store.batch(place)
      if (batch === undefined) continue
      const [head, marked] = [decodeHead(batch.head), readMarks(batch.content)]
      if (head.ok && marked.ok)
        yield [{ log: batch.log, place, head: head.value }, marked.value, verdictOf(batch)]
    }
  }

  #merge(
    batch: Placed,
    marked: MarkedContent,
    verdict: Verdict,
    changing?: (name: Uint8Array) => void,
  ): readonly Cell[] {
    if (verdict.kind !== 'accepted') return []
    const mayChange = verdict.isWhole ? undefined : verdict.mayChange
    return this.#parts.entries.merge(batch, marked, { mayChange, changing })
  }

  #waitingFrom(): number | undefined {
    const record = this.#parts.store.record(waitingRecord)
    return record && new ByteReader(record).u53()
  }

  #keepWaitingFrom(place: number | undefined): void {
    const { store } = this.#parts
    if (place === undefined) store.removeRecord(waitingRecord)
    else store.keepRecord(waitingRecord, new ByteWriter(8).u53(place).finish())
  }
}

function epochsOf(keys: DataKeys): ReadonlySet<number> {
  return new Set(keys.isEmpty ? [] : keys.entries().map(([epoch]) => epoch))
}

type Placed = Pick<AppendedBatch, 'log' | 'place' | 'head'>
