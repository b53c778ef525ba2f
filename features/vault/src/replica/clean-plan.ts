// Finds what a copy can do without. Of each entry, it keeps what that consists of, and what it consisted
// of at a given time. A deletion can go too, together with all else that names its entry.

import { hexEncode, RecentMap } from '@myelin/base'
import type { BatchHead } from '../batches/batch.ts'
import { bitsOf, hasBit, setBit } from '../batches/bits.ts'
import { type ChangeMark, readMarks, talliesAt } from '../batches/content.ts'
import { snapshotsMax } from '../limits.ts'
import type { Cell, ChangePosition, StoredBatch, VaultStore } from '../ports.ts'
import type { Permissions } from '../rights/permissions.ts'
import { Causality } from './causality.ts'
import { currentCells, headAt } from './current-cells.ts'
import { slotOf } from './entries.ts'
import { PastEntries } from './past-entries.ts'
import type { Replica } from './replica.ts'
import { forEachBatch, storedPositions } from './stored-batches.ts'

export interface Copy {
  readonly replica: Replica
  readonly store: VaultStore
  readonly permissions: Permissions
}

/** Sets of the changes of one batch. */
export interface Unneeded {
  readonly count: number
  /** Those whose values this copy can delete by itself. */
  readonly values: Uint8Array
  /** Those that an owner can declare gone. */
  readonly changes: Uint8Array
  /** Whether that takes a checkpoint, because one is a deletion. */
  hasDeletion: boolean
}

interface Entry {
  readonly value: Cell | undefined
  /** By slot. */
  readonly current: ReadonlyMap<number, Cell>
  readonly all: ReadonlyMap<number, Cell>
  readonly newestStamp: number
}

/** By the positions of the batches. */
export type CleanPlan = ReadonlyMap<number, Unneeded>

export async function planCleaning(
  copy: Copy,
  beforeStamp: number,
  isOwner: boolean,
): Promise<CleanPlan> {
  return await new Planning(copy, beforeStamp, isOwner).run()
}

class Planning {
  readonly #copy: Copy
  readonly #before: number
  readonly #isOwner: boolean
  readonly #isDisputed: boolean
  readonly #causality: Causality
  readonly #plan = new Map<number, Unneeded>()
  readonly #past: PastEntries
  /** Deletions that are all that their entries consist of, by name. */
  readonly #deletions = new Map<string, ChangePosition>()
  /** When the rights of each agent were last changed. */
  readonly #permitted = new Map<string, number>()
  #entries = new RecentMap<string, Entry>(snapshotsMax)
  #heads = new RecentMap<number, BatchHead | undefined>(snapshotsMax)

  constructor(copy: Copy, beforeStamp: number, isOwner: boolean) {
    this.#copy = copy
    this.#isOwner = isOwner
    this.#isDisputed = copy.replica.gaps.disputed().length > 0
    this.#before = beforeStamp
    this.#causality = new Causality(copy.replica.gaps)
    this.#past = new PastEntries(copy.store, (cell) => this.#release(cell))
    for (const { agent, stamp } of copy.replica.permits.all()) this.#permitted.set(agent, stamp)
  }

