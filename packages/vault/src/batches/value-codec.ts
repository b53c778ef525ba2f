// The bytes of values and sums. What is encoded here decodes as the same, and what would not is refused.
// Values are MessagePack, and their size is their only limit.

import { ByteReader, ByteWriter } from '@myelin/base'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import { VaultError } from '../errors.ts'
import { contentBytesMax } from '../limits.ts'
import { encodeExactly, isContainer, needsExactForm, withBigints } from './exact-numbers.ts'

/** Each item takes a byte at least, so no value in a batch exceeds these. */
const limits = {
  itemsMax: contentBytesMax,
  arrayLengthMax: contentBytesMax,
  mapLengthMax: contentBytesMax,
  stringBytesMax: contentBytesMax,
  extensionBytesMax: contentBytesMax,
}

/** Stands for bytes that are no value. Only a faulty member stores such. */
export class UnreadableValue {
  readonly bytes: Uint8Array

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }
}

/** A value that is checked and encoded already. */
export class EncodedValue {
  readonly bytes: Uint8Array

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }
}

/** Throws `WIRE_MSGPACK_VALUE` or `VAULT_INPUT` for a value that would not come back the same. */
export function encodeStored(value: unknown): Uint8Array {
  if (value instanceof EncodedValue) return value.bytes
  // This comes first, because it refuses a value that contains itself.
  const bytes = encodeMsgpack(value)
  return hasExactForms(value) ? encodeExactly(value) : bytes
}

/** The result shares no memory with `bytes`. It is an `UnreadableValue` if they are malformed. */
export function decodeStored(bytes: Uint8Array): unknown {
  const own = new Uint8Array(bytes)
  const value = decodePlainly(own)
  return value instanceof UnreadableValue ? value : withBigints(value, own, decodePlainly)
}

function decodePlainly(bytes: Uint8Array): unknown {
  const decoded = decodeMsgpack(bytes, limits)
  return decoded.ok ? decoded.value : new UnreadableValue(bytes)
}

export function encodeSum(sum: number): Uint8Array {
  return new ByteWriter(8).f64(sum).finish()
}

export function decodeSum(bytes: Uint8Array): number {
  const reader = new ByteReader(bytes)
  const sum = reader.f64()
  return reader.isComplete && Number.isFinite(sum) ? sum : 0
}

/** Throws on its way for what MessagePack would change without a word. */
function hasExactForms(value: unknown): boolean {
  if (!isContainer(value)) return needsExactForm(value)
  const items = Object.values(value)
  const isWhole =
    !Array.isArray(value) ||
    (items.length === value.length && Object.getPrototypeOf(value)?.constructor?.name === 'Array')
  if (!isWhole) throw refusal('a list would lose its class or its named fields; use [...list]')
  const isListed = (key: symbol) => Object.prototype.propertyIsEnumerable.call(value, key)
  if (Object.getOwnPropertySymbols(value).some(isListed))
    throw refusal('a field whose key is a symbol would be lost; use a text as its key')
  let isFound = false
  for (const item of items) if (hasExactForms(item)) isFound = true
  return isFound
}

function refusal(message: string): VaultError {
  return new VaultError('VAULT_INPUT', message)
}
