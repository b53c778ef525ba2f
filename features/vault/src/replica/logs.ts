// The logs of all writers as this replica has them: which batches it knows, and where each log ends.

import { equalBytes, hexDecode, hexEncode, RecentMap } from '@myelin/base'
import { type AgentId, agentIdOf } from '@myelin/identity'
import {
  type Batch,
  type BatchPlace,
  batchIdBytes,
  decodeHead,
  isOfLog,
  keyOf,
  type SeenBatch,
  shortIdBytes,
} from '../batches/batch.ts'
import type { LogEnd, LogNumber, StoredLog, VaultStore } from '../ports.ts'
import type { Cut } from '../rights/permits.ts'
import type { Gaps } from './gaps.ts'

export interface KnownBatch {
  readonly id: Uint8Array
  readonly stamp: number
}

export type StampTest = (stamp: number) => boolean

interface ShownEnd {
  /** Undefined if the whole log is dated in the future. */
  readonly last: LogEnd | undefined
  /** The stamp of the batch after it. */
  readonly nextStamp: number
}

/** The ids of the ends of logs. */
export type LogEnds = ReadonlyMap<LogNumber, Uint8Array>

const agentsRemembered = 1024
/** So many missing numbers in a row are looked up one by one. */
const missingStepsMax = 1024

export class Logs {
  readonly #store: VaultStore
  readonly #gaps: Gaps
  readonly #isAhead: StampTest
  readonly #logs = new Map<string, StoredLog>()
  readonly #byNumber = new Map<LogNumber, StoredLog>()
  readonly #keys = new Map<LogNumber, string>()
  readonly #ends = new Map<LogNumber, readonly LogEnd[]>()
  readonly #agents = new RecentMap<string, AgentId>(agentsRemembered)
  /** Where logs end for others that go on in the future. It takes long to find in a long log. */
  readonly #shown = new WeakMap<LogEnd, ShownEnd>()
  /** The shortened ids of batches that their writers have withdrawn. */
  readonly #withdrawn = new Map<LogNumber, Set<string>>()
  /** Logs whose withdrawn batches are not in the store yet. */
  readonly #unkept = new Set<LogNumber>()

  /** Each batch asks several times, and most batches follow one of the same log. */
  #lastLog: StoredLog | undefined
  #lastAgent: { readonly writer: Uint8Array; readonly id: AgentId } | undefined

  /** `isAhead` tells stamps in the future. */
  constructor(store: VaultStore, gaps: Gaps, isAhead: StampTest) {
    this.#store = store
    this.#gaps = gaps
    this.#isAhead = isAhead
    for (const log of store.logs()) this.#know(log)
    for (const end of store.ends())
      this.#ends.set(end.log, [...(this.#ends.get(end.log) ?? []), end])
    for (const { number } of store.logs()) {
      const withdrawn = store.record(`withdrawn/${number}`)
      if (withdrawn !== undefined) this.#withdrawn.set(number, decodeIds(withdrawn))
    }
  }

