// Values that read back the same. MessagePack in its shortest form would turn -0 and bigints below 2^53
// into other values. They get nine bytes that no number is written as, and that any other reader takes
// for the equal number:
//
//   -0                    float 64
//   bigint from -2^31     int 64
//   bigint below -2^31    float 64

import { ByteWriter, isBytes, ok, type Result, utf8Decode, utf8EncodePooled } from '@myelin/base'
import { WireError } from '../errors.ts'
import { decodeMsgpack, encodeMsgpack, MsgpackExtension, MsgpackTimestamp } from './msgpack.ts'
import { limitsOfSize, type MsgpackFault } from './msgpack-scan.ts'
import { listFault } from './plain-value.ts'

const [float64, int64, shortText] = [0xcb, 0xd3, 0xa0]
/** Tokens of a model are such texts. They skip the library, whose set-up costs more than they do. */
const shortTextBytesMax = 31
const int32Min = -(2 ** 31)

/** The bytes that follow the heads c4 to df: a fixed number, or if negative, the size of their length. */
const following = [
  ...[-1, -2, -4, -1, -2, -4, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8],
  ...[2, 3, 5, 9, 17, -1, -2, -4, 2, 4, 2, 4],
]

/** Throws `WIRE_MSGPACK_VALUE` for a value that would not come back the same. */
export function encodeExactMsgpack(value: unknown): Uint8Array {
  if (typeof value === 'string' && value.length <= shortTextBytesMax && value.isWellFormed()) {
    const text = utf8EncodePooled(value)
    const bytes = new Uint8Array(1 + text.length)
    bytes[0] = shortText + text.length
    bytes.set(text, 1)
    if (text.length <= shortTextBytesMax) return bytes
  }
  // This comes before the rest, because it refuses a value that contains itself.
  const bytes = encodeMsgpack(value)
  return hasExactForms(value) ? encodeExactly(value) : bytes
}

/** Its size and its depth are the only limits of the value. It shares no memory with `bytes`. */
export function decodeExactMsgpack(bytes: Uint8Array): Result<unknown, MsgpackFault> {
  const isShortText =
    bytes.length <= 1 + shortTextBytesMax && bytes[0] === shortText + bytes.length - 1
  const text = isShortText && bytes.length > 0 ? utf8Decode(bytes.subarray(1)) : undefined
  if (text !== undefined) return ok(text)
  const own = new Uint8Array(bytes)
  const decoded = decodeWholeMsgpack(own)
  return decoded.ok ? ok(withBigints(decoded.value, own)) : decoded
}

/** Well-formed `bytes` with the forms of bigints as plain integers, for programs that tell 1 from 1.0. It is a copy. */
export function withPlainIntegers(bytes: Uint8Array): Uint8Array {
  const places = placesOfBigints(bytes)
  if (places.length === 0) return new Uint8Array(bytes)
  const view = viewOf(bytes)
  const written = new ByteWriter(bytes.length)
  let from = 0
  for (const at of places) {
    written.put(bytes.subarray(from, at))
    written.put(
      encodeMsgpack(bytes[at] === int64 ? view.getBigInt64(at + 1) : view.getFloat64(at + 1)),
    )
    from = at + 9
  }
  return written.put(bytes.subarray(from)).finish()
}

/** Whether well-formed `bytes` of such a program have a float that would be read as a bigint. */
export function hasBigintFloats(bytes: Uint8Array): boolean {
  return bytes.includes(float64) && placesOfBigints(bytes).some((at) => bytes[at] === float64)
}

/** Its size and its depth are the only limits of the value. */
export function decodeWholeMsgpack(bytes: Uint8Array): Result<unknown, MsgpackFault> {
  return decodeMsgpack(bytes, limitsOfSize(bytes.length))
}

