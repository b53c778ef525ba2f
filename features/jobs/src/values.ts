// Inputs, parts, checkpoints and results as bytes: MessagePack, and no bytes for `undefined`. After
// `plainMark`, which MessagePack never uses, no form stands for a bigint (exact-msgpack.ts of wire).

import { describeError, emptyBytes, isBytes, isError, isPlainObject, kib, mib } from '@myelin/base'
import { decodeExactMsgpack, decodeWholeMsgpack, encodeExactMsgpack } from '@myelin/wire'
import { refusedField } from '@myelin/wire/values'
import { jobError } from './errors.ts'
import {
  checkpointBytesMax,
  messageBytesMax,
  partBytesMax,
  questionBytesMax,
  stepBytesMax,
  valueBytesMax,
} from './limits.ts'

const bytesMax = {
  input: valueBytesMax,
  result: valueBytesMax,
  checkpoint: checkpointBytesMax,
  part: partBytesMax,
  'step result': stepBytesMax,
  message: messageBytesMax,
  question: questionBytesMax,
} as const

export type ValueKind = keyof typeof bytesMax

export const plainMark = 0xc1

/** A value that is checked and encoded already. */
export class EncodedValue {
  readonly bytes: Uint8Array

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }
}

/** Deeper values are refused, and those that contain themselves. */
const depthMax = 40

/** Throws `JOB_INPUT` for a value that is too large, or that MessagePack cannot express after `toJSON`. */
export function encodeValue(kind: ValueKind, value: unknown): Uint8Array {
  try {
    return encodeExactly(kind, value)
  } catch (error) {
    // A text that was cut in the middle of a character is no reason to lose the work of a step.
    if (kind !== 'step result') throw error
    return encodeExactly(kind, { toJSON: () => withWholeTexts(plainOf(value, '', 0)) })
  }
}

function encodeExactly(kind: ValueKind, value: unknown): Uint8Array {
  if (value === undefined) return emptyBytes
  let bytes: Uint8Array
  let plain: unknown = value
  let isPlain = false
  try {
    plain = plainOf(value, '', 0)
    isPlain = true
    bytes = plain instanceof EncodedValue ? plain.bytes : encodeExactMsgpack(plain)
  } catch (cause) {
    const reason = isError(cause) ? cause.message : describeError(cause)
    const place = refusedField(
      plain,
      isPlain ? encodeExactMsgpack : (field) => plainOf(field, '', 0),
    )
    throw jobError(
      'JOB_INPUT',
      `the ${kind} cannot be stored: ${place && `${place.trim()}, `}${reason}`,
      cause,
    )
  }
  if (bytes.length <= bytesMax[kind]) return bytes
  const most = bytesMax[kind]
  const limit = `the limit is ${most < mib ? `${most / kib} KiB` : `${most / mib} MiB`}`
  const mend = kind === 'result' ? 'yield it in parts' : 'split it, or pass where it is stored'
  throw jobError('JOB_INPUT', `the ${kind} has ${bytes.length} bytes, and ${limit}; ${mend}`)
}

/** The value is the caller's own. Throws `JOB_PROTOCOL` for bytes that are none. */
export function decodeValue(kind: ValueKind, bytes: Uint8Array): unknown {
  if (bytes.length === 0) return undefined
  const decoded =
    bytes[0] === plainMark
      ? decodeWholeMsgpack(new Uint8Array(bytes.subarray(1)))
      : decodeExactMsgpack(bytes)
  if (decoded.ok) return decoded.value
  throw jobError(
    'JOB_PROTOCOL',
    `the ${kind} is malformed (${decoded.fault}); its author is faulty`,
  )
}

/**
 * Calls `toJSON`, and treats `undefined` in fields and lists as `JSON.stringify` does. Bytes stay
 * bytes. Copies only what changes.
 */
function plainOf(given: unknown, key: string | number, depth: number): unknown {
  if (typeof given !== 'object' || given === null || isBytes(given)) return given
  if (depth > depthMax) throw new Error('it has too many levels, or contains itself')
  const { toJSON } = given as { readonly toJSON?: unknown }
  const value: unknown = typeof toJSON === 'function' ? toJSON.call(given, String(key)) : given
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return plainList(value, depth + 1)
  return isPlainObject(value) ? plainFields(value, depth + 1) : value
}

function withWholeTexts(plain: unknown): unknown {
  if (typeof plain === 'string') return plain.toWellFormed()
  if (Array.isArray(plain)) return plain.map(withWholeTexts)
  if (typeof plain !== 'object' || plain === null || !isPlainObject(plain)) return plain
  return Object.fromEntries(Object.entries(plain).map((pair) => pair.map(withWholeTexts)))
}

function plainList(list: readonly unknown[], depth: number): readonly unknown[] {
  let copy: unknown[] | undefined
  for (let at = 0; at < list.length; at += 1) {
    const item = plainOf(list[at], at, depth) ?? null
    if (Object.is(item, list[at])) continue
    copy ??= list.slice()
    copy[at] = item
  }
  return copy ?? list
}

function plainFields(fields: object, depth: number): object {
  let copy: Record<string, unknown> | undefined
  for (const [key, given] of Object.entries(fields)) {
    const item = plainOf(given, key, depth)
    if (item !== undefined && Object.is(item, given)) continue
    copy ??= { ...fields }
    if (item === undefined) delete copy[key]
    else copy[key] = item
  }
  return copy ?? fields
}