  /** All logs, in the order in which they became known. */
  all(): readonly StoredLog[] {
    return [...this.#byNumber.values()]
  }

  keyOf(log: LogNumber): string {
    return this.#keys.get(log) as string
  }

  byNumber(log: LogNumber): StoredLog {
    return this.#byNumber.get(log) as StoredLog
  }

  /** Ids are remembered, because they take long to compute. */
  agentOf(writer: Uint8Array): AgentId {
    if (this.#lastAgent !== undefined && equalBytes(this.#lastAgent.writer, writer))
      return this.#lastAgent.id
    const id = this.#agents.take(hexEncode(writer), () => agentIdOf(writer))
    this.#lastAgent = { writer: writer.slice(), id }
    return id
  }

  find(log: Omit<BatchPlace, 'seq'>): StoredLog | undefined {
    if (this.#lastLog === undefined || !isOfLog(this.#lastLog, log))
      this.#lastLog = this.#logs.get(keyOf(log))
    return this.#lastLog
  }

  /** Several ends are a fork. */
  endsOf(log: LogNumber): readonly LogEnd[] {
    return this.#ends.get(log) ?? []
  }

  /** The ends of all logs, as others need them to see what is missing. */
  heads(isAhead = this.#isAhead): readonly SeenBatch[] {
    return this.all().flatMap(({ number, writer, instance }) =>
      this.shownEndsOf(number, isAhead).map(({ seq, id }) => ({ writer, instance, seq, id })),
    )
  }

  /** Where the logs of an agent end, for a permit. */
  endsOfWriter(agent: AgentId): readonly Cut[] {
    return this.all()
      .filter(({ writer }) => this.agentOf(writer) === agent)
      .flatMap(({ number, instance }) =>
        this.endsOf(number).map(({ seq, id }) => ({ instance, seq, id })),
      )
  }

  /** The greatest stamp, apart from those in the future. */
  newestStamp(isAhead: StampTest): number {
    const ends = [...this.#ends.keys()].flatMap((log) => this.shownEndsOf(log, isAhead))
    return ends.reduce((newest, { stamp }) => Math.max(newest, stamp), 0)
  }

  /** The ends that are new since the given ones, apart from those of an own log; the latest first. */
  newSince(
    known: LogEnds,
    own: LogNumber | undefined,
    { limit, isAhead }: { readonly limit: number; isAhead(stamp: number): boolean },
  ): { readonly seen: readonly SeenBatch[]; readonly ends: LogEnds } {
    const ends = new Map<LogNumber, Uint8Array>()
    const fresh: (SeenBatch & { readonly stamp: number })[] = []
    for (const { number, writer, instance } of this.all()) {
      const [end] = this.shownEndsOf(number, isAhead)
      if (end === undefined || number === own) continue
      ends.set(number, end.id)
      if (known.get(number) !== end.id) fresh.push({ ...end, writer, instance })
    }
    fresh.sort((a, b) => b.stamp - a.stamp)
    return { seen: fresh.slice(0, limit), ends }
  }

  /** Returns the batch at a place if this replica has it. The id may be shortened. */
  known(place: SeenBatch): KnownBatch | undefined {
    const log = this.find(place)
    if (log === undefined) return undefined
    const ends = this.endsOf(log.number)
    if (ends.length > 0 && ends.every(({ seq }) => seq < place.seq)) return undefined
    const isSame = ({ id }: { readonly id: Uint8Array }) =>
      equalBytes(id.length === place.id.length ? id : id.subarray(0, place.id.length), place.id)
    const end = ends.find((one) => one.seq === place.seq && isSame(one))
    if (end !== undefined) return end
    const found = this.#store.find(log.number, place.seq).find(isSame)
    const head = found && decodeHead(found.head)
    return found && head?.ok ? { id: found.id, stamp: head.value.stamp } : undefined
  }

  /** Whether the store has lost the batch with this number. */
  hasHole(place: BatchPlace): boolean {
    const log = this.find(place)?.number
    if (log === undefined || this.endsOf(log).every(({ seq }) => seq < place.seq)) return false
    return this.#gaps.at(place) === undefined && this.#store.find(log, place.seq).length === 0
  }

  /** Whether the writer has withdrawn a batch. */
  isWithdrawn(log: LogNumber, id: Uint8Array): boolean {
    return this.#withdrawn.get(log)?.has(hexEncode(shortened(id))) ?? false
  }

  /**
   * These batches count no more, because their writer has dated them in the future, and writes their
   * changes again. Each is named, since others may have some that the writer has lost. All of them
   * stay, because others may have built on them. Call `keepWithdrawn` in the same change of the store.
   */
  withdraw(place: Omit<BatchPlace, 'seq'>, ids: readonly Uint8Array[]): void {
    const { number } = this.find(place) ?? this.#add(place)
    const withdrawn = this.#withdrawn.get(number) ?? new Set()
    this.#withdrawn.set(number, withdrawn)
    for (const id of ids) withdrawn.add(hexEncode(shortened(id)))
    this.#unkept.add(number)
  }

  /** Forgets all withdrawals, before those that count are named again. */
  clearWithdrawn(): void {
    for (const log of this.#withdrawn.keys()) this.#unkept.add(log)
    this.#withdrawn.clear()
  }

  keepWithdrawn(): void {
    for (const log of this.#unkept)
      this.#store.keepRecord(`withdrawn/${log}`, encodeIds(this.#withdrawn.get(log) ?? new Set()))
    this.#unkept.clear()
  }

  /**
   * Where a log ends for others, who take nothing that is dated in the future. `isAhead` tells what
   * that is for them.
   */
  shownEndsOf(log: LogNumber, isAhead = this.#isAhead): readonly LogEnd[] {
    const ends = this.endsOf(log)
    if (!ends.some(({ stamp }) => isAhead(stamp))) return ends
    return ends.flatMap((end) => {
      if (!isAhead(end.stamp)) return [end]
      const last = this.#lastShown(log, end, isAhead)
      return last === undefined || this.#isFollowed(log, last, isAhead) ? [] : [last]
    })
  }

  /** The last batch before an end that is not dated in the future. */
  #lastShown(log: LogNumber, end: LogEnd, isAhead: StampTest): LogEnd | undefined {
    const known = this.#shown.get(end)
    const isCurrent =
      known !== undefined &&
      isAhead(known.nextStamp) &&
      (known.last === undefined || (!isAhead(known.last.stamp) && this.#has(known.last)))
    if (isCurrent) return known.last
    const found = this.#findShown(log, end, isAhead)
    this.#shown.set(end, found)
    return found.last
  }

  #has({ log, seq, id }: LogEnd): boolean {
    return this.#store.find(log, seq).some((batch) => equalBytes(batch.id, id))
  }

  #findShown(log: LogNumber, end: LogEnd, isAhead: StampTest): ShownEnd {
    let id: Uint8Array | undefined = end.id
    let nextStamp = end.stamp
    for (const seq of numbersDown(this.#store, log, end.seq)) {
      const at = this.#headsAt(log, seq).find((one) => id === undefined || equalBytes(one.id, id))
      if (at !== undefined && !isAhead(at.stamp)) return { last: at, nextStamp }
      nextStamp = at?.stamp ?? nextStamp
      // Where batches are gone, so is the id of the one before them.
      id = at?.prev
    }
    return { last: undefined, nextStamp }
  }

  /** Whether another branch goes on after a batch, at once or after a gap. */
  #isFollowed(log: LogNumber, last: LogEnd, isAhead: StampTest): boolean {
    const shownAt = (seq: number) => this.#headsAt(log, seq).filter(({ stamp }) => !isAhead(stamp))
    if (shownAt(last.seq + 1).some(({ prev }) => equalBytes(prev, last.id))) return true
    const place = this.byNumber(log)
    const gap = this.#gaps.at({ ...place, seq: last.seq + 1 })
    if (gap === undefined) return false
    const seq = gap.last + 1
    return this.#gaps.isAfter({ ...place, seq }, last) && shownAt(seq).length > 0
  }

  #headsAt(log: LogNumber, seq: number): readonly (LogEnd & { readonly prev: Uint8Array })[] {
    return this.#store.find(log, seq).flatMap(({ id, head }) => {
      const decoded = decodeHead(head)
      return decoded.ok
        ? [{ log, seq, id, stamp: decoded.value.stamp, prev: decoded.value.prev }]
        : []
    })
  }

  /**
   * Adds a batch after its predecessor, within a change of the store. `isPassed` tells ends that it
   * replaces as well. Returns its log, and whether its writer has forked that log with it.
   */
  append(
    { id, head, headBytes, signature, content }: Batch,
    isPassed: (end: LogEnd) => boolean = () => false,
  ): {
    readonly log: LogNumber
    readonly place: number
    readonly isFork: boolean
  } {
    const log = this.find(head) ?? this.#add(head)
    const { seq, stamp } = head
    const place = this.#store.size + 1
    this.#store.append({ place, log: log.number, seq, id, head: headBytes, signature, content })
    const before = this.endsOf(log.number)
    const rest = before.filter((end) => !equalBytes(end.id, head.prev) && !isPassed(end))
    const ends = [...rest, { log: log.number, seq, id, stamp }]
    this.#ends.set(log.number, ends)
    this.#store.keepEnds(log.number, ends)
    return { log: log.number, place, isFork: ends.length > Math.max(1, before.length) }
  }

  /** Ends that are gone count no more where the log goes on. Returns whether there were any. */
  forgetEnds(log: LogNumber, isGone: (end: LogEnd) => boolean): boolean {
    const before = this.endsOf(log)
    const ends = before.filter((end) => !isGone(end))
    if (ends.length === 0 || ends.length === before.length) return false
    this.#ends.set(log, ends)
    this.#store.keepEnds(log, ends)
    return true
  }

  #add({ writer, instance }: Omit<BatchPlace, 'seq'>): StoredLog {
    const log = {
      number: this.#byNumber.size + 1,
      writer: writer.slice(),
      instance: instance.slice(),
    }
    this.#store.addLog(log)
    this.#know(log)
    return log
  }

  #know(log: StoredLog): void {
    const key = keyOf(log)
    this.#logs.set(key, log)
    this.#keys.set(log.number, key)
    this.#byNumber.set(log.number, log)
  }
}

