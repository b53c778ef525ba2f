// Inputs, parts, checkpoints and results as bytes: MessagePack, and no bytes for `undefined`. After
// `plainMark`, which MessagePack never uses, no form stands for a bigint (exact-msgpack.ts of wire).

import { describeError, emptyBytes, mib } from '@myelin/base'
import { decodeExactMsgpack, decodeWholeMsgpack, encodeExactMsgpack } from '@myelin/wire'
import { jobError } from './errors.ts'
import { checkpointBytesMax, partBytesMax, reasonLengthMax, valueBytesMax } from './limits.ts'

const bytesMax = {
  input: valueBytesMax,
  result: valueBytesMax,
  checkpoint: checkpointBytesMax,
  part: partBytesMax,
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

/** Throws `JOB_INPUT` for a value that is too large, or would not come back the same. */
export function encodeValue(kind: ValueKind, value: unknown): Uint8Array {
  if (value === undefined) return emptyBytes
  let bytes: Uint8Array
  try {
    bytes =
      value instanceof EncodedValue ? value.bytes : encodeExactMsgpack(withoutUndefined(value, 0))
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : describeError(cause)
    throw jobError('JOB_INPUT', `the ${kind} cannot be stored: ${reason}`, cause)
  }
  if (bytes.length <= bytesMax[kind]) return bytes
  const limit = `the limit is ${bytesMax[kind] / mib} MiB`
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

/** What a handler has thrown, as the job keeps it. */
export function reasonOf(error: unknown): string {
  try {
    return (describeError(error) || String(error)).slice(0, reasonLengthMax).toWellFormed()
  } catch {
    return 'the handler has thrown something that has no text'
  }
}

/** A field that is left out reads as `undefined` too. Copies only what has such a field. */
function withoutUndefined(value: unknown, depth: number): unknown {
  if (!hasUndefined(value, depth)) return value
  if (Array.isArray(value)) return value.map((item) => withoutUndefined(item, depth + 1))
  const copy: Record<string, unknown> = { ...(value as object) }
  for (const [key, item] of Object.entries(copy))
    if (item === undefined) delete copy[key]
    else copy[key] = withoutUndefined(item, depth + 1)
  return copy
}

function hasUndefined(value: unknown, depth: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  if (depth > depthMax) throw new Error('it has too many levels, or contains itself')
  if (Array.isArray(value)) return value.some((item) => hasUndefined(item, depth + 1))
  if (Object.getPrototypeOf(value) !== Object.prototype) return false
  return Object.values(value).some((item) => item === undefined || hasUndefined(item, depth + 1))
}
