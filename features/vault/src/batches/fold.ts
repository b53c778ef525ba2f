// Folds the changes of one batch: only the last value of a key counts, and amounts are added up. A
// transaction that cannot be done as it was meant is refused here, where the entries are known.

import { utf8Length } from '@myelin/base'
import { VaultError } from '../errors.ts'
import { batchChangesMax, contentBytesMax } from '../limits.ts'
import type { Change } from './content.ts'
import { entryValue, isCountable } from './entry-parts.ts'
import { decodeSum, encodeStored } from './value-codec.ts'

/** Changes that take effect together, or the content of a batch that is not encrypted. */
export type Work = readonly Change[] | Uint8Array

export interface FoldedChanges {
  /** Values, deletions and updates. */
  readonly changes: readonly Change[]
  /** What is added, by key. */
  readonly amounts: ReadonlyMap<string, number>
}

/** What a batch does to one entry. */
interface Folded {
  readonly value?: Change
  readonly amount?: number
  /** The number in the entry after that amount. */
  readonly total?: number
  readonly updates?: readonly Change[]
}

/** The contents of batches are filled up to here. */
const fullBytes = contentBytesMax / 4

/** How many of these, from the first on, can share a batch. */
export function sharingCount(waiting: readonly { readonly work: Work }[]): number {
  let [count, bytes, changes] = [0, 0, 0]
  const replaced = new Set<string>()
  for (const { work } of waiting) {
    if (work instanceof Uint8Array) return count || 1
    changes += work.length
    for (const { key, value } of work) bytes += utf8Length(key) + value.length
    // One place stays free for the tallies. A value ends the updates of its own batch, too.
    const isFull = bytes > fullBytes || changes >= batchChangesMax
    if (isFull || work.some(({ kind, key }) => kind === 'append' && replaced.has(key))) break
    for (const { kind, key } of work) if (kind === 'set' || kind === 'delete') replaced.add(key)
    count += 1
  }
  return count || 1
}

export class Folding {
  readonly #entryOf: (key: string) => readonly Change[]
  readonly #folded = new Map<string, Folded>()
  #isStrict = true

  /** `entryOf` tells what an entry consists of before this batch. */
  constructor(entryOf: (key: string) => readonly Change[]) {
    this.#entryOf = entryOf
  }

  /** Adds all changes of a transaction, or throws `VAULT_INPUT` and adds none. */
  add(changes: readonly Change[]): void {
    const staged = new Map<string, Folded>()
    for (const change of changes) {
      const { key } = change
      staged.set(key, this.#after(staged.get(key) ?? this.#folded.get(key) ?? {}, change))
    }
    for (const [key, folded] of staged) this.#folded.set(key, folded)
  }

  end(): FoldedChanges {
    const changes: Change[] = []
    const amounts = new Map<string, number>()
    for (const [key, { value, amount, updates = [] }] of this.#folded) {
      if (value !== undefined) changes.push(value)
      if (amount !== undefined) amounts.set(key, amount)
      changes.push(...updates)
    }
    return { changes, amounts }
  }

  /** Folds changes that were confirmed once, and so cannot be refused. */
  again(changes: readonly Change[]): FoldedChanges {
    this.#isStrict = false
    this.add(changes)
    return this.end()
  }

  #after(before: Folded, change: Change): Folded {
    const { kind, key } = change
    if (kind === 'add') return this.#afterAdding(before, key, decodeSum(change.value))
    if (kind !== 'append') return { value: change }
    if (before.value !== undefined)
      this.#refuse(key, 'cannot be set or deleted and then appended to in one transaction; use two')
    return { ...before, updates: [...(before.updates ?? []), change] }
  }

  #afterAdding(before: Folded, key: string, amount: number): Folded {
    const known = before.total ?? this.#numberIn(before, key)
    const total = known + amount
    const added = (before.amount ?? 0) + amount
    if (!Number.isFinite(total) || !Number.isFinite(added))
      this.#refuse(key, `is ${known}, and adding ${amount} gives no finite number`)
    else if (isRounded(known, amount))
      this.#refuse(key, `is ${known}, and adding ${amount} gives more digits than a number holds`)
    if (before.value === undefined) return { ...before, amount: added, total }
    return { value: { kind: 'set', key, value: encodeStored(total) }, total }
  }

  #numberIn({ value, updates = [] }: Folded, key: string): number {
    const entry = value === undefined ? [...this.#entryOf(key), ...updates] : [value]
    if (isCountable(entry)) return (entryValue(entry) as number | undefined) ?? 0
    this.#refuse(key, 'holds what is no number, so nothing can be added; set it to a number first')
    return 0
  }

  #refuse(key: string, problem: string): void {
    if (this.#isStrict)
      throw new VaultError('VAULT_INPUT', `the entry "${key.slice(0, 80)}" ${problem}`)
  }
}

/** Whole numbers are expected to count exactly, and fractions are not. */
function isRounded(known: number, amount: number): boolean {
  const total = known + amount
  if (!Number.isInteger(known) || !Number.isSafeInteger(amount)) return false
  return !Number.isSafeInteger(total) && BigInt(known) + BigInt(amount) !== BigInt(total)
}
