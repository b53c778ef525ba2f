// Parameters and results as MessagePack. JavaScript has one type of number, so a value that is
// decoded here no longer says whether it was 1 or 1.0. `Packed` carries it without decoding it.

import { ByteWriter, kib, packetPayloadBytesMax, utf8Encode } from '@myelin/base'
import { isPlainObject } from '@myelin/base/check'
import { decodeMsgpack, encodeMsgpack, MsgpackExtension, MsgpackTimestamp } from '@myelin/wire'
import { checkMsgpack } from '@myelin/wire/values'
import { parameterFault } from '../control/faults.ts'

/** The 32 levels of a value, and those of the parameters or the result around it. */
const depthMax = 40
/** An item can be one byte, and a job comes with an input of 8 MiB and a checkpoint of 4 MiB. */
const itemsMax = 13_000_000
/** Up to this size, it costs less to build a value than to go around it. */
const builtBytesMax = 64 * kib
const limits = {
  depthMax,
  itemsMax,
  arrayLengthMax: itemsMax,
  mapLengthMax: itemsMax,
  stringBytesMax: packetPayloadBytesMax,
  extensionBytesMax: packetPayloadBytesMax,
}

/** The bytes after the heads c4 to df: a fixed number, or if negative, the size of their length. */
const following = [
  ...[-1, -2, -4, -1, -2, -4, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8],
  ...[2, 3, 5, 9, 17, -1, -2, -4, 2, 4, 2, 4],
]

/** One value as well-formed MessagePack. `pack` writes it as it is. */
export class Packed {
  readonly bytes: Uint8Array
  #parts: ReadonlyMap<unknown, Packed> | undefined

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }

  /** A member of a map, or an item of a list. */
  at(step: string | number): Packed | undefined {
    return this.parts.get(step)
  }

  /** The members of a map by their keys, or the items of a list by their indexes. */
  get parts(): ReadonlyMap<unknown, Packed> {
    this.#parts ??= partsOf(this.bytes)
    return this.#parts
  }
}

/** The result shares the memory of `bytes`. Throws `NODE_CONTROL`. */
export function unpack(bytes: Uint8Array): unknown {
  const decoded = decodeMsgpack(bytes, limits)
  if (decoded.ok) return decoded.value
  throw unreadable(decoded.fault)
}

/** Throws what `unpack` would, without building the value. */
export function requireReadable(bytes: Uint8Array): void {
  const scan = checkMsgpack(bytes, limits)
  if (typeof scan === 'string') throw unreadable(scan)
}

/**
 * Like `unpack`, but a large member of this name stays `Packed`, because its objects could take 60 times its
 * size. With `[]` behind the name, the items of that list do.
 */
export function unpackAround(packed: Packed, name: string | undefined): unknown {
  const { bytes } = packed
  if (name === undefined || bytes.length <= builtBytesMax || !isMapHead(bytes[0] as number))
    return unpack(bytes)
  requireReadable(bytes)
  const memberOf = (key: unknown, member: Packed) => {
    if (member.bytes.length <= builtBytesMax) return unpack(member.bytes)
    if (name === key) return member
    const isList =
      member.bytes[0] === 0xdc || member.bytes[0] === 0xdd || (member.bytes[0] as number) >> 4 === 9
    return name === `${key}[]` && isList ? [...member.parts.values()] : unpack(member.bytes)
  }
  return Object.fromEntries([...packed.parts].map(([key, one]) => [key, memberOf(key, one)]))
}

/** Unlike `encodeMsgpack`, it keeps -0 and leaves out members that are undefined. */
export function pack(value: unknown): Uint8Array {
  return packed(value, false)
}

/** A result can quote a text that was cut inside a character. That must not fail a call which has taken effect. */
export function packResult(value: unknown): Uint8Array {
  return packed(value, true)
}

function packed(value: unknown, isResult: boolean): Uint8Array {
  const writer = new ByteWriter(64)
  write(writer, value ?? null, 0, isResult)
  return writer.view()
}

export function unfit(value: unknown): Error {
  const kind = typeof value === 'object' ? `a ${value?.constructor?.name}` : `a ${typeof value}`
  return parameterFault(`a call cannot carry ${kind}; convert it to plain data`)
}

