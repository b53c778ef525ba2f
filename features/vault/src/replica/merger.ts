// Merges batches into the entries, and notes in the journal what that does to them.

import { ByteReader, ByteWriter } from '@myelin/base'
import { type BatchHead, decodeHead } from '../batches/batch.ts'
import { isCleaned, type MarkedContent, readMarks } from '../batches/content.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import type { Cell, LogNumber, StoredBatch } from '../ports.ts'
import type { Verdict } from '../rights/permissions.ts'
import { Correction, type CorrectionParts } from './correction.ts'
import { effectsOf } from './effects.ts'
import { slotOf } from './entries.ts'
import { storedBatches } from './stored-batches.ts'
import type { Verdicts } from './verdicts.ts'

export interface MergerParts extends CorrectionParts {
  readonly keys: DataKeys
  readonly verdicts: Pick<Verdicts, 'of'>
  /** The greatest stamp in the store. */
  readonly newestStamp: number
  lacksKeyOf(position: number, epoch: number): boolean
}

export interface AppendedBatch extends Pick<StoredBatch, 'log' | 'place' | 'content'> {
  readonly head: BatchHead
  /** Undefined if it has no changes. */
  readonly marked: MarkedContent | undefined
}

type Placed = Omit<AppendedBatch, 'marked'>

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
    const { store, journal, lacksKeyOf } = this.#parts
    const { head, marked, place, content } = batch
    const isNewest = head.stamp > this.#newestStamp
    this.#newestStamp = Math.max(this.#newestStamp, head.stamp)
    if (marked === undefined) {
      journal.noteBatch(place, undefined)
      return []
    }
    const kept = this.#merge(batch, marked, verdict)
    const lacksKey = lacksKeyOf(batch.place, head.epoch)
    if (lacksKey && this.#waitingFrom() === undefined) this.#keepWaitingFrom(place)
    const isUnread = (at: number) => journal.noteAt({ place: at, step: 0 }) === 'unread'
    const merged = { marks: marked.marks, kept, isNewest, isUnread }
    journal.noteBatch(place, lacksKey || isCleaned(content) ? 'unread' : effectsOf(store, merged))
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
      if (this.#parts.lacksKeyOf(batch.place, head.value.epoch)) waitingFrom ??= place
      else if (!isCleaned(batch.content)) correction.reveal(place)
    }
    this.#keepWaitingFrom(waitingFrom)
  }

  /** Makes the entries follow from the batches that count at present. */
  mergeAgain(correction: Correction): void {
    const { store, journal } = this.#parts
    // What counts no more goes first, because older changes take its place.
    let hasRemoved = false
    for (const [batch, verdict] of this.#batches())
      if (!isWhole(verdict) && this.#unmerge(batch, verdict, correction)) hasRemoved = true
    const changing = (name: Uint8Array) => correction.touch(name)
    for (const [batch, verdict] of this.#batches()) {
      const wasWhole =
        store.record(limitedRecord(batch.log)) === undefined && journal.covers(batch.place)
      const marked = wasWhole && !hasRemoved ? undefined : marksOf(batch)
      if (marked === undefined) continue
      // Nearly all batches are merged already, and a look at each of their entries takes long.
      if (!wasWhole || marked.marks.some(({ name }) => correction.mayHave(name)))
        this.#merge(batch, marked, verdict, changing)
    }
  }

  /** The same for a store whose entries cannot be trusted. */
  mergeAnew(correction: Correction): void {
    correction.reset()
    this.#parts.store.clearCells()
    for (const [batch, verdict] of this.#batches()) {
      const marked = marksOf(batch)
      if (marked !== undefined) this.#merge(batch, marked, verdict)
    }
  }

  /** Removes the cells of changes that do not count. Returns whether there were any. */
  #unmerge(batch: Placed, verdict: Verdict, correction: Correction): boolean {
    const { store, entries } = this.#parts
    const { log, place } = batch
    let hasRemoved = false
    for (const [at, mark] of marksOf(batch)?.marks.entries() ?? []) {
      const cell = store.cell({ name: mark.name, slot: slotOf(mark, log, place, at) })
      if (cell?.place !== place || cell.at !== at) continue
      if (entries.isMerged(cell, verdict)) continue
      correction.touch(mark.name)
      store.removeCell(cell)
      hasRemoved = true
    }
    this.#noteLimited(log)
    return hasRemoved
  }

  #noteLimited(log: LogNumber): void {
    const { store } = this.#parts
    const name = limitedRecord(log)
    if (store.record(name) === undefined) store.keepRecord(name, Uint8Array.of(1))
  }

  *#batches(): Generator<readonly [Placed, Verdict]> {
    const { store, verdicts } = this.#parts
    for (const [batch, head] of storedBatches(store)) yield [{ ...batch, head }, verdicts.of(batch)]
  }

  #merge(
    batch: Placed,
    marked: MarkedContent,
    verdict: Verdict,
    changing?: (name: Uint8Array) => void,
  ): readonly Cell[] {
    if (!isWhole(verdict)) this.#noteLimited(batch.log)
    if (verdict.kind !== 'accepted') return []
    const mayChange = verdict.isWhole ? undefined : verdict.mayChange
    return this.#parts.entries.merge(batch, marked, {
      mayChange,
      isErased: verdict.isErased,
      changing,
    })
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

function isWhole(verdict: Verdict): boolean {
  return verdict.kind === 'accepted' && verdict.isWhole && verdict.isErased === undefined
}

function marksOf({ content }: Placed): MarkedContent | undefined {
  const marked = readMarks(content)
  return marked.ok ? marked.value : undefined
}

/** It exists for a log of which some change has not counted at some time. */
function limitedRecord(log: LogNumber): string {
  return `limited/${log}`
}
