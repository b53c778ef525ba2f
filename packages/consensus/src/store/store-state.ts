// The data of a coordination store, and its snapshot: a map of MessagePack with `nowMs`, `values`,
// `locks` and `decisions`. Further keys are written only when they are in use, so that members of
// version 1 get the same hash for the same state.

import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import type { StoredDecision } from './decision.ts'
import {
  type Fields,
  hasFields,
  isNumber,
  isPresent,
  isRecord,
  isText,
  isVoter,
  listOf,
  optional,
} from './store-fields.ts'
import { bytesOfValue } from './store-room.ts'
import { type SavedTerms, Terms } from './terms.ts'

export interface StoredValue {
  readonly value: Uint8Array
  /** Rises with every change in the cluster. */
  readonly revision: number
}

export interface StoredLock {
  readonly owner: string
  /**
   * Rises each time that the lock changes hands. What the lock protects refuses lower numbers, and
   * with them an owner that does not know that it has lost the lock.
   */
  readonly fence: number
  readonly untilMs: number
}

export interface StoreState {
  nowMs: number
  readonly values: Map<string, StoredValue>
  /** The room that all values take. */
  valuesBytes: number
  readonly locks: Map<string, StoredLock>
  readonly decisions: Map<string, StoredDecision>
  /** Defined from the command on with which the store has begun to check authors. */
  terms: Terms | undefined
  /** Its time was beyond the latest once, and such times are ignored since. */
  isTimeReset: boolean
  /** Malformed rows of an earlier snapshot, which nothing reads. */
  readonly aside: unknown[]
}

const many = 2 ** 31
const unlimited = {
  itemsMax: many,
  arrayLengthMax: many,
  mapLengthMax: many,
  binaryBytesMax: many,
  stringBytesMax: many,
}

const isList = Array.isArray
const isNumeric = (value: unknown) => typeof value === 'number'
const termFields = { revision: isNumber, name: isText, forMs: isNumber, witnesses: isList }
const termsFields = { terms: listOf((term) => hasFields(term, termFields)), times: listOf(isList) }
const snapshotFields: Fields = {
  ...{ values: isList, locks: isList, decisions: isList, aside: optional(isList) },
  terms: optional((terms) => hasFields(terms, termsFields)),
}
const rowFields = {
  values: { value: isPresent, revision: isNumber },
  locks: { owner: isText, fence: isNumber, untilMs: isNumeric },
  decisions: {
    ...{ by: isText, topic: isText, value: isPresent, voters: listOf(isVoter) },
    ...{ votes: isRecord, untilMs: isNumeric, outcome: isText },
  },
} satisfies Record<string, Fields>

export function emptyState(): StoreState {
  const rows = { values: new Map(), locks: new Map(), decisions: new Map() }
  return { nowMs: 0, ...rows, valuesBytes: 0, terms: undefined, isTimeReset: false, aside: [] }
}

export function encodeState(state: StoreState): Uint8Array {
  const { nowMs, values, locks, decisions, terms, isTimeReset, aside } = state
  return encodeMsgpack({
    nowMs,
    values: [...values],
    locks: [...locks],
    decisions: [...decisions],
    ...(terms !== undefined && { terms: terms.saved }),
    ...(isTimeReset && { isTimeReset }),
    ...(aside.length > 0 && { aside }),
  })
}

/** Undefined for what is no snapshot of a store. Its size is bounded by that of snapshots. */
export function decodeState(snapshot: Uint8Array): StoreState | undefined {
  const decoded = decodeMsgpack(snapshot, unlimited)
  if (!decoded.ok || !hasFields(decoded.value, snapshotFields)) return undefined
  const saved = decoded.value as Readonly<Record<string, unknown>>
  const aside = (saved.aside ?? []) as unknown[]
  const read = <Row>(table: keyof typeof rowFields) => {
    const rows = new Map<string, Row>()
    for (const row of saved[table] as unknown[])
      if (isList(row) && isText(row[0]) && hasFields(row[1], rowFields[table]))
        rows.set(row[0], row[1])
      else aside.push(row)
    return rows
  }
  const values = read<StoredValue>('values')
  return {
    nowMs: isNumber(saved.nowMs) ? saved.nowMs : Number.POSITIVE_INFINITY,
    values,
    valuesBytes: [...values].reduce((sum, [key, row]) => sum + bytesOfValue(key, row), 0),
    locks: read<StoredLock>('locks'),
    decisions: read<StoredDecision>('decisions'),
    terms: saved.terms === undefined ? undefined : new Terms(saved.terms as SavedTerms),
    isTimeReset: saved.isTimeReset === true,
    aside,
  }
}
