// What two copies of a vault tell each other: where their logs end, and batches and keys that the other
// one lacks. The same form travels in requests, answers, messages and mail.
//
// parcel = version(1) · vault(16) · time(u53) · epoch(u32) · fork depth(u32) · gaps number(u53) ·
//   gaps(bytes32) · in order(u8) · heads(u32 × [writer(32) · instance(8) · seq(u53) · id(16)]) ·
//   keys(u16 × [epoch(u32) · key(32)]) · batches(u32 × batch)
//
// The fork depth is a multiple of four, and its two low bits hold the `Step`. If `in order` is 2,
// the heads of `follows` come after it. A key with the number 0 is none: its first byte is the `format`.

import { ByteReader, ByteWriter, err, ok, type Result } from '@myelin/base'
import {
  type Batch,
  readBatch,
  readSeen,
  type SeenBatch,
  vaultIdBytes,
  writeBatch,
  writeSeen,
} from '../batches/batch.ts'
import { dataKeyBytes } from '../batches/data-keys.ts'
import { gapsBytesMax, headsMax, parcelBytesMax } from '../limits.ts'
import type { StoredBatch } from '../ports.ts'
import { isPiece, vaultOfPiece } from './letter.ts'

const version = 1

export type DataKey = readonly [epoch: number, key: Uint8Array]

/**
 * What a parcel is for. A request is `compare` or `upload`, and its answer is
 * `answer`, or `upload` if it answers `compare` and the batches follow in an upload.
 */
const steps = [undefined, 'compare', 'answer', 'upload'] as const
export type Step = (typeof steps)[number]

export interface Parcel {
  readonly step?: Step
  /** The newest format of vaults that the sender reads. Without it, an agent of 0.4.0 withholds changes. */
  readonly format?: number
  readonly vault: Uint8Array
  /** The time of the sender, who takes nothing that is dated later. */
  readonly wallMs: number
  /** The newest data key that the sender has. */
  readonly epoch: number
  /** How far before the end of a forked log the sender wants batches again. */
  readonly forkDepth: number
  /** The number of the newest list of gaps that the sender has, and the list if the other one lacks it. */
  readonly gapsNumber: number
  readonly gaps: Uint8Array | undefined
  /** Whether the batches are all that follow after the heads of the other one, and not only the news. */
  readonly isInOrder: boolean
  /** Only in an upload: they are in order for a copy that has these batches, which were in flight. */
  readonly follows?: readonly SeenBatch[] | undefined
  readonly heads: readonly SeenBatch[]
  readonly keys: readonly DataKey[]
  readonly batches: readonly Batch[]
}

export type ParcelFault = 'parcel_malformed' | 'parcel_version' | 'parcel_batch'

/** Takes as many batches as fit. */
export function encodeParcel(
  parcel: Omit<Parcel, 'batches'> & { readonly batches: readonly StoredBatch[] },
): Uint8Array {
  const writer = new ByteWriter(1024, parcelBytesMax * 2)
  writer.u8(version).put(parcel.vault).u53(parcel.wallMs)
  writer.u32(parcel.epoch).u32(parcel.forkDepth + steps.indexOf(parcel.step))
  writer.u53(parcel.gapsNumber).bytes32(parcel.gaps ?? new Uint8Array(0))
  writer.u8(parcel.follows ? 2 : parcel.isInOrder ? 1 : 0)
  for (const heads of parcel.follows ? [parcel.follows, parcel.heads] : [parcel.heads]) {
    writer.u32(heads.length)
    for (const head of heads) writeSeen(writer, head)
  }
  writer.u16(parcel.keys.length + (parcel.format ? 1 : 0))
  for (const [epoch, key] of parcel.keys) writer.u32(epoch).put(key)
  if (parcel.format)
    writer
      .u32(0)
      .u8(parcel.format)
      .put(new Uint8Array(dataKeyBytes - 1))
  const batches = fitting(parcel.batches)
  writer.u32(batches.length)
  for (const { head, signature, content } of batches)
    writeBatch(writer, { headBytes: head, signature, content })
  return writer.finish()
}

export function decodeParcel(bytes: Uint8Array): Result<Parcel, ParcelFault> {
  const reader = new ByteReader(bytes)
  if (reader.u8() !== version) return err('parcel_version')
  const vault = reader.take(vaultIdBytes)
  const wallMs = reader.u53()
  const [epoch, depth] = [reader.u32(), reader.u32()]
  const [step, forkDepth] = [steps[depth % steps.length], depth - (depth % steps.length)]
  const [gapsNumber, gapsBytes] = [reader.u53(), reader.bytes32(gapsBytesMax)]
  const gaps = gapsBytes.length === 0 ? undefined : gapsBytes
  const order = reader.u8()
  const readHeads = () => readMany(reader, reader.u32(), headsMax, () => readSeen(reader))
  const [follows, heads] = [order === 2 ? readHeads() : [], readHeads()]
  const keys = readMany(reader, reader.u16(), headsMax, (): DataKey => {
    return [reader.u32(), reader.take(dataKeyBytes)]
  })
  const batches: Batch[] = []
  for (let left = reader.u32(); left > 0 && reader.isValid; left -= 1) {
    const batch = readBatch(reader)
    if (!batch.ok) return err('parcel_batch')
    batches.push(batch.value)
  }
  if (follows === undefined || heads === undefined || keys === undefined || !reader.isComplete)
    return err('parcel_malformed')
  const format = keys.find(([epoch]) => epoch === 0)?.[1][0]
  const parcel = { vault, wallMs, epoch, forkDepth, gapsNumber, gaps, isInOrder: order === 1 }
  return ok({
    ...parcel,
    heads,
    keys: keys.filter(([epoch]) => epoch > 0),
    batches,
    ...(format && { format }),
    ...(step && { step }),
    ...(order === 2 && { follows }),
  })
}

function readMany<Item>(
  reader: ByteReader,
  count: number,
  max: number,
  read: () => Item,
): readonly Item[] | undefined {
  if (!reader.isValid || count > max) return undefined
  return Array.from({ length: count }, read)
}

export function bytesOf(batches: readonly StoredBatch[]): number {
  return batches.reduce((sum, { head, content }) => sum + head.length + content.length, 0)
}

/** The first batches, as many as one parcel takes. */
export function fitting(batches: readonly StoredBatch[]): readonly StoredBatch[] {
  let bytes = 0
  const end = batches.findIndex(({ head, content }) => {
    bytes += head.length + content.length
    return bytes > parcelBytesMax
  })
  return end === -1 ? batches : batches.slice(0, Math.max(1, end))
}

/** Returns the id of the vault that a parcel or a letter is for, without reading the rest. */
export function vaultOfParcel(bytes: Uint8Array): Uint8Array {
  return isPiece(bytes) ? vaultOfPiece(bytes) : bytes.subarray(1, 1 + vaultIdBytes)
}
