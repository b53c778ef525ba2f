// Inputs, parts, checkpoints and results as bytes: MessagePack, and no bytes for `undefined`. After
// `plainMark`, which MessagePack never uses, no form stands for a bigint (exact-msgpack.ts of wire).

import { describeError, emptyBytes, isError, isPlainObject, kib, mib } from '@myelin/base'
import { decodeExactMsgpack, decodeWholeMsgpack, encodeExactMsgpack } from '@myelin/wire'
import {
  checkMsgpack,
  plainValue,
  refusedField,
  UnfitValue,
  type ValueForm,
} from '@myelin/wire/values'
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

const shownContainersMax = 250_000

/** A value that is checked and encoded already. */
export class EncodedValue {
  readonly bytes: Uint8Array

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }
}

/** The encoder refuses the leaves that it cannot store, and has a lower limit for the depth. */
const storedForm: ValueForm = { depthMax: 40, leaf: (value) => value }
/** `Promise.all` of functions that return nothing is no reason to lose work that is done. */
const resultForm: ValueForm = { ...storedForm, undefinedItem: null }

/** Throws `JOB_INPUT` for a value that is too large, or that would not come back the same after `toJSON`. */
export function encodeValue(kind: ValueKind, value: unknown): Uint8Array {
  if (value === undefined) return emptyBytes
  let bytes: Uint8Array
  let plain: unknown
  try {
    plain = plainValue(value, kind === 'result' || kind === 'step result' ? resultForm : storedForm)
    bytes = plain instanceof EncodedValue ? plain.bytes : encodePlain(kind, plain)
  } catch (cause) {
    const reason = isError(cause) ? cause.message : describeError(cause)
    const at =
      cause instanceof UnfitValue
        ? cause.at
        : refusedField(plain, (field) => encodePlain(kind, field))
    throw jobError(
      'JOB_INPUT',
      `the ${kind} cannot be stored: ${at && `${at.trim()}, `}${reason}`,
      cause,
    )
  }
  if (bytes.length <= bytesMax[kind]) return bytes
  const most = bytesMax[kind]
  const limit = `the limit is ${most < mib ? `${most / kib} KiB` : `${most / mib} MiB`}`
  const mend = kind === 'result' ? 'yield it in parts' : 'split it, or pass where it is stored'
  throw jobError('JOB_INPUT', `the ${kind} has ${bytes.length} bytes, and ${limit}; ${mend}`)
}

/** For the argument of a call that the journal has, which an earlier release may have taken with `undefined` items. */
export function replayedValue(value: unknown): unknown {
  return value === undefined ? value : new EncodedValue(encodeValue('result', value))
}

/** The value is the caller's own. Throws `JOB_PROTOCOL` for bytes that are none. */
export function decodeValue(kind: ValueKind, bytes: Uint8Array): unknown {
  if (bytes.length === 0) return undefined
  const decoded =
    bytes[0] === plainMark
      ? decodeWholeMsgpack(new Uint8Array(bytes.subarray(1)))
      : decodeExactMsgpack(bytes)
  if (decoded.ok) return decoded.value
  throw malformed(kind, decoded.fault)
}

/** Throws what `decodeValue` would, without building the value. Returns the number of its lists and objects. */
export function checkValue(kind: ValueKind, bytes: Uint8Array): number {
  if (bytes.length === 0) return 0
  const scan = checkMsgpack(bytes[0] === plainMark ? bytes.subarray(1) : bytes)
  if (typeof scan === 'string') throw malformed(kind, scan)
  return scan.containers
}

/** For the dashboard, which shows only the start of a value, and must not build millions of objects for that. */
export function shownValue(kind: ValueKind, bytes: Uint8Array): unknown {
  const containers = checkValue(kind, bytes)
  return containers > shownContainersMax
    ? `(${containers} lists and objects)`
    : decodeValue(kind, bytes)
}

function malformed(kind: ValueKind, fault: string): Error {
  return jobError('JOB_PROTOCOL', `the ${kind} is malformed (${fault}); its author is faulty`)
}

function encodePlain(kind: ValueKind, plain: unknown): Uint8Array {
  try {
    return encodeExactMsgpack(plain)
  } catch (error) {
    // A text that was cut in the middle of a character is no reason to lose the work of a step.
    if (kind !== 'step result') throw error
    return encodeExactMsgpack(withWholeTexts(plain))
  }
}

/** What has no broken text stays as it is, so the encoder still refuses it for any other reason. */
function withWholeTexts(plain: unknown): unknown {
  if (typeof plain === 'string') return plain.toWellFormed()
  if (!Array.isArray(plain) && !isPlainObject(plain)) return plain
  const given = Object.entries(plain)
  const whole = given.map((pair) => pair.map(withWholeTexts))
  if (whole.every((pair, at) => pair.every((one, side) => Object.is(one, given[at]?.[side]))))
    return plain
  return Array.isArray(plain) ? plain.map((_, at) => whole[at]?.[1]) : Object.fromEntries(whole)
}
