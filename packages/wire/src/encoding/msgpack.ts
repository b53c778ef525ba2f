// MessagePack with strict rules: @msgpack/msgpack with a scan before and a check after it. The type
// of a value does not depend on its encoding. In both directions, an integer is a number if a
// number can represent it exactly, and otherwise a bigint. Integers are encoded in the shortest
// form.
//
// Supported values: null, boolean, number, bigint (64 bits), string, Uint8Array, array, plain
// object with string keys, MsgpackTimestamp, MsgpackExtension. Decoded byte strings are views of
// the input.

import {
  decodeTimestampToTimeSpec,
  decode as decodeWith,
  Encoder,
  ExtData,
  type ExtensionCodecType,
  encodeTimeSpecToTimestamp,
} from '@msgpack/msgpack'
import { err, isBytes, isPlainObject, ok, type Result, utf8Decode, utf8Length } from '@myelin/base'
import { WireError } from '../errors.ts'
import { msgpackDepthMaxDefault } from '../limits.ts'
import {
  type MsgpackFault,
  type MsgpackLimits,
  msgpackLimitsDefault,
  scanMsgpack,
  timestampExtensionType,
} from './msgpack-scan.ts'

/**
 * A point in time with nanoseconds, extension type -1 of the specification. It is a class because
 * plain objects are maps.
 */
export class MsgpackTimestamp {
  /** Seconds since the Unix epoch, negative before it. */
  readonly seconds: number
  /** From 0 to 999,999,999. */
  readonly nanoseconds: number

  constructor(seconds: number, nanoseconds = 0) {
    const isTime =
      Number.isSafeInteger(seconds) &&
      Number.isSafeInteger(nanoseconds) &&
      nanoseconds >= 0 &&
      nanoseconds < 1e9
    if (!isTime) throw refusal(`${seconds} s, ${nanoseconds} ns is not a valid timestamp`)
    this.seconds = seconds
    this.nanoseconds = nanoseconds
  }
}

/** An extension of an application: bytes with a type from -128 to 127, except -1. */
export class MsgpackExtension {
  readonly type: number
  readonly data: Uint8Array

  constructor(type: number, data: Uint8Array) {
    const isType = Number.isInteger(type) && type >= -128 && type < 128
    if (!isType || type === timestampExtensionType) {
      throw refusal(`${type} is not a valid extension type; use -128 to 127 except -1`)
    }
    this.type = type
    this.data = data
  }
}

const extensionCodec: ExtensionCodecType<undefined> = {
  tryToEncode: (object) => (object instanceof ExtData ? object : null),
  decode: (data, type) => {
    if (type !== timestampExtensionType) return new MsgpackExtension(type, data)
    const { sec, nsec } = decodeTimestampToTimeSpec(data)
    return new MsgpackTimestamp(sec, nsec)
  },
}

const exactKeys = {
  canBeCached: () => true,
  decode: (bytes: Uint8Array, at: number, length: number) =>
    utf8Decode(bytes.subarray(at, at + length)) as string,
}

/** Throws `WIRE_MSGPACK_VALUE` for values that MessagePack or the rules above do not allow. */
export function encodeMsgpack(value: unknown): Uint8Array {
  const prepared = new Preparation()
  const ready = prepared.value(value, 0)
  // Each call has its own buffer, which is large enough from the start, so nothing of one message
  // remains for the next.
  const encoder = new Encoder({
    extensionCodec,
    useBigInt64: true,
    initialBufferSize: prepared.bytesMax,
    maxDepth: msgpackDepthMaxDefault + 1,
  })
  return encoder.encodeSharedRef(ready)
}

/** Decodes the single value in `bytes`. Never throws. */
export function decodeMsgpack(
  bytes: Uint8Array,
  limits: Partial<MsgpackLimits> = {},
): Result<unknown, MsgpackFault> {
  const bounds = { ...msgpackLimitsDefault, ...limits }
  const scan = scanMsgpack(bytes, bounds)
  if (typeof scan === 'string') return err(scan)
  // Views of a Buffer would be Buffers, but decoded values consist of plain Uint8Arrays.
  const plain = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  // The library drops U+FEFF at the start of a long text, so it then has to leave texts as bytes.
  const { hasMark: rawStrings } = scan
  const keyDecoder = rawStrings ? exactKeys : null
  const decoded = decodeWith(plain, { extensionCodec, useBigInt64: true, keyDecoder, rawStrings })
  if (scan.mapEntries === 0 && !scan.hasWideIntegers && !rawStrings) return ok(decoded)
  const settlement = new Settlement()
  if (rawStrings) {
    settlement.texts = new Set()
    scanMsgpack(bytes, bounds, settlement.texts)
  }
  const value = settlement.value(decoded)
  return settlement.mapEntries === scan.mapEntries ? ok(value) : err('msgpack_duplicate_key')
}

