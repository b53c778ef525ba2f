// The data of a coordination store, and its snapshot: a map of MessagePack with `nowMs`, `values`,
// `locks` and `decisions`. Further keys are written only when they are in use, so that members of
// version 1 get the same hash for the same state.

import { ByteWriter, concatBytes } from '@myelin/base'
import { anyObject, custom, given, listOf, openRecord, optional } from '@myelin/base/check'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import type { StoredDecision } from './decision.ts'
import { GrantLists, type SavedGrants, savedGrants } from './grant-lists.ts'
import { number, text, voter } from './store-fields.ts'
import { bytesOfValue } from './store-room.ts'
import { type SavedTerms, Terms } from './terms.ts'
import { readRows, writeRows } from './value-rows.ts'
import { ValueTable } from './value-table.ts'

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
  readonly values: ValueTable<StoredValue>
  /** The room that all values take. */
  valuesBytes: number
  readonly locks: Map<string, StoredLock>
  readonly decisions: Map<string, StoredDecision>
  readonly grants: GrantLists
  /** Defined from the command on with which the store has begun to check authors. */
  terms: Terms | undefined
  /** Its time was beyond the latest once, and such times are ignored since. */
  isTimeReset: boolean
  /** The next fence is above it. It is 0, and fences are indexes of the log, until a restore raises it. */
  fenceFloor: number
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

/** A snapshot begins with the head of its map, and the name `nowMs`. Then come the time and the values. */
const placeOfTime = 7
const valuesName = encodeMsgpack('values')
const noRows = encodeMsgpack([])

const list = custom<unknown[]>('a list', Array.isArray)
const numeric = custom<number>('a number', (value) => typeof value === 'number')
const term = openRecord({ revision: number, name: text, forMs: number, witnesses: list })
const savedState = openRecord({
  values: list,
  locks: list,
  decisions: list,
  aside: optional(list),
  fenceFloor: optional(number),
  grants: optional(savedGrants),
  terms: optional(openRecord({ terms: listOf(term), times: listOf(list) })),
})
const rowChecks = {
  values: openRecord({ value: given, revision: number }),
  locks: openRecord({ owner: text, fence: number, untilMs: numeric }),
  decisions: openRecord({
    by: text,
    topic: text,
    value: given,
    voters: listOf(voter),
    votes: anyObject,
    untilMs: numeric,
    outcome: text,
  }),
}

export function emptyState(): StoreState {
  const rows = { values: new ValueTable<StoredValue>(), locks: new Map(), decisions: new Map() }
  const later = { grants: new GrantLists(), terms: undefined, isTimeReset: false, aside: [] }
  return { nowMs: 0, ...rows, valuesBytes: 0, fenceFloor: 0, ...later }
}

export function encodeState(state: StoreState): Uint8Array {
  const steps = encodeInSteps(state)
  for (;;) {
    const { done, value } = steps.next()
    if (done === true) return value
  }
}

/** The bytes hold the state at the first step, whatever happens to it between the steps. */
export function* encodeInSteps(state: StoreState): Generator<void, Uint8Array> {
  const rest = encodeWithoutValues(state)
  const at = placeOfTime + encodeMsgpack(state.nowMs).length + valuesName.length
  const writer = new ByteWriter(rest.length + state.valuesBytes + 4).put(rest.subarray(0, at))
  yield* writeRows(writer, state.values)
  return writer.put(rest.subarray(at + noRows.length)).view()
}

/** Whether `decodeState` would take these bytes. It builds no values. */
export function isState(snapshot: Uint8Array): boolean {
  return decodeWhole(withoutValues(snapshot) ?? snapshot, new ValueTable()) !== undefined
}

/** Undefined for what is no snapshot of a store. Its size is bounded by that of snapshots. */
export function decodeState(snapshot: Uint8Array): StoreState | undefined {
  const values = new ValueTable<StoredValue>()
  const rest = withoutValues(snapshot, (key, row) => values.set(key, row))
  return rest === undefined ? decodeWhole(snapshot, new ValueTable()) : decodeWhole(rest, values)
}

function encodeWithoutValues(state: StoreState): Uint8Array {
  const { nowMs, locks, decisions, terms, isTimeReset, aside, grants, fenceFloor } = state
  return encodeMsgpack({
    nowMs,
    values: [],
    locks: [...locks],
    decisions: [...decisions],
    ...(terms !== undefined && { terms: terms.saved }),
    ...(isTimeReset && { isTimeReset }),
    ...(aside.length > 0 && { aside }),
    ...(!grants.isEmpty && { grants: grants.saved }),
    ...(fenceFloor > 0 && { fenceFloor }),
  })
}

/** Undefined if the snapshot begins in another way than usual. */
function placeOfValues(snapshot: Uint8Array): number | undefined {
  const head = snapshot[placeOfTime] ?? 0
  // A float or an integer of 64 bits, one of 8 to 32 bits, or a small one.
  const numberBytes = head === 0xcb ? 9 : head >= 0xcc && head <= 0xcf ? 1 + 2 ** (head - 0xcc) : 1
  const at = placeOfTime + numberBytes
  const isUsual = snapshot[1] === 0xa5 && (numberBytes > 1 || head < 0x80)
  const isNamed = valuesName.every((byte, i) => snapshot[at + i] === byte)
  return isUsual && isNamed ? at + valuesName.length : undefined
}

/** Hands the values to `take`. Undefined if only the general decoder can read them. */
function withoutValues(
  snapshot: Uint8Array,
  take?: (key: string, row: StoredValue) => void,
): Uint8Array | undefined {
  const at = placeOfValues(snapshot)
  const rest = at === undefined ? undefined : readRows(snapshot.subarray(at), take)
  return rest && concatBytes(snapshot.subarray(0, at), noRows, rest)
}

/** Adds the values that it finds to those that were read before. */
function decodeWhole(snapshot: Uint8Array, values: StoreState['values']): StoreState | undefined {
  const decoded = decodeMsgpack(snapshot, unlimited)
  if (!decoded.ok || !savedState.accepts(decoded.value)) return undefined
  const saved = decoded.value as Readonly<Record<string, unknown>>
  const aside = (saved.aside ?? []) as unknown[]
  const read = <Row>(table: keyof typeof rowChecks, rows = new Map<string, Row>()) => {
    for (const row of saved[table] as unknown[])
      if (list.accepts(row) && text.accepts(row[0]) && rowChecks[table].accepts(row[1]))
        rows.set(row[0], row[1] as Row)
      else aside.push(row)
    return rows
  }
  read('values', values)
  let valuesBytes = 0
  for (const [key, row] of values) valuesBytes += bytesOfValue(key, row)
  return {
    nowMs: number.accepts(saved.nowMs) ? saved.nowMs : Number.POSITIVE_INFINITY,
    fenceFloor: (saved.fenceFloor ?? 0) as number,
    values,
    valuesBytes,
    locks: read<StoredLock>('locks'),
    decisions: read<StoredDecision>('decisions'),
    grants: new GrantLists(saved.grants as SavedGrants | undefined),
    terms: saved.terms === undefined ? undefined : new Terms(saved.terms as SavedTerms),
    isTimeReset: saved.isTimeReset === true,
    aside,
  }
}
