// Values for attached programs, which pass `isExact`. They travel in their stored encoding, because the
// MessagePack of a call does not tell a small bigint from a number.

import { emptyBytes } from '@myelin/base'
import type { Change } from '../batches/content.ts'
import {
  decodeStored,
  EncodedValue,
  encodeStored,
  UnreadableValue,
} from '../batches/value-codec.ts'
import { VaultError } from '../errors.ts'

interface WithValue {
  readonly value?: unknown
}

/** Makes what `set` stores without encoding it. Throws `VAULT_INPUT`. */
export function fromExact(bytes: unknown): EncodedValue {
  if (bytes instanceof Uint8Array && !(decodeStored(bytes) instanceof UnreadableValue))
    return new EncodedValue(new Uint8Array(bytes))
  throw new VaultError('VAULT_INPUT', 'the value is not the encoding of one')
}

/** The changes of an entry, without the bytes of its updates, which its value does not depend on. */
export function exactEntry(entry: readonly Change[]): readonly Change[] {
  return entry.map(({ kind, key, value }) => ({
    kind,
    key,
    value: kind === 'append' ? emptyBytes : value,
  }))
}

/** Encodes the `value` of a change, and keeps all its other fields. */
export function encodeExact({ value, ...fields }: WithValue): WithValue {
  if (value === undefined) return fields
  return { ...fields, value: value instanceof UnreadableValue ? value.bytes : encodeStored(value) }
}

/** Returns the change for which `encodeExact` has made the `value` of a result. */
export function decodeExact<Decoded>(result: WithValue): Decoded {
  const { value, ...fields } = result.value as { readonly value?: Uint8Array }
  return { ...fields, value: value && decodeStored(value) } as Decoded
}
