// The entries of a vault: for each key the place of its newest change. Pure function of the batches
// that count, in whatever order they came.

import { compareBytes, equalBytes } from '@myelin/base'
import { type Batch, decodeHead } from '../batches/batch.ts'
import {
  type Change,
  type ChangeKind,
  type ChangeMark,
  keyIn,
  type MarkedContent,
  openChange,
  readMarks,
  saltAt,
} from '../batches/content.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import { batchChangesMax } from '../limits.ts'
import type { Cell, ChangePosition, LogNumber, StoredBatch, VaultStore } from '../ports.ts'
import type { Verdict } from '../rights/permissions.ts'
import { type CounterLogs, Counters } from './counters.ts'
import { currentCells, isEndedBy } from './current-cells.ts'
import { OpenBatches } from './open-batches.ts'
import { storedPositions } from './stored-batches.ts'

/** The key and the value of a change, and the salt of their commitment. */
export interface Piece {
  readonly bytes: Uint8Array
  readonly salt: Uint8Array
}

/** A change with its place. */
export interface PlacedChange extends Change {
  readonly cell: Cell
}

type KeyTest = (key: string) => boolean

export interface MergeOptions {
  /** For a writer that may change only some keys. */
  readonly mayChange?: KeyTest | undefined
  /** Tells the changes that a checkpoint has erased. */
  readonly isErased?: ((at: number) => boolean) | undefined
  /** Called before an entry may change. It makes the merge slower. */
  readonly changing?: ((name: Uint8Array) => void) | undefined
}

const noBytes = new Uint8Array(0)

export class Entries {
  readonly counters: Counters
  readonly #store: VaultStore
  readonly #keys: DataKeys
  readonly #open: OpenBatches

  constructor(store: VaultStore, keys: DataKeys, logs: CounterLogs) {
    this.#store = store
    this.#keys = keys
    this.#open = new OpenBatches(store, keys)
    this.counters = new Counters(
      store,
      {
        marksOf: (place) => this.#open.at(place).marks,
        tallyOf: ({ place, at }) => this.#open.at(place).tallyAt?.(at),
        changeOf: (cell) => this.changeOf(cell),
      },
      logs,
    )
  }

