// Encodes and decodes complete CBOR values (RFC 8949), for data without a fixed form. Encoding is
// deterministic (§4.2.1): heads and floats are as short as possible, and the keys of maps are in
// bytewise order. The type of a value does not depend on its encoding: an integer is a number if a
// number can represent it exactly, and otherwise a bigint. A float with an integer value is a
// CborFloat.

import {
  ByteWriter,
  compareBytes,
  err,
  hexDecode,
  hexEncode,
  isBytes,
  isMap,
  ok,
  type Result,
} from '@myelin/base'
import { WireError } from '../errors.ts'
import { cborDepthMax, cborItemsMax } from '../limits.ts'
import { type CborFault, CborReader, indefinite, majorTypes } from './cbor-reader.ts'
import { writeArray, writeByteString, writeHead, writeText } from './cbor-writer.ts'
import { decodeHalf, encodeHalf } from './half-float.ts'

/** A CBOR value. */
export type CborValue =
  | null
  | undefined
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | CborFloat
  | CborSimple
  | CborTag
  | readonly CborValue[]
  | ReadonlyMap<CborValue, CborValue>

/** A float whose value is an integer: 1.0, as 1 would be an integer. */
export class CborFloat {
  readonly value: number

  constructor(value: number) {
    this.value = value
  }
}

/**
 * A simple value without a defined meaning: 0 to 19 and 32 to 255. 24 to 31 only occur in the data
 * of other programs.
 */
export class CborSimple {
  readonly value: number

  constructor(value: number) {
    this.value = value
  }
}

/** A tagged value. */
export class CborTag {
  readonly tag: number | bigint
  readonly value: CborValue

  constructor(tag: number | bigint, value: CborValue) {
    this.tag = tag
    this.value = value
  }
}

const simpleValues = { false: 20, true: 21, null: 22, undefined: 23 } as const
const floatWidths = { half: 25, single: 26, double: 27 } as const
const bignumTags = { positive: 2, negative: 3 } as const

/** Decodes the single value in `bytes`. Byte strings are views. Never throws. */
export function decodeCbor(bytes: Uint8Array): Result<CborValue, CborFault> {
  const reader = new CborReader(bytes)
  const value = readValue(reader, 0)
  if (reader.fault === undefined && reader.remaining > 0) reader.fail('cbor_trailing_bytes')
  return reader.fault === undefined ? ok(value) : err(reader.fault)
}

/** Throws `DTN_CBOR_VALUE` for a value that has too many levels or cannot be expressed. */
export function encodeCbor(value: CborValue): Uint8Array {
  const writer = new ByteWriter()
  writeValue(writer, value, 0)
  return writer.finish()
}

/** Reads one value of any kind. `depth` is the number of levels around it. */
export function readValue(reader: CborReader, depth: number): CborValue {
  if (depth > cborDepthMax) reader.fail('cbor_depth')
  if (!reader.head()) return undefined
  const { argument } = reader
  switch (reader.major) {
    case majorTypes.uint:
      return argument
    case majorTypes.negative:
      return fromBigint(-1n - BigInt(argument))
    case majorTypes.bytes:
      return readString(reader, majorTypes.bytes)
    case majorTypes.text:
      return readText(reader)
    case majorTypes.array:
      return readItems(reader, depth, 1)
    case majorTypes.map:
      return readMap(reader, depth)
    case majorTypes.tag:
      return tagged(argument, readValue(reader, depth + 1))
    default:
      return readSimple(reader)
  }
}

function readString(reader: CborReader, major: number): Uint8Array {
  if (reader.information !== indefinite) return reader.take()
  // §3.2.3: chunks of the same type, each with its length.
  const writer = new ByteWriter(0)
  while (reader.fault === undefined && !reader.takeBreak()) {
    if (!reader.head()) break
    if (reader.major !== major || reader.information === indefinite)
      reader.fail('cbor_unexpected_item')
    else writer.put(reader.take())
  }
  return writer.finish()
}

function readText(reader: CborReader): string {
  if (reader.information !== indefinite) return reader.takeText()
  let text = ''
  while (reader.fault === undefined && !reader.takeBreak()) text += reader.text()
  return text
}

function readItems(reader: CborReader, depth: number, perEntry: 1 | 2): CborValue[] {
  const isOpen = reader.information === indefinite
  const announced = Number(reader.argument) * perEntry
  if (announced > cborItemsMax) reader.fail('cbor_length')
  const items: CborValue[] = []
  while (reader.fault === undefined && (isOpen || items.length < announced)) {
    if (isOpen && items.length % perEntry === 0 && reader.takeBreak()) break
    if (items.length === cborItemsMax) reader.fail('cbor_length')
    items.push(readValue(reader, depth + 1))
  }
  return items
}

function readMap(reader: CborReader, depth: number): ReadonlyMap<CborValue, CborValue> {
  const items = readItems(reader, depth, 2)
  const map = new Map<CborValue, CborValue>()
  // An empty map takes two bytes in the input, so it should need little memory.
  if (items.length === 0) return map
  const seen = new Set<string>()
  for (let i = 0; i < items.length && reader.fault === undefined; i += 2) {
    const key = items[i]
    // Two keys are equal if their encodings are.
    const form = typeof key === 'string' ? `t${key}` : hexEncode(encodeCbor(key))
    if (seen.has(form)) reader.fail('cbor_duplicate_key')
    seen.add(form)
    map.set(key, items[i + 1])
  }
  return map
}

