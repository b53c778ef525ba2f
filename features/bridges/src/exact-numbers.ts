// A payload is decoded and encoded again on its way, and JSON.parse rounds numbers in silence.

import { ok, utf8Decode, utf8Encode } from '@myelin/base'
import { parseJsonInput } from '@myelin/command'
import { isFeatureType, type MessageType, type MessageTypes } from '@myelin/wire'
import { markReaders } from '@myelin/wire/text-payload'

/** Only a number with so many digits, or with an exponent, can change. */
const suspect = /[\d.]{16}|\de/i

const written = new WeakMap<object, Uint8Array>()
const keepers = new WeakSet<object>()

/** Makes a JSON type of the bridge's agent remember the bytes of values whose numbers could change. */
export function keepWritten(types: MessageTypes, name: string): void {
  const type = types.get(name)
  // Only the types of `jsonType` read the mark of texts.
  if (type === undefined || !markReaders.has(type.decode) || keepers.has(type.decode)) return
  if (isFeatureType(types, name)) return
  const decode = keeping(type.decode)
  for (const set of [markReaders, keepers]) set.add(decode)
  // Other agents may share a registered type, while each has its own default one.
  if (types.unregister(name)) types.register({ ...type, decode })
  else type.decode = decode
}

function keeping(decode: MessageType['decode']): MessageType['decode'] {
  return (bytes) => {
    const decoded = decode(bytes)
    if (!decoded.ok || !suspect.test(utf8Decode(bytes) ?? '')) return decoded
    // A bare number needs an object by which it is remembered.
    const isBare = typeof decoded.value === 'number' && hasInexactNumber(bytes)
    const value: unknown = isBare ? Object(decoded.value) : decoded.value
    if (typeof value === 'object' && value !== null) written.set(value, new Uint8Array(bytes))
    return ok(value)
  }
}

/** The bytes from which a value was decoded, if encoding it again could change a number. */
export function asWritten(value: unknown): Uint8Array | undefined {
  return written.get(value as object)
}

/** Whether `after` has lost a number that 64-bit floating point cannot hold. A type may keep only integers. */
export function losesNumber(before: Uint8Array, after: () => Uint8Array): boolean {
  if (!hasInexactNumber(before)) return false
  let again: Uint8Array
  try {
    again = after()
  } catch {
    // The number has become an infinity.
    return true
  }
  const hasFraction = (bytes: Uint8Array) => hasInexactNumber(withoutIntegers(bytes))
  return !hasInexactNumber(again) || (hasFraction(before) && !hasFraction(again))
}

function withoutIntegers(bytes: Uint8Array): Uint8Array {
  return utf8Encode((utf8Decode(bytes) ?? '').replace(/(?<![\d.])\d{16,}(?![\d.e])/gi, '0'))
}

/** Whether the bytes are JSON with a number that 64-bit floating point cannot hold. */
function hasInexactNumber(bytes: Uint8Array): boolean {
  const text = utf8Decode(bytes) ?? ''
  try {
    if (suspect.test(text)) parseJsonInput(text)
    return false
  } catch {
    return true
  }
}
