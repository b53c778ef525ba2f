// What an agent does about batches that it has dated in the future: it withdraws them, and writes their
// changes again. A record in the store says how far it is, so that a crash neither loses nor repeats
// any. An agent that was restored from a backup lacks some that others have. Those stay as they are.

import { ByteReader, ByteWriter, equalBytes } from '@myelin/base'
import { decodeHead } from '../batches/batch.ts'
import {
  type Change,
  decodeWithdrawal,
  isPermits,
  isWithdrawal,
  type Withdrawal,
  type WithdrawnBatch,
} from '../batches/content.ts'
import type { Work } from '../batches/fold.ts'
import { decodeSum, encodeSum } from '../batches/value-codec.ts'
import { withdrawnMax } from '../limits.ts'
import type { LogNumber, StoredBatch, StoredLog, VaultStore } from '../ports.ts'
import { isEndedBy } from './current-cells.ts'
import { numbersDown, type StampTest } from './logs.ts'
import type { Replica } from './replica.ts'
import { stampOf } from './stored-batches.ts'

const recordName = 'unwritten'

/** How many batches of the withdrawal at this place were written again. */
export interface Unwritten {
  readonly place: number
  readonly next: number
}

interface Again {
  readonly works: readonly Work[]
  /** Its values end the updates up to this position, which are those that they had ended before. */
  readonly upTo?: number | undefined
  readonly next: Unwritten | undefined
}

export function unwritten(store: VaultStore): Unwritten | undefined {
  const reader = new ByteReader(store.record(recordName) ?? new Uint8Array(0))
  const found = { place: reader.u53(), next: reader.u32() }
  return reader.isComplete ? found : undefined
}

export function keepUnwritten(store: VaultStore, left: Unwritten | undefined): void {
  const writer = new ByteWriter(12)
  if (left !== undefined) writer.u53(left.place).u32(left.next)
  store.keepRecord(recordName, writer.finish())
}

/** Names the batches of a log that are dated in the future and were not withdrawn, in the order for writing them again. */
export function withdrawals(
  replica: Replica,
  store: VaultStore,
  { log, isAhead }: { readonly log: StoredLog; readonly isAhead: StampTest },
): readonly Withdrawal[] {
  const early = new Map<number, StoredBatch>()
  for (const end of replica.logs.endsOf(log.number))
    for (const batch of backwards(store, log.number, end)) {
      if (!isAhead(stampOf(batch))) break
      early.set(batch.place, batch)
    }
  const batches = [...early.values()]
    .filter(({ id }) => !replica.logs.isWithdrawn(log.number, id))
    // Changes are sealed with the newest key, so the permit that names it has to come before them.
    .sort((a, b) => Number(isPermits(b.content)) - Number(isPermits(a.content)) || a.seq - b.seq)
  const count = Math.ceil(batches.length / withdrawnMax)
  return Array.from({ length: count }, (_, i) => ({
    instance: log.instance,
    batches: batches.slice(i * withdrawnMax, (i + 1) * withdrawnMax),
  }))
}

/** Returns what the next withdrawn batch has changed, which may be nothing, and what is left then. */
export function changesAgain(
  replica: Replica,
  store: VaultStore,
  { place, next }: Unwritten,
): Again {
  const stored = store.batch(place)
  const withdrawal = stored && decodeWithdrawal(stored.content)
  const head = stored && decodeHead(stored.head)
  if (!withdrawal?.ok || !head?.ok) return { works: [], next: undefined }
  const { instance, batches } = withdrawal.value
  const named = batches[next]
  const log = replica.logs.find({ writer: head.value.writer, instance })
  if (named === undefined || log === undefined) return { works: [], next: undefined }
  const batch = findNamed(store, log.number, named)
  const works = batch === undefined ? [] : worksOf(replica, store, batch)
  return {
    works,
    upTo: batch && lastSeenBy(replica, store, batch),
    next: { place, next: next + 1 },
  }
}

function lastSeenBy(replica: Replica, store: VaultStore, batch: StoredBatch): number {
  const values = replica.entries
    .changesIn(batch.place, batch.place)
    .filter(({ cell }) => cell.slot === 0)
  const missed = values.flatMap(({ cell: value }) =>
    store.cells(value.name).filter((cell) => cell.slot < 0 && !isEndedBy(store, cell, value)),
  )
  return missed.reduce((least, cell) => Math.min(least, cell.place - 1), batch.place)
}

function worksOf(replica: Replica, store: VaultStore, batch: StoredBatch): readonly Work[] {
  const { place, content } = batch
  if (isPermits(content) || isWithdrawal(content)) return [content]
  const head = decodeHead(batch.head)
  // What an owner has erased must not come back.
  if (head.ok && replica.gaps.isGone(head.value)) return []
  const isErased = head.ok ? replica.gaps.erasedIn(head.value, batch.id) : undefined
  const left = replica.entries.changesIn(place, place, (_, at) => isErased?.(at) !== true)
  const changes = left.map((change): Change => {
    const { kind, key, value, cell } = change
    if (kind !== 'add') return { kind, key, value }
    // A log contains sums, of which the last one was written again already.
    const amount =
      replica.entries.counters.amountOf(cell) ??
      decodeSum(value) - sumBefore(replica, store, batch, key)
    return { kind, key, value: encodeSum(amount) }
  })
  return changes.length === 0 ? [] : [changes]
}

function sumBefore(replica: Replica, store: VaultStore, batch: StoredBatch, key: string): number {
  for (const { place } of backwards(store, batch.log, batch)) {
    if (place === batch.place) continue
    const change = replica.entries.changesIn(place, place).find((one) => one.key === key)
    // A value starts the sum anew.
    if (change !== undefined) return change.kind === 'add' ? decodeSum(change.value) : 0
  }
  return 0
}

/** A branch of a log from a batch back to the first one that is here. */
function* backwards(
  store: VaultStore,
  log: LogNumber,
  { seq, id }: WithdrawnBatch,
): Generator<StoredBatch> {
  let named: Uint8Array | undefined = id
  for (const at of numbersDown(store, log, seq)) {
    const batch: StoredBatch | undefined =
      named === undefined ? store.find(log, at)[0] : findNamed(store, log, { seq: at, id: named })
    if (batch !== undefined) yield batch
    // Where batches are gone, so is the id of the one before them.
    named = batch && idBefore(batch)
  }
}

function idBefore({ head }: StoredBatch): Uint8Array | undefined {
  const decoded = decodeHead(head)
  return decoded.ok ? decoded.value.prev : undefined
}

function findNamed(
  store: VaultStore,
  log: LogNumber,
  { seq, id }: WithdrawnBatch,
): StoredBatch | undefined {
  return store.find(log, seq).find((one) => equalBytes(one.id.subarray(0, id.length), id))
}
