// The signed list of what is gone for good. Its first version names whole batches. The second one, a
// checkpoint, also names single changes and deletions, and the state that its signer had.
//
// list = version(1) · vault(16) · signer(32) · number(u53) · logs(u32 × log) · checkpoint · signature(64)
// log  = writer(32) · instance(8) · before(u53) · gaps(u32 × [first(u53) · last(u53) · id before(16)]) · erased
//
// Only in version 2:
// erased     = u32 × [seq(u53) · id(16) · a bit for each change that is erased(bytes16)]
// checkpoint = heads(u32 × head) · grants(u16 × batch), the permits that lead from the founder to the signer

import { ByteReader, ByteWriter, concatBytes, hexEncode, utf8Encode } from '@myelin/base'
import { ed25519SignatureBytes, sha256, verifyEd25519 } from '@myelin/crypto'
import {
  type Batch,
  type BatchPlace,
  instanceBytes,
  readBatch,
  readSeen,
  type SeenBatch,
  shortIdBytes,
  vaultIdBytes,
  writeBatch,
  writeSeen,
} from '../batches/batch.ts'
import { unionOf } from '../batches/bits.ts'
import { gapsMax, grantsMax, headsMax } from '../limits.ts'
import type { VaultSigner } from '../ports.ts'

const publicKeyBytes = 32
const signatureContext = utf8Encode('myelin vault gaps v1\0')

/** Neighbouring batches of a log that are gone. */
export interface Gap {
  readonly first: number
  readonly last: number
  /** The id of the batch before the gap, shortened. Zeros if the log begins with it. */
  readonly after: Uint8Array
}

/** Changes that are gone from a batch that stays. */
export interface Erasure {
  readonly seq: number
  /** Shortened. */
  readonly id: Uint8Array
  readonly bits: Uint8Array
}

export interface LogGaps extends Omit<BatchPlace, 'seq'> {
  /** Batches with a later stamp are not gone, whatever their number. */
  readonly before: number
  /** In order, with at least one batch between them. */
  readonly gaps: readonly Gap[]
  /** By `erasureName`. */
  readonly erased?: ReadonlyMap<string, Erasure>
}

export interface Checkpoint {
  /** Where the logs ended at the signer. What has replaced the erased changes is before these ends. */
  readonly heads: readonly SeenBatch[]
  readonly grants: readonly Batch[]
}

export interface GapList {
  readonly vault: Uint8Array
  readonly signer: Uint8Array
  /** A later list has a greater number. */
  readonly number: number
  readonly logs: readonly LogGaps[]
  readonly checkpoint?: Checkpoint | undefined
}

export interface SignedGapList extends GapList {
  readonly bytes: Uint8Array
}

export function erasureName({ seq, id }: Pick<Erasure, 'seq' | 'id'>): string {
  return `${seq} ${hexEncode(id.subarray(0, shortIdBytes))}`
}

/** What is gone by either of them. */
export function joinLogGaps(known: LogGaps | undefined, other: LogGaps): LogGaps {
  const gaps = joinGaps([...(known?.gaps ?? []), ...other.gaps])
  const erased = new Map(known?.erased)
  for (const [name, one] of other.erased ?? [])
    erased.set(name, { ...one, bits: unionOf(one.bits, erased.get(name)?.bits ?? one.bits) })
  for (const [name, { seq }] of erased) if (gapAt(gaps, seq) !== undefined) erased.delete(name)
  // What is gone stays gone, also if this time is earlier than the last one.
  const before = Math.max(known?.before ?? 0, other.before)
  return { writer: other.writer, instance: other.instance, before, gaps, erased }
}

export function gapAt(gaps: readonly Gap[], seq: number): Gap | undefined {
  let [low, high] = [0, gaps.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((gaps[middle] as Gap).last < seq) low = middle + 1
    else high = middle
  }
  const found = gaps[low]
  return found !== undefined && found.first <= seq ? found : undefined
}

/** Neighbours become one gap. */
function joinGaps(gaps: readonly Gap[]): readonly Gap[] {
  const joint: Gap[] = []
  for (const gap of gaps.toSorted((a, b) => a.first - b.first)) {
    const last = joint.at(-1)
    if (last === undefined || gap.first > last.last + 1) joint.push(gap)
    else joint[joint.length - 1] = { ...last, last: Math.max(last.last, gap.last) }
  }
  return joint
}