function unreadable(fault: string): Error {
  const rule = fault === 'msgpack_key' ? '; a key must be a text other than "__proto__"' : ''
  return parameterFault(`the MessagePack cannot be read (${fault})${rule}`)
}

function write(writer: ByteWriter, value: unknown, depth: number, isResult: boolean): void {
  if (depth > depthMax) throw parameterFault(`a call can carry at most ${depthMax} levels`)
  if (typeof value === 'string' && (isResult || value.isWellFormed())) {
    const bytes = utf8Encode(value.toWellFormed())
    writeLength(writer, bytes.length, 0xa0, 0xda).put(bytes)
  } else if (typeof value === 'number') writeNumber(writer, value)
  else if (typeof value === 'boolean') writer.u8(value ? 0xc3 : 0xc2)
  else if (value === null) writer.u8(0xc0)
  else if (value instanceof Packed) writer.put(value.bytes)
  else if (Array.isArray(value)) {
    writeLength(writer, value.length, 0x90, 0xdc)
    for (const item of value) write(writer, item, depth + 1, isResult)
  } else if (isPlainObject(value)) {
    const keys = Object.keys(value).filter((key) => value[key] !== undefined)
    writeLength(writer, keys.length, 0x80, 0xde)
    for (const key of keys) {
      write(writer, key, depth, isResult)
      write(writer, value[key], depth + 1, isResult)
    }
  } else if (isLeaf(value)) writer.put(encodeMsgpack(value))
  else throw unfit(value)
}

function isLeaf(value: unknown): boolean {
  if (typeof value === 'bigint' || typeof value === 'string') return true
  return [Uint8Array, MsgpackExtension, MsgpackTimestamp].some((kind) => value instanceof kind)
}

function writeNumber(writer: ByteWriter, value: number): void {
  if (!Number.isSafeInteger(value) || Object.is(value, -0)) writer.u8(0xcb).f64(value)
  else if (value >= 0 && value < 0x80) writer.u8(value)
  else writer.put(encodeMsgpack(value))
}

/** `short` is the head that holds its length, and `wide` the one that 16 bits follow. */
function writeLength(writer: ByteWriter, length: number, short: number, wide: number): ByteWriter {
  const isText = short === 0xa0
  if (length < (isText ? 32 : 16)) return writer.u8(short | length)
  if (isText && length < 0x100) return writer.u8(0xd9).u8(length)
  return length < 0x1_0000 ? writer.u8(wide).u16(length) : writer.u8(wide + 1).u32(length)
}

function partsOf(bytes: Uint8Array): ReadonlyMap<unknown, Packed> {
  const parts = new Map<unknown, Packed>()
  const isMap = isMapHead(bytes[0] as number)
  let at = headEnd(bytes, 0)
  const next = () => {
    const start = at
    for (let left = 1; left > 0; at = headEnd(bytes, at)) left += itemCount(bytes, at) - 1
    return bytes.subarray(start, at)
  }
  while (at < bytes.length) parts.set(isMap ? unpack(next()) : parts.size, new Packed(next()))
  return parts
}

function isMapHead(head: number): boolean {
  return head >> 4 === 8 || head === 0xde || head === 0xdf
}

/** How many values follow a head as its items, keys included. */
function itemCount(bytes: Uint8Array, at: number): number {
  const head = bytes[at] as number
  const each = isMapHead(head) ? 2 : 1
  if (head >= 0x80 && head < 0xa0) return each * (head & 0x0f)
  return head >= 0xdc && head <= 0xdf ? each * lengthAt(bytes, at, head & 1 ? 4 : 2) : 0
}

/** The end of a value, or for a list or map the start of its first item. */
function headEnd(bytes: Uint8Array, at: number): number {
  const head = bytes[at] as number
  if (head >= 0xa0 && head < 0xc0) return at + 1 + (head & 0x1f)
  const size = following[head - 0xc4] ?? 0
  if (size >= 0) return at + 1 + size
  const typeBytes = head >= 0xc7 && head <= 0xc9 ? 1 : 0
  return at + 1 - size + typeBytes + lengthAt(bytes, at, -size)
}

function lengthAt(bytes: Uint8Array, head: number, size: number): number {
  return bytes.subarray(head + 1, head + 1 + size).reduce((length, byte) => length * 256 + byte, 0)
}
