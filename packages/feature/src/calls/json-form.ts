// Values that JSON lacks, written as objects with one member (spec/sdk-protocol.md#values).
// What is written here is read as an equal value.

import { base64Decode, base64Encode, isBytes, isJsonTooDeep, jsonDepthMax } from '@myelin/base'
import { isPlainObject } from '@myelin/base/check'
import { encodeMsgpack, MsgpackExtension, MsgpackTimestamp } from '@myelin/wire'
import { exactNumber, refusedField } from '@myelin/wire/values'
import { parameterFault } from '../control/faults.ts'
import { pack, unfit, unpack } from './packed-form.ts'

const floats: Readonly<Record<string, number>> = {
  NaN: Number.NaN,
  Infinity: Number.POSITIVE_INFINITY,
  '-Infinity': Number.NEGATIVE_INFINITY,
  '-0': -0,
}

/** Each returns undefined for a member that is malformed. */
const readers: Readonly<Record<string, (member: unknown) => unknown>> = {
  $bytes: bytesOf,
  $integer: (text) => (typeof text === 'string' ? integerOf(text) : undefined),
  $float: (text) => (Object.hasOwn(floats, String(text)) ? floats[String(text)] : undefined),
  $msgpack: (text) => {
    const bytes = bytesOf(text)
    return bytes && unpack(bytes)
  },
  $object: (object) => (isPlainObject(object) ? mapMembers(object, fromJsonForm) : undefined),
}

/**
 * Makes what `JSON.stringify` writes without loss. For a program at the door, numbers are plain where JSON
 * can express them, so that its JSON library reads them, and objects of a class are refused.
 */
export function toJsonForm(value: unknown, isForProgram = false): unknown {
  if (typeof value === 'number') {
    if (!Number.isFinite(value)) return { $float: `${value}` }
    return Object.is(value, -0) && !isForProgram ? { $float: '-0' } : exactNumber(value)
  }
  if (typeof value === 'bigint') {
    if (Number.isSafeInteger(Number(value))) return Number(value)
    return isForProgram ? exactNumber(value) : { $integer: `${value}` }
  }
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((item) => toJsonForm(item, isForProgram))
  if (isPlainObject(value)) {
    const members = mapMembers(value, (member) => toJsonForm(member, isForProgram))
    return tagOf(members) === undefined ? members : { $object: members }
  }
  if (isBytes(value)) return { $bytes: base64Encode(value) }
  if (value instanceof MsgpackExtension || value instanceof MsgpackTimestamp)
    return { $msgpack: base64Encode(encodeMsgpack(value)) }
  if (isForProgram) throw unfit(value)
  return value
}

/** The reverse, for what `JSON.parse` has made. Throws `NODE_CONTROL`. */
export function fromJsonForm(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(fromJsonForm)
  if (!isPlainObject(value)) return value
  const tag = tagOf(value)
  if (tag === undefined) return mapMembers(value, fromJsonForm)
  const read = readers[tag]?.(value[tag])
  if (read !== undefined) return read
  const mend = 'if it is meant as an object, write {"$object": …} around it'
  throw parameterFault(`an object with the only member "${tag}" is malformed; ${mend}`)
}

/** Parses the JSON of another program, whose integers may have 64 bits. Throws `NODE_CONTROL`. */
export function readJson(text: string): unknown {
  if (isJsonTooDeep(text)) throw parameterFault(`JSON can be at most ${jsonDepthMax} deep`)
  let value: unknown
  try {
    value = /\d{16}|\d[eE]\+?\d{3}/.test(text) ? parseNumbers(text) : JSON.parse(text)
  } catch (error) {
    throw error instanceof SyntaxError ? parameterFault('the parameters are not JSON') : error
  }
  return /"(?:\$|\\u0024)/.test(text) ? fromJsonForm(value) : value
}

/** Parses a text with large numbers. Those that would change stand in the value until their path is known. */
function parseNumbers(text: string): unknown {
  const unfitNumber = Symbol()
  let isUnfit = false
  const value: unknown = JSON.parse(
    text,
    (_key, item, { source = '' }: { source?: string } = {}) => {
      if (typeof item !== 'number' || Math.abs(item) <= Number.MAX_SAFE_INTEGER) return item
      const isFloat = /[.e]/i.test(source) ? Number.isFinite(item) : `${item}` === source
      const exact = integerOf(source) ?? (isFloat ? item : unfitNumber)
      isUnfit ||= exact === unfitNumber
      return exact
    },
  )
  if (!isUnfit) return value
  const at = refusedField(value, pack)
  throw parameterFault(`the number${at} does not fit 64 bits; send it as a text`)
}

function integerOf(text: string): number | bigint | undefined {
  if (!/^-?\d{1,20}$/.test(text)) return undefined
  const integer = BigInt(text)
  if (integer >= 2n ** 64n || integer < -(2n ** 63n)) return undefined
  return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer
}

function bytesOf(text: unknown): Uint8Array | undefined {
  return typeof text === 'string' ? base64Decode(text) : undefined
}

function tagOf(object: Readonly<Record<string, unknown>>): string | undefined {
  const [first = '', second] = Object.keys(object)
  return second === undefined && Object.hasOwn(readers, first) ? first : undefined
}

/** Leaves out what is undefined. It copies the object only if that changes it, because a value may have millions. */
function mapMembers(
  object: Record<string, unknown>,
  map: (member: unknown) => unknown,
): Record<string, unknown> {
  let copy: Record<string, unknown> | undefined
  for (const key of Object.keys(object)) {
    const given = object[key]
    const member = given === undefined ? given : map(given)
    if (given !== undefined && Object.is(member, given)) continue
    copy ??= { ...object }
    if (given === undefined) delete copy[key]
    else copy[key] = member
  }
  return copy ?? object
}
