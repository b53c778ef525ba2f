// Which batches are gone for good. From time to time, the founder of a vault signs a list of those that
// changed nothing that is still there. Copies delete them, and take later batches of the same logs
// without them. So a vault grows with its entries, not with everything that ever happened.
//
// A writer that continues an old backup may give numbers again that are in a gap. Its new batches count
// if they are dated after the time up to which the founder has looked at this log.
//
// gaps = version(1) · vault(16) · founder(32) · number(u53) · logs(u32 × [writer(32) · instance(8) ·
//   before(u53) · gaps(u32 × [first(u53) · last(u53) · id of the batch before(16)])]) · signature(64)

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  equalBytes,
  hexEncode,
  utf8Encode,
} from '@myelin/base'
import { ed25519SignatureBytes, sha256, verifyEd25519 } from '@myelin/crypto'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { type BatchPlace, instanceBytes, shortIdBytes, vaultIdBytes } from '../batches/batch.ts'
import { gapsMax } from '../limits.ts'
import type { LogEnd, VaultSigner, VaultStore } from '../ports.ts'

const version = 1
const publicKeyBytes = 32
/** The lowest bits of the number of a list come from its content. */
const turnNumbers = 1024
/** The newest list, and the last one that had something which the newest lacks. */
const records = ['gaps', 'gaps/before'] as const
const signatureContext = utf8Encode('myelin vault gaps v1\0')

/** Neighbouring batches of a log that are gone. */
export interface Gap {
  readonly first: number
  readonly last: number
  /** The id of the batch before the gap, shortened. Zeros if the log begins with it. */
  readonly after: Uint8Array
}

export interface LogGaps extends Omit<BatchPlace, 'seq'> {
  /** Batches with a later stamp are not gone, whatever their number. */
  readonly before: number
  /** In order, with at least one batch between them. */
  readonly gaps: readonly Gap[]
}

interface GapList {
  /** A later list has a greater number. */
  readonly number: number
  readonly logs: readonly LogGaps[]
}

interface SignedGaps extends GapList {
  readonly vault: Uint8Array
  readonly founder: Uint8Array
}