export async function signGapList(list: GapList, signer: VaultSigner): Promise<Uint8Array> {
  const body = encodeGapList(list)
  return concatBytes(body, await signer.sign(signedBytes(body)))
}

/** Undefined if it is malformed, or was not signed with the key that it names. */
export function readGapList(signed: Uint8Array): SignedGapList | undefined {
  const bytes = signed.slice()
  const body = bytes.subarray(0, -ed25519SignatureBytes)
  const list = decodeGapList(body)
  const signature = bytes.subarray(-ed25519SignatureBytes)
  const isGenuine = list !== undefined && verifyEd25519(list.signer, signedBytes(body), signature)
  return isGenuine ? { ...list, bytes } : undefined
}

export function encodeGapList({ vault, signer, number, logs, checkpoint }: GapList): Uint8Array {
  const writer = new ByteWriter(1024)
  writer
    .u8(checkpoint ? 2 : 1)
    .put(vault)
    .put(signer)
    .u53(number)
    .u32(logs.length)
  for (const { writer: key, instance, before, gaps, erased = new Map() } of logs) {
    writer.put(key).put(instance).u53(before).u32(gaps.length)
    for (const { first, last, after } of gaps) writer.u53(first).u53(last).put(after)
    if (checkpoint === undefined) continue
    writer.u32(erased.size)
    for (const { seq, id, bits } of erased.values()) writer.u53(seq).put(id).bytes16(bits)
  }
  if (checkpoint === undefined) return writer.finish()
  writer.u32(checkpoint.heads.length)
  for (const head of checkpoint.heads) writeSeen(writer, head)
  writer.u16(checkpoint.grants.length)
  for (const grant of checkpoint.grants) writeBatch(writer, grant)
  return writer.finish()
}

function decodeGapList(bytes: Uint8Array): GapList | undefined {
  const reader = new ByteReader(bytes)
  const version = reader.u8()
  if (version !== 1 && version !== 2) return undefined
  const [vault, signer] = [reader.take(vaultIdBytes), reader.take(publicKeyBytes)]
  const number = reader.u53()
  const logs = readEach(reader, reader.u32(), headsMax, () => readLog(reader, version === 2))
  if (logs === undefined) return undefined
  const list = { vault, signer, number, logs }
  if (version === 1) return reader.isComplete ? list : undefined
  const heads = readEach(reader, reader.u32(), headsMax, () => readSeen(reader))
  const grants = readEach(reader, reader.u16(), grantsMax, () => {
    const batch = readBatch(reader)
    return batch.ok ? batch.value : undefined
  })
  return heads && grants && reader.isComplete
    ? { ...list, checkpoint: { heads, grants } }
    : undefined
}

function readLog(reader: ByteReader, hasErasures: boolean): LogGaps | undefined {
  const [writer, instance] = [reader.take(publicKeyBytes), reader.take(instanceBytes)]
  const before = reader.u53()
  let end = -1
  const gaps = readEach(reader, reader.u32(), gapsMax, () => {
    const gap = { first: reader.u53(), last: reader.u53(), after: reader.take(shortIdBytes) }
    // Neighbours would be one gap.
    if (gap.first <= end + 1 || gap.last < gap.first) return undefined
    end = gap.last
    return gap
  })
  const erasures = readEach(reader, hasErasures ? reader.u32() : 0, 2 * gapsMax, () => {
    return { seq: reader.u53(), id: reader.take(shortIdBytes), bits: reader.bytes16() }
  })
  const erased = erasures && new Map(erasures.map((one) => [erasureName(one), one]))
  return gaps && erased && { writer, instance, before, gaps, erased }
}

function readEach<Item>(
  reader: ByteReader,
  count: number,
  max: number,
  read: () => Item | undefined,
): readonly Item[] | undefined {
  const items: Item[] = []
  while (items.length < count) {
    const item = count <= max ? read() : undefined
    if (item === undefined || !reader.isValid) return undefined
    items.push(item)
  }
  return items
}

function signedBytes(body: Uint8Array): Uint8Array {
  return concatBytes(signatureContext, sha256(body))
}
