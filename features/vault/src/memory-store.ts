// A vault in memory, for agents without a home, browsers and simulations.

import { hexEncode } from '@myelin/base'
import { isPermits } from './batches/content.ts'
import type {
  Cell,
  JournalStep,
  LogEnd,
  LogNumber,
  NoteSeries,
  StoredBatch,
  StoredLog,
  StoredNote,
  VaultStore,
} from './ports.ts'

export class MemoryVaultStore implements VaultStore {
  readonly #records = new Map<string, Uint8Array>()
  readonly #logs: StoredLog[] = []
  readonly #ends = new Map<LogNumber, readonly LogEnd[]>()
  readonly #batches: (StoredBatch | undefined)[] = []
  readonly #places = new Map<LogNumber, number[]>()
  /** Logs in which a batch came after one with a greater number. */
  readonly #unordered = new Set<LogNumber>()
  /** By log and number. */
  readonly #found = new Map<string, readonly StoredBatch[]>()
  /** By name and slot. */
  readonly #cells = new Map<string, Map<number, Cell>>()
  /** In the order of their steps. */
  readonly #notes: Record<NoteSeries, StoredNote[]> = { effects: [], eras: [] }
  readonly #keyPages = new Map<number, Uint8Array>()

  /** Logs whose positions include those of removed batches. */
  readonly #sparse = new Set<LogNumber>()
  #hadUpdates = false

  get size(): number {
    return this.#batches.length
  }

  write(change: () => void): void {
    change()
  }

  async settled(): Promise<void> {}

  async close(): Promise<void> {}

  record(name: string): Uint8Array | undefined {
    return this.#records.get(name)
  }

  keepRecord(name: string, value: Uint8Array): void {
    this.#records.set(name, value)
  }

  removeRecord(name: string): void {
    this.#records.delete(name)
  }

  logs(): readonly StoredLog[] {
    return this.#logs
  }

  addLog(log: StoredLog): void {
    this.#logs.push(log)
  }