  /** Merges a batch. Returns the changes that are the newest of their keys. */
  merge(
    batch: Pick<Batch, 'head'> & Pick<StoredBatch, 'log' | 'place'>,
    { marks }: MarkedContent,
    { mayChange, isErased, changing }: MergeOptions = {},
  ): readonly Cell[] {
    const { log, place } = batch
    const { stamp } = batch.head
    const kept: Cell[] = []
    for (const [at, mark] of marks.entries()) {
      if (isErased?.(at) === true) continue
      if (mayChange !== undefined && !this.isPermitted({ place, at }, mayChange)) continue
      const cell = { name: mark.name, slot: slotOf(mark, log, place, at), stamp, place, at }
      if (changing !== undefined && !this.#mayWin(cell)) continue
      changing?.(mark.name)
      if (this.#keep(cell)) kept.push(cell)
    }
    return kept
  }

  /**
   * For a writer that may change only some keys. What a reader cannot open does not count, or any entry
   * could be erased with it. An agent without keys cannot tell.
   */
  isPermitted({ place, at }: Pick<Cell, 'place' | 'at'>, mayChange: KeyTest): boolean {
    const change = this.#changeAt(place, at)
    return change === undefined ? this.#keys.isEmpty : mayChange(change.key)
  }

  /** Whether a change counts by the verdict on its batch. */
  isMerged(change: ChangePosition, verdict: Verdict): boolean {
    if (verdict.kind !== 'accepted' || verdict.isErased?.(change.at) === true) return false
    return verdict.isWhole || this.isPermitted(change, verdict.mayChange)
  }

  /** Whether a batch that can be read has changes that are not permitted. */
  oversteps(place: number, mayChange: KeyTest): boolean {
    const { marks, plain, has } = this.#open.at(place)
    const oversteps = (at: number) => has(at) && !this.isPermitted({ place, at }, mayChange)
    return plain !== undefined && marks.some((_, at) => oversteps(at))
  }

  /** The changes that make up an entry at present, the value first. */
  changesOf(key: string): readonly PlacedChange[] {
    return this.#changes(this.#store.cells(this.#keys.nameOf(key)))
  }

  /** The number of damaged batches that entries are known to need. */
  get damagedBatches(): number {
    return this.#store.damaged ?? 0
  }

  /** As `changesOf`, for a reader. Throws `VAULT_STORE` if one of the changes is damaged. */
  wholeChangesOf(key: string): readonly PlacedChange[] {
    const cells = currentCells(this.#store, this.#store.cells(this.#keys.nameOf(key)))
    const changes = cells.map(
      (cell) => this.changeOf(cell) ?? this.#store.requireBatch?.(cell.place),
    )
    return this.counters.afterReset(changes.filter((change) => change !== undefined))
  }

  /** The changes of a batch that entries consist of at present. */
  currentIn(place: number): readonly Cell[] {
    const { marks, log } = this.#open.at(place)
    return marks.flatMap((mark, at) => {
      const { name } = mark
      const slot = slotOf(mark, log, place, at)
      const own = this.#store.cell({ name, slot })
      if (own?.place !== place || own.at !== at) return []
      const value = slot === 0 ? undefined : this.#store.cell({ name, slot: 0 })
      return value === undefined || !isEndedBy(this.#store, own, value) ? [own] : []
    })
  }

  /** All changes of an entry that are still there, the oldest first. */
  history(key: string): readonly PlacedChange[] {
    const name = this.#keys.nameOf(key)
    const found = this.changesIn(1, this.#store.size, (mark) => equalBytes(mark.name, name))
    return [...found].sort((a, b) => a.cell.stamp - b.cell.stamp)
  }

  /** The changes in a range of places, in the order in which this copy has taken them. */
  changesIn(
    from: number,
    to: number,
    isWanted: (mark: ChangeMark, at: number) => boolean = () => true,
  ): readonly PlacedChange[] {
    const found: (PlacedChange | undefined)[] = []
    for (const place of positionsIn(this.#store, from, to)) {
      const batch = this.#store.batch(place)
      if (batch === undefined) continue
      const { log, head, content } = batch
      const marked = readMarks(content)
      if (!marked.ok || !marked.value.marks.some(isWanted)) continue
      const decoded = decodeHead(head)
      if (!decoded.ok) continue
      const { stamp } = decoded.value
      for (const [at, mark] of marked.value.marks.entries()) {
        if (!isWanted(mark, at)) continue
        const slot = slotOf(mark, log, place, at)
        found.push(this.changeOf({ name: mark.name, slot, stamp, place, at }))
      }
    }
    return found.filter((change) => change !== undefined)
  }

  /** Returns undefined if the content cannot be read or was deleted. */
  changeOf(cell: Cell): PlacedChange | undefined {
    const change = this.#changeAt(cell.place, cell.at)
    return change && { ...change, cell }
  }

  /** Returns undefined if the content cannot be read or was deleted. */
  changeAt(place: number, at: number): PlacedChange | undefined {
    const { marks, log, stamp } = this.#open.at(place)
    const mark = marks[at]
    return (
      mark &&
      this.changeOf({ name: mark.name, slot: slotOf(mark, log, place, at), stamp, place, at })
    )
  }

  /** The number of changes in a batch. Undefined if it is missing or damaged. */
  countIn(place: number): number | undefined {
    const { isSound, marks } = this.#open.at(place)
    return isSound ? marks.length : undefined
  }

  /**
   * The keys of all changes of a batch, and whether they exist afterwards. Nothing is compared with its
   * marks, which takes most of the time, so this is only for batches that this agent has written.
   */
  ownKeysIn(place: number): readonly (readonly [key: string, isThere: boolean])[] | undefined {
    const { marks, plain, has } = this.#open.at(place)
    if (plain === undefined || !marks.every((_, at) => has(at))) return undefined
    return marks.map(({ kind, from, to }) => [keyIn(plain.subarray(from, to)), kind !== 'delete'])
  }

  /** Whether a key of this agent opens a batch. */
  opens(position: number): boolean {
    return this.#open.at(position).plain !== undefined
  }

  kindOf(cell: Cell): ChangeKind | undefined {
    return this.#open.at(cell.place).marks[cell.at]?.kind
  }

  logOf(place: number): LogNumber {
    return this.#open.at(place).log
  }

  #mayWin({ name, slot, stamp, place }: Cell): boolean {
    const known = this.#store.cell({ name, slot })
    return known === undefined || (known.stamp <= stamp && known.place !== place)
  }

  #changes(cells: readonly Cell[]): readonly PlacedChange[] {
    const current = currentCells(this.#store, cells)
    const changes = current.map((cell) => this.changeOf(cell))
    return this.counters.afterReset(changes.filter((change) => change !== undefined))
  }

  /** Equal stamps are decided by the ids of the batches, so that all replicas agree. */
  #keep(cell: Cell): boolean {
    const stays = this.#store.keepCell(cell)
    if (stays.place === cell.place) return stays.at === cell.at
    if (stays.stamp !== cell.stamp) return false
    // The other one is missing in a damaged store.
    const [ours, theirs] = [cell, stays].map(({ place }) => this.#store.batch(place)?.id ?? noBytes)
    if (compareBytes(ours as Uint8Array, theirs as Uint8Array) < 0) return false
    this.#store.replaceCell(cell)
    return true
  }

  /** What opens the commitment to one change, for a proof. */
  pieceOf({ place, at }: Pick<Cell, 'place' | 'at'>): Piece | undefined {
    const { marks, plain, salts, has } = this.#open.at(place)
    const mark = marks[at]
    if (mark === undefined || plain === undefined || !has(at)) return undefined
    return { bytes: plain.subarray(mark.from, mark.to), salt: saltAt(salts, at) }
  }

  #changeAt(place: number, at: number): Change | undefined {
    const piece = this.pieceOf({ place, at })
    const { marks } = this.#open.at(place)
    const mark = marks[at] as ChangeMark
    const change = piece && openChange(mark, piece.bytes, piece.salt)
    // Permissions are about the key, and entries are found by the name.
    return change && equalBytes(this.#keys.nameOf(change.key), mark.name) ? change : undefined
  }

  /** Call this after new data keys have arrived, and after batches were replaced or removed. */
  forget(): void {
    this.#open.forget()
    this.counters.forget()
  }
}

/** Whether some entry consists of a change of this batch at present. */
export function isCurrent(store: VaultStore, { place, content }: StoredBatch): boolean {
  const marked = readMarks(content)
  const { marks } = marked.ok ? marked.value : { marks: [] }
  return marks.some(({ name }) =>
    currentCells(store, store.cells(name)).some((cell) => cell.place === place),
  )
}

function positionsIn(store: VaultStore, from: number, to: number): readonly number[] {
  if (from <= 1 && to >= store.size) return storedPositions(store)
  return Array.from({ length: Math.max(0, to - from + 1) }, (_, i) => from + i)
}

/** Sums have a slot for each log, and updates one for themselves. */
export function slotOf({ kind }: ChangeMark, log: LogNumber, place: number, at: number): number {
  if (kind === 'add') return log
  return kind === 'append' ? -(place * batchChangesMax + at) : 0
}
