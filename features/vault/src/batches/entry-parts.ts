// What the changes of an entry amount to: the newest value, and what has been added to it since.

import type { Change } from './content.ts'
import { decodeStored, decodeSum } from './value-codec.ts'

/** `changes` are those that make up the entry at present. Undefined if it does not exist. */
export function entryValue(changes: readonly Change[]): unknown {
  const stored = changes.find(({ kind }) => kind === 'set')
  const value = stored && decodeStored(stored.value)
  const sums = changes.filter(({ kind }) => kind === 'add').map((one) => decodeSum(one.value))
  if (sums.length === 0) return value
  // Rounding depends on the order, and each copy numbers the writers in its own way.
  sums.sort((a, b) => a - b)
  // A writer that did not know of the value has added later, and the last writer wins.
  return sums.reduce((total, sum) => total + sum, typeof value === 'number' ? value : 0)
}

/** Whether an amount can be added: the entry is a number, or does not exist. */
export function isCountable(changes: readonly Change[]): boolean {
  const value = entryValue(changes)
  if (value !== undefined) return typeof value === 'number'
  return !changes.some(({ kind }) => kind === 'append')
}
