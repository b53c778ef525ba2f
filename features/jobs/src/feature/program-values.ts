// Values of programs in other languages, which tell 1 from 1.0. Their MessagePack is stored as it is.

import { base64Encode, concatBytes, mib, utf8Length } from '@myelin/base'
import type { CallValues } from '@myelin/feature'
import { decodeWholeMsgpack, hasBigintFloats, withPlainIntegers } from '@myelin/wire'
import { checkMsgpack } from '@myelin/wire/values'
import { jobError } from '../errors.ts'
import { checkValue, EncodedValue, encodeValue, plainMark, type ValueKind } from '../values.ts'

/** What a frame holds of one value as JSON, in bytes. It writes six for a control character. */
const jsonBytesMax = 15 * mib

const causes: Readonly<Record<string, string>> = {
  msgpack_depth: 'it has more than 32 levels',
  msgpack_key: 'a key must be a text other than "__proto__"',
}

/** The values of calls with `isExact`, and the stored bytes that they have given. */
const exact = new WeakSet<CallValues | Uint8Array>()

/**
 * For a program that encodes values as this package does: each is bytes in the stored form, which
 * tells `undefined` from `null`, and a bigint from a number.
 */
export function exactValues(given: CallValues): CallValues {
  const packed: CallValues['packed'] = (...path) => {
    const bytes = given.packed(...path)
    if (bytes === undefined) return undefined
    const decoded = decodeWholeMsgpack(bytes)
    if (!decoded.ok || !(decoded.value instanceof Uint8Array))
      throw jobError('JOB_INPUT', `with isExact, "${path[0]}" must be bytes`)
    exact.add(decoded.value)
    return decoded.value
  }
  const values = { ...given, packed }
  exact.add(values)
  return values
}

/** Takes well-formed MessagePack. Throws `JOB_INPUT` for a value that cannot be stored. */
export function fromProgram(
  kind: ValueKind,
  packed: Uint8Array | undefined,
): EncodedValue | undefined {
  if (packed === undefined) return undefined
  if (exact.has(packed)) return fromStored(kind, packed)
  const scan = checkMsgpack(packed)
  if (typeof scan === 'string') {
    const cause = causes[scan] ?? `it is malformed (${scan})`
    throw jobError('JOB_INPUT', `the ${kind} cannot be stored: ${cause}`)
  }
  const value = new EncodedValue(
    hasBigintFloats(packed)
      ? concatBytes(Uint8Array.of(plainMark), packed)
      : withPlainIntegers(packed),
  )
  encodeValue(kind, value)
  return value
}

/** Throws `JOB_INPUT` unless the bytes are a value in its stored form. */
export function fromStored(kind: ValueKind, bytes: Uint8Array): EncodedValue {
  const value = new EncodedValue(bytes)
  encodeValue(kind, value)
  try {
    checkValue(kind, bytes)
  } catch (cause) {
    throw jobError('JOB_INPUT', `the ${kind} cannot be stored: it is malformed`, cause)
  }
  return value
}

/** Like `fromProgram`, but it throws only when it is encoded, so that it fails no more than its step. */
export function lazyValue(kind: ValueKind, packed: Uint8Array | undefined): unknown {
  return packed && { toJSON: () => fromProgram(kind, packed) }
}

/** What stands for stored bytes in a result. Throws `JOB_PROTOCOL` for bytes that are no value, and `JOB_INPUT` for one that cannot be passed. */
export function toProgram(values: CallValues, kind: ValueKind, bytes: Uint8Array): unknown {
  const isExact = exact.has(values)
  const containers = checkValue(kind, bytes)
  if (isExact) return bytes
  if (bytes.length === 0) return null
  // A value that is too large would end the channel of a worker, with all its other jobs.
  const isMeasured = bytes.length > mib && values.isJsonOnly === true
  if (isMeasured && containers * '{},'.length > jsonBytesMax) throw tooLarge(kind)
  const value = values.unpacked(
    bytes[0] === plainMark ? new Uint8Array(bytes.subarray(1)) : withPlainIntegers(bytes),
  )
  if (isMeasured && jsonBytesOf(value) > jsonBytesMax) throw tooLarge(kind)
  return value
}

function tooLarge(kind: ValueKind): Error {
  return jobError(
    'JOB_INPUT',
    `the ${kind} is too large for a program that reads JSON, whose limit is ${jsonBytesMax / mib} MiB of JSON; pass it as bytes`,
  )
}

function jsonBytesOf(value: unknown): number {
  const written = (_name: string, item: unknown) =>
    item instanceof Uint8Array ? base64Encode(item) : typeof item === 'bigint' ? `${item}` : item
  return utf8Length(JSON.stringify(value, written))
}
