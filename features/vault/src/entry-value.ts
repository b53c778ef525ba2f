// Entries and changes as values. Whatever is returned here belongs to the caller.

import { compareBytes } from '@myelin/base'
import type { Change } from './batches/content.ts'
import { entryValue, isCountable } from './batches/entry-parts.ts'
import { decodeStored, decodeSum, UnreadableValue } from './batches/value-codec.ts'
import { VaultError } from './errors.ts'
import type { Cell } from './ports.ts'

export { entryValue }

/** It has no cell until it is written. */
export type EntryChange = Change & { readonly cell?: Cell }

export interface ListedUpdates {
  readonly updates: readonly Uint8Array[]
  readonly order: readonly number[]
}

/** Like `entryValue`, but throws `VAULT_UNREADABLE` for what is no value. */
export function readableValue(key: string, changes: readonly Change[]): unknown {
  const value = entryValue(changes)
  if (!(value instanceof UnreadableValue)) return value
  const message = `a faulty member has stored what is no value in "${key.slice(0, 80)}"; its history says who, and you can set or delete it`
  throw new VaultError('VAULT_UNREADABLE', message)
}

/** The oldest first, in the same order on every copy. */
export function updatesOf(changes: readonly EntryChange[]): readonly Uint8Array[] {
  const updates = changes.filter(({ kind }) => kind === 'append')
  return updates.sort(byAge).map(({ value }) => new Uint8Array(value))
}

/** The updates as version 0.1 lists them, by their slots, and their positions with the oldest first. */
export function listedUpdates(changes: readonly EntryChange[]): ListedUpdates {
  const listed = changes.filter(({ kind }) => kind === 'append')
  const order = [...listed.entries()].sort(([, a], [, b]) => byAge(a, b)).map(([at]) => at)
  return { updates: listed.map(({ value }) => new Uint8Array(value)), order }
}

function byAge(a: EntryChange, b: EntryChange): number {
  if (a.cell === undefined || b.cell === undefined) return Number(!a.cell) - Number(!b.cell)
  return a.cell.stamp - b.cell.stamp || a.cell.at - b.cell.at || compareBytes(a.value, b.value)
}

export function isThere(changes: readonly Change[]): boolean {
  return changes.some(({ kind }) => kind !== 'delete')
}

/** What an entry will consist of when further changes are written. */
export function entryAfter(
  entry: readonly EntryChange[],
  later: readonly Change[],
): readonly EntryChange[] {
  let changes = [...entry]
  let isCounter = false
  for (const change of later) {
    if (change.kind === 'add') {
      isCounter ||= isCountable(changes)
      if (isCounter) changes.push(change)
    } else if (change.kind === 'append') changes.push(change)
    else [changes, isCounter] = [[change], false]
  }
  return changes
}

/** Returns what a change has stored. */
export function decodeValue({ kind, value }: Change): unknown {
  if (kind === 'delete') return undefined
  if (kind === 'append') return new Uint8Array(value)
  return kind === 'add' ? decodeSum(value) : decodeStored(value)
}