export class Gaps {
  readonly #parts: {
    readonly vault: Uint8Array
    readonly founder: AgentId
    readonly store: VaultStore
  }
  #newest: { readonly number: number; readonly bytes: Uint8Array } | undefined
  readonly #logs = new Map<string, LogGaps>()
  /** Undefined after a list was read. */
  #isSplit: boolean | undefined
  /** The number that was signed last. */
  #signed = 0

  constructor(parts: {
    readonly vault: Uint8Array
    readonly founder: AgentId
    readonly store: VaultStore
  }) {
    this.#parts = parts
    for (const name of records) {
      const known = parts.store.record(name)
      if (known !== undefined) this.#read(known)
    }
  }

  /** The number of the newest list; 0 if there is none. */
  get number(): number {
    return this.#newest?.number ?? 0
  }

  /** The newest list as the founder has signed it, for other copies. */
  get bytes(): Uint8Array | undefined {
    return this.#newest?.bytes
  }

  /** What a copy may lack whose newest list has this number. */
  listFor(number: number): Uint8Array | undefined {
    if (number !== this.number) return this.bytes
    return this.isSplit ? this.#parts.store.record(records[1]) : undefined
  }

  of(log: Omit<BatchPlace, 'seq'>): LogGaps | undefined {
    return this.#logs.get(keyOf(log))
  }

  isGone(place: BatchPlace & { readonly stamp: number }): boolean {
    return place.stamp < (this.of(place)?.before ?? 0) && this.at(place) !== undefined
  }

  /** The gap in which a batch would be. */
  at(place: BatchPlace): Gap | undefined {
    const gaps = this.of(place)?.gaps ?? []
    let [low, high] = [0, gaps.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((gaps[middle] as Gap).last < place.seq) low = middle + 1
      else high = middle
    }
    const found = gaps[low]
    return found !== undefined && found.first <= place.seq ? found : undefined
  }

  /** Whether a batch comes after an end of its log, with nothing but a gap between them. */
  isAfter({ writer, instance, seq }: BatchPlace, end: LogEnd): boolean {
    const place = { writer, instance }
    if (end.seq >= seq) return false
    const gap = this.at({ ...place, seq: seq - 1 })
    const isBeforeGap = gap !== undefined && equalBytes(end.id.subarray(0, shortIdBytes), gap.after)
    return isBeforeGap || this.isGone({ ...place, seq: end.seq, stamp: end.stamp })
  }

  /**
   * Whether the newest list lacks something of one before, which the founder had forgotten with a
   * restored backup. Some copies may know nothing of it.
   */
  get isSplit(): boolean {
    this.#isSplit ??= this.#hasMoreThanNewest(this.all())
    return this.#isSplit
  }

  #hasMoreThanNewest(logs: readonly LogGaps[]): boolean {
    const listed = new Map(logsIn(this.#newest?.bytes).map((log) => [keyOf(log), log]))
    return logs.some((log) => {
      const there = listed.get(keyOf(log))
      if (there === undefined || there.before < log.before) return true
      const both = joinGaps([...there.gaps, ...log.gaps])
      const isEqual = (gap: Gap, i: number) =>
        there.gaps[i]?.first === gap.first && there.gaps[i].last === gap.last
      return !both.every(isEqual)
    })
  }

  /** Everything that is gone. */
  all(): readonly LogGaps[] {
    return [...this.#logs.values()]
  }

  /** Takes a list from another copy. Returns false if the founder has not signed it. */
  take(bytes: Uint8Array): boolean {
    const [name, oldName] = records
    const { store } = this.#parts
    const before = this.#newest
    if (!this.#read(bytes)) return false
    // After a restored backup, the founder may sign a list that lacks something of the one before.
    const old = this.#newest === before ? bytes : before?.bytes
    store.write(() => {
      if (this.#newest !== before) store.keepRecord(name, this.#newest?.bytes as Uint8Array)
      if (old !== undefined && this.#hasMoreThanNewest(logsIn(old)))
        store.keepRecord(oldName, old.slice())
    })
    return true
  }

  /** Signs a new list, which replaces the one before. */
  async sign(logs: readonly LogGaps[], nowMs: number, signer: VaultSigner): Promise<void> {
    const { vault } = this.#parts
    const list = { vault, founder: signer.publicKey, logs }
    const turn = Math.max(Math.floor(Math.max(this.number, this.#signed) / turnNumbers) + 1, nowMs)
    // Copies compare lists by their numbers, and after a restored backup, a turn may come again.
    const mark = new ByteReader(sha256(encodeGaps({ ...list, number: 0 }))).u16() % turnNumbers
    const number = Math.floor(turn) * turnNumbers + mark
    this.#signed = number
    const body = encodeGaps({ ...list, number })
    this.take(concatBytes(body, await signer.sign(signedBytes(body))))
  }

  #read(bytes: Uint8Array): boolean {
    const { vault, founder } = this.#parts
    const body = bytes.subarray(0, -ed25519SignatureBytes)
    const read = decodeGaps(body)
    if (read === undefined || !equalBytes(read.vault, vault)) return false
    if (agentIdOf(read.founder) !== founder) return false
    const signature = bytes.subarray(-ed25519SignatureBytes)
    if (!verifyEd25519(read.founder, signedBytes(body), signature)) return false
    for (const log of read.logs) {
      const { gaps = [], before = 0 } = this.of(log) ?? {}
      const both = { gaps: joinGaps([...gaps, ...log.gaps]), before: Math.max(before, log.before) }
      this.#logs.set(keyOf(log), { ...log, ...both })
    }
    const { number } = read
    this.#isSplit = undefined
    if (number > this.number) this.#newest = { number, bytes: bytes.slice() }
    return true
  }
}

/** Neighbours become one gap. */
export function joinGaps(gaps: readonly Gap[]): readonly Gap[] {
  const joint: Gap[] = []
  for (const gap of gaps.toSorted((a, b) => a.first - b.first)) {
    const last = joint.at(-1)
    if (last === undefined || gap.first > last.last + 1) joint.push(gap)
    else joint[joint.length - 1] = { ...last, last: Math.max(last.last, gap.last) }
  }
  return joint
}

/** A list has room for `gapsMax`. What others have deleted already stays in it, and the largest others. */
export function largestGaps(
  logs: readonly LogGaps[],
  knownOf: (log: LogGaps) => readonly Gap[],
): readonly LogGaps[] {
  const all = logs.flatMap((log) => {
    const known = [...knownOf(log)]
    return log.gaps.map((gap) => {
      while (known[0] !== undefined && known[0].last < gap.first) known.shift()
      return { gap, isKnown: known[0] !== undefined && known[0].first <= gap.last }
    })
  })
  if (all.length <= gapsMax) return logs
  const length = ({ first, last }: Gap) => last - first
  all.sort((a, b) => Number(b.isKnown) - Number(a.isKnown) || length(b.gap) - length(a.gap))
  const kept = new Set(all.slice(0, gapsMax).map(({ gap }) => gap))
  return logs.map((log) => ({ ...log, gaps: log.gaps.filter((gap) => kept.has(gap)) }))
}

function encodeGaps({ vault, founder, number, logs }: SignedGaps): Uint8Array {
  const writer = new ByteWriter(1024)
  writer.u8(version).put(vault).put(founder).u53(number).u32(logs.length)
  for (const { writer: key, instance, before, gaps } of logs) {
    writer.put(key).put(instance).u53(before).u32(gaps.length)
    for (const { first, last, after } of gaps) writer.u53(first).u53(last).put(after)
  }
  return writer.finish()
}

function decodeGaps(bytes: Uint8Array): SignedGaps | undefined {
  const reader = new ByteReader(bytes)
  if (reader.u8() !== version) return undefined
  const [vault, founder] = [reader.take(vaultIdBytes), reader.take(publicKeyBytes)]
  const number = reader.u53()
  const logs: LogGaps[] = []
  let left = gapsMax
  for (let count = reader.u32(); count > 0 && reader.isValid && left > 0; count -= 1) {
    const writer = reader.take(publicKeyBytes).slice()
    const instance = reader.take(instanceBytes).slice()
    const before = reader.u53()
    const gaps: Gap[] = []
    let end = -1
    for (let more = reader.u32(); more > 0 && reader.isValid && left > 0; more -= 1) {
      const [first, last] = [reader.u53(), reader.u53()]
      const gap = { first, last, after: reader.take(shortIdBytes).slice() }
      // Neighbours would be one gap.
      if (first <= end + 1 || last < first) return undefined
      end = last
      left -= 1
      gaps.push(gap)
    }
    logs.push({ writer, instance, before, gaps })
  }
  return reader.isComplete ? { vault, founder, number, logs } : undefined
}

function logsIn(signed: Uint8Array | undefined): readonly LogGaps[] {
  return (signed && decodeGaps(signed.subarray(0, -ed25519SignatureBytes))?.logs) ?? []
}

function signedBytes(body: Uint8Array): Uint8Array {
  return concatBytes(signatureContext, sha256(body))
}

function keyOf({ writer, instance }: Omit<BatchPlace, 'seq'>): string {
  return hexEncode(writer) + hexEncode(instance)
}