const u32Max = 0xffff_ffff
const i32Min = -0x8000_0000
const u64Max = 2n ** 64n - 1n
const i64Min = -(2n ** 63n)

/** Checks a value and converts it for the encoder, which writes bigints in 64 bits. */
class Preparation {
  /** An upper bound for the encoded size. */
  bytesMax = 0

  value(value: unknown, depth: number): unknown {
    // No head with its length or number takes more than nine bytes.
    this.bytesMax += 9
    switch (typeof value) {
      case 'boolean':
        return value
      case 'number':
        if (!Number.isSafeInteger(value)) return value
        return value > u32Max || value < i32Min ? BigInt(value) : value
      case 'bigint':
        if (value > u64Max || value < i64Min) throw refusal(`${value} does not fit 64 bits`)
        return value > BigInt(u32Max) || value < BigInt(i32Min) ? value : Number(value)
      case 'string':
        if (!value.isWellFormed()) throw refusal('a string contains half of a surrogate pair')
        this.bytesMax += utf8Length(value)
        return value
      case 'object':
        return value === null ? null : this.#object(value, depth)
      default:
        throw refusal(
          `MessagePack cannot express a ${typeof value}; leave the field out or convert it`,
        )
    }
  }

  #object(object: object, depth: number): unknown {
    if (isBytes(object)) {
      this.bytesMax += object.length
      return object
    }
    if (object instanceof MsgpackTimestamp) {
      const spec = { sec: object.seconds, nsec: object.nanoseconds }
      return this.#extension(timestampExtensionType, encodeTimeSpecToTimestamp(spec))
    }
    if (object instanceof MsgpackExtension) return this.#extension(object.type, object.data)
    if (depth >= msgpackDepthMaxDefault) {
      throw refusal(`the value has more than ${msgpackDepthMaxDefault} levels, or contains itself`)
    }
    if (Array.isArray(object)) {
      // `map` would skip holes, which are refused like any undefined value.
      return Array.from(object, (item) => this.value(item, depth + 1))
    }
    if (!isPlainObject(object)) {
      throw refusal('MessagePack cannot express an object of a class; convert it to a plain object')
    }
    const entries = Object.entries(object).map(([key, item]) => {
      if (key === '__proto__') throw refusal('"__proto__" cannot be a key')
      return [this.value(key, depth), this.value(item, depth + 1)] as const
    })
    return Object.fromEntries(entries)
  }

  #extension(type: number, data: Uint8Array): ExtData {
    this.bytesMax += data.length
    return new ExtData(type, data)
  }
}

/**
 * Converts 64-bit integers in place if a number can represent them exactly, and counts map entries.
 */
class Settlement {
  mapEntries = 0
  /** Where the bytes begin that are texts, if the library has not decoded them. */
  texts: Set<number> | undefined

  value(value: unknown): unknown {
    if (typeof value === 'bigint') {
      const number = Number(value)
      return Number.isSafeInteger(number) ? number : value
    }
    if (typeof value !== 'object' || value === null) return value
    if (value instanceof Uint8Array && this.texts?.has(value.byteOffset)) return utf8Decode(value)
    if (Array.isArray(value)) {
      for (let i = 0; i < value.length; i += 1) value[i] = this.value(value[i])
    } else if (!isLeaf(value)) {
      const map = value as Record<string, unknown>
      const keys = Object.keys(map)
      this.mapEntries += keys.length
      for (const key of keys) map[key] = this.value(map[key])
    }
    return value
  }
}

function isLeaf(object: object): boolean {
  return isBytes(object) || object instanceof MsgpackExtension || object instanceof MsgpackTimestamp
}

function refusal(message: string): WireError {
  return new WireError('WIRE_MSGPACK_VALUE', message)
}