  async run(): Promise<CleanPlan> {
    const { store, replica } = this.#copy
    const positions = storedPositions(store)
    if (replica.logs.all().length > 1)
      await forEachBatch(store, positions, (_, head) => this.#causality.add(head))
    // Entries change between the steps.
    const forget = () => {
      this.#entries = new RecentMap(snapshotsMax)
    }
    await forEachBatch(store, positions, (batch, head) => this.#look(batch, head), forget)
    this.#past.end()
    if (this.#deletions.size > 0)
      await forEachBatch(store, storedPositions(store), (batch, head) =>
        this.#keepDeletions(batch, head),
      )
    for (const { place: position, at } of this.#deletions.values()) {
      const unneeded = this.#plan.get(position) as Unneeded
      setBit(unneeded.changes, at)
      unneeded.hasDeletion = true
    }
    return this.#plan
  }

  #look(batch: StoredBatch, head: BatchHead): void {
    const { replica } = this.#copy
    const { log, place: position } = batch
    const { stamp } = head
    const marks = stamp < this.#before && !replica.gaps.isGone(head) ? changesOf(batch) : []
    const unneeded = () => {
      const count = marks.length
      const known = this.#plan.get(position)
      const one = known ?? {
        count,
        values: bitsOf(count),
        changes: bitsOf(count),
        hasDeletion: false,
      }
      if (known === undefined) this.#plan.set(position, one)
      return one
    }
    const isDropped = marks.length > 0 ? replica.verdicts.droppedIn(batch, head) : undefined
    for (const [at, mark] of marks.entries()) {
      const cell = {
        name: mark.name,
        slot: slotOf(mark, log, position, at),
        stamp,
        place: position,
        at,
      }
      const name = hexEncode(mark.name)
      const entry = this.#entryOf(name, mark.name)
      const isCurrent = isSame(entry.current.get(cell.slot), cell)
      if (isCurrent && mark.kind === 'delete' && entry.current.size === 1) {
        unneeded()
        this.#deletions.set(name, { place: position, at })
      }
      const isRecent = entry.newestStamp >= this.#before
      if (isCurrent && !isRecent) continue
      // Dropped work can be recovered until its revocation is as old as the rest.
      if (isDropped?.(at) && this.#mayCountLater(head)) continue
      unneeded()
      // What has replaced it is too new, but something else may have replaced it before.
      if (isRecent && replica.verdicts.isMerged(batch, at)) this.#past.add(cell)
      else this.#release(cell)
    }
  }

  /** Call this for a change that was no part of its entry at the time. */
  #release(cell: Cell): void {
    const { replica } = this.#copy
    const { value, current, all } = this.#entryOf(hexEncode(cell.name), cell.name)
    if (isSame(current.get(cell.slot), cell)) return
    // A reset that this copy does not know yet would need the single amounts of a sum.
    if (
      cell.slot > 0 &&
      !this.#isOwner &&
      cell.stamp > (value?.stamp ?? 0) &&
      current.has(cell.slot)
    )
      return
    const { values, changes } = this.#plan.get(cell.place) as Unneeded
    const head = this.#headAt(cell.place)
    const reset = value && this.#headAt(value.place)
    if (value === undefined || reset === undefined || head === undefined) {
      for (const bits of [values, changes]) setBit(bits, cell.at)
      return
    }
    // A concurrent snapshot lets an update count again unless an owner has listed it, and then it needs its value.
    if (cell.slot < 0 && !this.#isOwner && all.has(cell.slot)) return
    const sum = cell.slot > 0 ? all.get(cell.slot) : undefined
    // A sum that began before a reset which its writer did not know is counted from its single amounts.
    if (sum !== undefined && cell.stamp > value.stamp && !this.#had(sum.place, reset)) return
    // Without the deletion, a later sum of this writer would bring the old amounts back.
    if (!isSame(sum, cell) || !this.#mayAddWithout(head, reset)) setBit(changes, cell.at)
    // An owner that lacks this change may erase the deletion, and then it counts.
    const mayReturn =
      replica.entries.kindOf(value) === 'delete' &&
      !this.#causality.had(reset, head) &&
      !replica.gaps.covers(head)
    if (!mayReturn) setBit(values, cell.at)
  }

  /** Whether the writer of a log may go on adding, and is not known to have had a reset. */
  #mayAddWithout(head: BatchHead, reset: BatchHead): boolean {
    const { replica, permissions } = this.#copy
    const writer = replica.logs.agentOf(head.writer)
    if (!permissions.may(writer, 'write', 0)) return false
    const ends = replica.logs.endsOf(replica.logs.find(head)?.number ?? 0)
    return !ends.every((end) => this.#causality.had({ ...head, ...end }, reset))
  }

  /** A deletion stays while another change of its entry does. */
  #keepDeletions(batch: StoredBatch, head: BatchHead): void {
    const { gaps } = this.#copy.replica
    if (gaps.isGone(head)) return
    const [planned, isErased] = [this.#plan.get(batch.place), gaps.erasedIn(head, batch.id)]
    for (const [at, mark] of changesOf(batch).entries()) {
      if ((planned !== undefined && hasBit(planned.changes, at)) || isErased?.(at)) continue
      const name = hexEncode(mark.name)
      if (!isSame(this.#deletions.get(name), { place: batch.place, at }))
        this.#deletions.delete(name)
    }
  }

  /**
   * Without a key, a permitted change can look like one that is not. And a disputed checkpoint may
   * have erased what it has replaced.
   */
  #mayCountLater({ writer }: BatchHead): boolean {
    const { logs, neededKey } = this.#copy.replica
    if (this.#isDisputed) return true
    return (this.#permitted.get(logs.agentOf(writer)) ?? 0) >= this.#before || neededKey.isMissing
  }

  #had(position: number, earlier: BatchHead): boolean {
    const later = this.#headAt(position)
    return later !== undefined && this.#causality.had(later, earlier)
  }

  #headAt(position: number): BatchHead | undefined {
    return this.#heads.take(position, () => headAt(this.#copy.store, position))
  }

  #entryOf(id: string, name: Uint8Array): Entry {
    const { store } = this.#copy
    return this.#entries.take(id, () => {
      const cells = store.cells(name)
      const bySlot = (some: readonly Cell[]) => new Map(some.map((cell) => [cell.slot, cell]))
      const [all, current] = [bySlot(cells), bySlot(currentCells(store, cells))]
      const newestStamp = cells.reduce((newest, { stamp }) => Math.max(newest, stamp), 0)
      return { value: all.get(0), current, all, newestStamp }
    })
  }
}

/** Without the tallies. */
export function changesOf({ content }: StoredBatch): readonly ChangeMark[] {
  const marked = readMarks(content)
  if (!marked.ok) return []
  const { marks } = marked.value
  return talliesAt(marks) < 0 ? marks : marks.slice(0, -1)
}

function isSame(a: ChangePosition | undefined, b: ChangePosition): boolean {
  return a?.place === b.place && a.at === b.at
}
