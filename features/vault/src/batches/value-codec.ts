// The bytes of values and sums. What is encoded here decodes as the same, and what would not is refused.
// Values are MessagePack, and their size is their only limit.

import { ByteReader, ByteWriter } from '@myelin/base'
import { decodeExactMsgpack, encodeExactMsgpack } from '@myelin/wire'
import { namingField } from '@myelin/wire/values'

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

/** Throws `WIRE_MSGPACK_VALUE` for a value that would not come back the same. */
export function encodeStored(value: unknown): Uint8Array {
  return value instanceof EncodedValue ? value.bytes : namingField(encodeExactMsgpack, value)
}

/** The result shares no memory with `bytes`. It is an `UnreadableValue` if they are malformed. */
export function decodeStored(bytes: Uint8Array): unknown {
  const decoded = decodeExactMsgpack(bytes)
  return decoded.ok ? decoded.value : new UnreadableValue(new Uint8Array(bytes))
}

export function encodeSum(sum: number): Uint8Array {
  return new ByteWriter(8).f64(sum).finish()
}

export function decodeSum(bytes: Uint8Array): number {
  const reader = new ByteReader(bytes)
  const sum = reader.f64()
  return reader.isComplete && Number.isFinite(sum) ? sum : 0
}