/** Throws on its way for what MessagePack would change without a word. */
function hasExactForms(value: unknown): boolean {
  if (!isContainer(value)) return needsExactForm(value)
  const fault = Array.isArray(value) ? listFault(value) : undefined
  if (fault !== undefined) throw refusal(fault)
  const isListed = (key: symbol) => Object.prototype.propertyIsEnumerable.call(value, key)
  if (Object.getOwnPropertySymbols(value).some(isListed))
    throw refusal('a field whose key is a symbol would be lost; use a text as its key')
  let isFound = false
  for (const item of Object.values(value)) if (hasExactForms(item)) isFound = true
  return isFound
}

function refusal(message: string): WireError {
  return new WireError('WIRE_MSGPACK_VALUE', message)
}

function needsExactForm(value: unknown): value is number | bigint {
  return typeof value === 'bigint' ? Number.isSafeInteger(Number(value)) : Object.is(value, -0)
}

function isContainer(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null || isBytes(value)) return false
  return !(value instanceof MsgpackExtension || value instanceof MsgpackTimestamp)
}

function encodeExactly(value: unknown): Uint8Array {
  const found: (number | bigint)[] = []
  // These two floats differ only in their last byte, which shows where they are.
  const bytes = encodeMsgpack(replaced(value, Number.MIN_VALUE, found))
  const other = encodeMsgpack(replaced(value, 2 * Number.MIN_VALUE, []))
  const view = viewOf(bytes)
  let end = 0
  for (const number of found) {
    while (bytes[end] === other[end]) end += 1
    end += 1
    if (typeof number === 'bigint' && number >= int32Min) {
      view.setUint8(end - 9, int64)
      view.setBigInt64(end - 8, number)
    } else view.setFloat64(end - 8, Number(number))
  }
  return bytes
}

/** `value` is what the well-formed `bytes` decode as. Returns it with its bigints. */
function withBigints(value: unknown, bytes: Uint8Array): unknown {
  const places = bytes.includes(int64) || bytes.includes(float64) ? placesOfBigints(bytes) : []
  if (places.length === 0) return value
  const marked = new Uint8Array(bytes)
  for (const at of places) {
    marked[at] = float64
    viewOf(marked).setFloat64(at + 1, Number.NaN)
  }
  const decoded = decodeWholeMsgpack(marked)
  return decoded.ok ? restored(value, decoded.value) : value
}

function replaced(value: unknown, by: number, found: (number | bigint)[]): unknown {
  if (needsExactForm(value)) found.push(value)
  if (!isContainer(value)) return needsExactForm(value) ? by : value
  if (Array.isArray(value)) return value.map((item) => replaced(item, by, found))
  const fields = Object.entries(value).map(([key, item]) => [key, replaced(item, by, found)])
  return Object.fromEntries(fields)
}

function restored(value: unknown, marked: unknown): unknown {
  if (Number.isSafeInteger(value) && Number.isNaN(marked)) return BigInt(value as number)
  if (isContainer(value) && isContainer(marked))
    for (const key of Object.keys(value)) value[key] = restored(value[key], marked[key])
  return value
}

/** Items follow the heads of their lists and maps, so one pass meets all heads. */
function placesOfBigints(bytes: Uint8Array): readonly number[] {
  const view = viewOf(bytes)
  const places: number[] = []
  for (let at = 0; at < bytes.length; at += 1 + bytesAfterHead(view, at)) {
    const isWide = bytes[at] === int64
    if (!isWide && bytes[at] !== float64) continue
    const number = isWide ? Number(view.getBigInt64(at + 1)) : view.getFloat64(at + 1)
    if (Number.isSafeInteger(number) && isWide === number >= int32Min) places.push(at)
  }
  return places
}

function bytesAfterHead(view: DataView, at: number): number {
  const head = view.getUint8(at)
  if (head >= 0xa0 && head < 0xc0) return head & 0x1f
  const size = following[head - 0xc4] ?? 0
  if (size >= 0) return size
  let length = 0
  for (let i = 1; i <= -size; i += 1) length = length * 256 + view.getUint8(at + i)
  const isExtension = head >= 0xc7 && head <= 0xc9
  return -size + length + (isExtension ? 1 : 0)
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