function readSimple(reader: CborReader): CborValue {
  const { information, argument } = reader
  if (information === floatWidths.half) return float(decodeHalf(Number(argument)))
  if (information === floatWidths.single || information === floatWidths.double) {
    const view = new DataView(new ArrayBuffer(8))
    if (information === floatWidths.double) view.setBigUint64(0, BigInt(argument))
    else view.setUint32(0, Number(argument))
    return float(information === floatWidths.double ? view.getFloat64(0) : view.getFloat32(0))
  }
  // A break does not end anything here.
  if (information === indefinite) reader.fail('cbor_unexpected_item')
  const value = Number(argument)
  if (information === 24 && value < 24) reader.fail('cbor_not_shortest')
  if (value === simpleValues.false) return false
  if (value === simpleValues.true) return true
  if (value === simpleValues.null) return null
  return value === simpleValues.undefined ? undefined : new CborSimple(value)
}

function float(value: number): number | CborFloat {
  return Number.isInteger(value) ? new CborFloat(value) : value
}

/** Integers beyond 64 bits are tagged byte strings (§3.4.3). */
function tagged(tag: number | bigint, value: CborValue): CborValue {
  const isBignum = tag === bignumTags.positive || tag === bignumTags.negative
  if (!isBignum || !isBytes(value) || value.length > 1024) {
    return new CborTag(tag, value)
  }
  const magnitude = BigInt(`0x0${hexEncode(value)}`)
  return fromBigint(tag === bignumTags.positive ? magnitude : -1n - magnitude)
}

function fromBigint(value: bigint): number | bigint {
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : value
}

function writeValue(writer: ByteWriter, value: CborValue, depth: number): void {
  if (depth > cborDepthMax)
    throw refusal(`the value has more than ${cborDepthMax} levels, or contains itself`)
  if (typeof value === 'number') {
    if (Number.isSafeInteger(value) && !Object.is(value, -0)) writeInteger(writer, BigInt(value))
    else writeFloat(writer, value)
  } else if (typeof value === 'bigint') writeInteger(writer, value)
  else if (typeof value === 'string') writeText(writer, value)
  else if (typeof value === 'boolean')
    writeHead(writer, majorTypes.simple, value ? simpleValues.true : simpleValues.false)
  else if (value === null) writeHead(writer, majorTypes.simple, simpleValues.null)
  else if (value === undefined) writeHead(writer, majorTypes.simple, simpleValues.undefined)
  else writeObject(writer, value, depth)
}

function writeObject(
  writer: ByteWriter,
  value: Exclude<CborValue, null | undefined | boolean | number | bigint | string>,
  depth: number,
): void {
  if (isBytes(value)) writeByteString(writer, value)
  else if (value instanceof CborFloat) writeFloat(writer, value.value)
  else if (value instanceof CborSimple) writeHead(writer, majorTypes.simple, value.value)
  else if (value instanceof CborTag) {
    writeHead(writer, majorTypes.tag, value.tag)
    writeValue(writer, value.value, depth + 1)
  } else if (isMap(value)) writeMap(writer, value as ReadonlyMap<CborValue, CborValue>, depth)
  else if (Array.isArray(value)) {
    writeArray(writer, value.length)
    for (const item of value) writeValue(writer, item, depth + 1)
  } else throw refusal('CBOR cannot express an object; use a Map')
}

function writeMap(writer: ByteWriter, map: ReadonlyMap<CborValue, CborValue>, depth: number): void {
  const entries = [...map].map(([key, value]) => ({ key: encodeCbor(key), value }))
  entries.sort((a, b) => compareBytes(a.key, b.key))
  writeHead(writer, majorTypes.map, entries.length)
  for (const { key, value } of entries) {
    writer.put(key)
    writeValue(writer, value, depth + 1)
  }
}

function writeInteger(writer: ByteWriter, value: bigint): void {
  const magnitude = value < 0n ? -1n - value : value
  if (magnitude < 2n ** 64n) {
    writeHead(writer, value < 0n ? majorTypes.negative : majorTypes.uint, magnitude)
    return
  }
  writeHead(writer, majorTypes.tag, value < 0n ? bignumTags.negative : bignumTags.positive)
  const hex = magnitude.toString(16)
  writeByteString(writer, hexDecode(hex.length % 2 === 0 ? hex : `0${hex}`) as Uint8Array)
}

/** Writes the value in the shortest width that represents it exactly. */
function writeFloat(writer: ByteWriter, value: number): void {
  const half = encodeHalf(value)
  const simple = majorTypes.simple << 5
  if (half !== undefined) writer.u8(simple | floatWidths.half).u16(half)
  else if (Object.is(Math.fround(value), value)) {
    const view = new DataView(new ArrayBuffer(4))
    view.setFloat32(0, value)
    writer.u8(simple | floatWidths.single).u32(view.getUint32(0))
  } else writer.u8(simple | floatWidths.double).f64(value)
}

function refusal(text: string): WireError {
  return new WireError('DTN_CBOR_VALUE', text)
}