/**
 * The numbers of a log from one downwards. A long run of missing ones is cut short, because the
 * founder can sign a gap of 2^53.
 */
export function* numbersDown(store: VaultStore, log: LogNumber, from: number): Generator<number> {
  let seq = from
  for (let missing = 0; seq > 0 && missing < missingStepsMax; seq -= 1) {
    missing = store.find(log, seq).length === 0 ? missing + 1 : 0
    yield seq
  }
  if (seq === 0) return
  const places = store.placesAfter(log, 0, store.size)
  const stored = new Set(places.map((place) => store.batch(place)?.seq ?? 0))
  for (const one of [...stored].filter((one) => one > 0 && one <= seq).sort((a, b) => b - a)) {
    yield one
    // Callers have to see that something is missing there.
    if (one > 1 && !stored.has(one - 1)) yield one - 1
  }
}

function encodeIds(ids: ReadonlySet<string>): Uint8Array {
  return hexDecode([...ids].join('')) as Uint8Array
}

function decodeIds(bytes: Uint8Array): Set<string> {
  const count = Math.floor(bytes.length / shortIdBytes)
  const at = (i: number) => bytes.subarray(i * shortIdBytes, (i + 1) * shortIdBytes)
  return new Set(Array.from({ length: count }, (_, i) => hexEncode(at(i))))
}

/** The predecessor of a batch; undefined for the first one of a log. */
export function predecessorOf({
  writer,
  instance,
  seq,
  prev,
}: BatchPlace & { readonly prev: Uint8Array }): SeenBatch | undefined {
  return seq === 1 ? undefined : { writer, instance, seq: seq - 1, id: prev }
}

export const noBatch: Uint8Array = new Uint8Array(batchIdBytes)

export function shortened(id: Uint8Array): Uint8Array {
  return id.subarray(0, shortIdBytes)
}
