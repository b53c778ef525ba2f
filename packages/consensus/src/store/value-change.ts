// What a coordination store tells a reader of its values.

import type { StoredValue } from './store-state.ts'

/** A change of one value. Without a value, the key was deleted. */
export interface ValueChange {
  readonly key: string
  readonly value: Uint8Array | undefined
  readonly revision: number
}

export interface ValueReader {
  changed(change: ValueChange): void
  /** A snapshot has replaced the values. The changes that led to it are not known. */
  replaced(): void
}

/** The keys that have another revision in `after`, or are gone. */
export function* differingKeys(
  before: ReadonlyMap<string, StoredValue>,
  after: ReadonlyMap<string, StoredValue>,
): Iterable<string> {
  for (const key of before.keys()) if (!after.has(key)) yield key
  for (const [key, { revision }] of after) if (before.get(key)?.revision !== revision) yield key
}