  ends(): readonly LogEnd[] {
    return [...this.#ends.values()].flat()
  }

  keepEnds(log: LogNumber, ends: readonly LogEnd[]): void {
    this.#ends.set(log, ends)
  }

  append(batch: StoredBatch): void {
    this.#batches[batch.place - 1] = batch
    const places = this.#positionsOf(batch.log)
    this.#places.set(batch.log, places)
    if ((this.batch(places.at(-1) ?? 0)?.seq ?? 0) > batch.seq) this.#unordered.add(batch.log)
    places.push(batch.place)
    this.#index(batch, [batch])
  }

  replaceBatch(batch: StoredBatch): void {
    this.#batches[batch.place - 1] = batch
    this.#index(batch, [batch])
  }

  removeBatch(place: number): void {
    const batch = this.#batches[place - 1]
    if (batch === undefined) return
    this.#sparse.add(batch.log)
    this.#batches[place - 1] = undefined
    this.#index(batch, [])
    const step = { place, step: 0 }
    if (this.note('effects', step) !== undefined)
      this.#notes.effects.splice(this.#countUpTo('effects', step) - 1, 1)
  }

  batch(place: number): StoredBatch | undefined {
    return this.#batches[place - 1]
  }

  ids(from: number, count: number): readonly Uint8Array[] {
    const found = this.#batches.slice(from - 1, from - 1 + count)
    return found.filter((batch) => batch !== undefined).map(({ id }) => id)
  }

  find(log: LogNumber, seq: number): readonly StoredBatch[] {
    return this.#found.get(`${log}/${seq}`) ?? []
  }

  placesAfter(log: LogNumber, seq: number, limit: number): readonly number[] {
    const places = this.#positionsOf(log)
    const isLater = (place: number) => (this.batch(place)?.seq ?? 0) > seq
    if (this.#unordered.has(log)) return places.filter(isLater).slice(0, limit)
    const from = places.findLastIndex((place) => !isLater(place)) + 1
    return places.slice(from, from + limit)
  }

  permitPlaces(log: LogNumber): readonly number[] {
    const permits = this.#batchesOf(log).filter(({ content }) => isPermits(content))
    return permits.map(({ place }) => place)
  }

  note(series: NoteSeries, step: JournalStep): Uint8Array | undefined {
    const last = this.lastNote(series, step)
    return last?.place === step.place && last.step === step.step ? last.value : undefined
  }

  lastNote(series: NoteSeries, upTo: JournalStep): StoredNote | undefined {
    return this.#notes[series][this.#countUpTo(series, upTo) - 1]
  }

  keepNote(series: NoteSeries, { place, step }: JournalStep, value: Uint8Array): void {
    const replaced = this.note(series, { place, step }) === undefined ? 0 : 1
    const at = this.#countUpTo(series, { place, step }) - replaced
    this.#notes[series].splice(at, replaced, { place, step, value })
  }

  removeNotesFrom(place: number): void {
    for (const series of ['effects', 'eras'] as const)
      this.#notes[series].length = this.#countUpTo(series, { place, step: -1 })
  }

  keyPage(number: number): Uint8Array | undefined {
    return this.#keyPages.get(number)
  }

  keepKeyPage(number: number, sealed: Uint8Array | undefined): void {
    if (sealed === undefined) this.#keyPages.delete(number)
    else this.#keyPages.set(number, sealed)
  }

  clearKeyPages(): void {
    this.#keyPages.clear()
  }

  cells(name: Uint8Array, { hasUpdates = true } = {}): readonly Cell[] {
    const cells = this.#cells.get(hexEncode(name))
    if (cells === undefined) return []
    return [...cells.values()].filter(({ slot }) => hasUpdates || slot >= 0)
  }

  hasUpdates(): boolean {
    return this.#hadUpdates
  }

  cell({ name, slot }: Pick<Cell, 'name' | 'slot'>): Cell | undefined {
    return this.#cells.get(hexEncode(name))?.get(slot)
  }

  keepCell(cell: Cell): Cell {
    const known = this.cell(cell)
    if (known !== undefined && known.stamp >= cell.stamp) return known
    this.replaceCell(cell)
    return cell
  }

  replaceCell(cell: Cell): void {
    const name = hexEncode(cell.name)
    const cells = this.#cells.get(name) ?? new Map<number, Cell>()
    this.#cells.set(name, cells)
    cells.set(cell.slot, cell)
    this.#hadUpdates ||= cell.slot < 0
  }

  removeCell({ name, slot }: Pick<Cell, 'name' | 'slot'>): void {
    const cells = this.#cells.get(hexEncode(name))
    cells?.delete(slot)
    if (cells?.size === 0) this.#cells.delete(hexEncode(name))
  }

  *allCells(): Iterable<Cell> {
    for (const cells of this.#cells.values()) yield* cells.values()
  }

  clearCells(): void {
    this.#cells.clear()
  }

  /** The number of notes at a step or before it. */
  #countUpTo(series: NoteSeries, { place, step }: JournalStep): number {
    const notes = this.#notes[series]
    let [low, high] = [0, notes.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      const note = notes[middle] as StoredNote
      if ((note.place - place || note.step - step) <= 0) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Puts `now` into the index in place of a batch. */
  #index({ log, seq, place }: StoredBatch, now: readonly StoredBatch[]): void {
    const others = this.find(log, seq).filter((batch) => batch.place !== place)
    if (others.length + now.length === 0) this.#found.delete(`${log}/${seq}`)
    else this.#found.set(`${log}/${seq}`, [...others, ...now])
  }

  #positionsOf(log: LogNumber): number[] {
    const known = this.#places.get(log) ?? []
    if (!this.#sparse.delete(log)) return known
    const left = known.filter((position) => this.batch(position) !== undefined)
    this.#places.set(log, left)
    return left
  }

  #batchesOf(log: LogNumber): readonly StoredBatch[] {
    return this.#positionsOf(log).map((place) => this.#batches[place - 1] as StoredBatch)
  }
}
