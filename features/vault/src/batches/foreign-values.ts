// Values of programs in other languages, which tell 1 from 1.0. Their MessagePack is stored as it is,
// except for the forms that mean a bigint here (exact-msgpack.ts of wire).

import { hasBigintFloats, withPlainIntegers } from '@myelin/wire'
import { VaultError } from '../errors.ts'
import type { Change } from './content.ts'
import { decodeStored, EncodedValue, UnreadableValue } from './value-codec.ts'

const [float32, float64] = [0xca, 0xcb]

const sources = new WeakMap<object, Uint8Array>()

/** Makes what `set` stores without encoding it. Throws `VAULT_INPUT`. */
export function fromForeign(bytes: Uint8Array): EncodedValue {
  if (decodeStored(bytes) instanceof UnreadableValue)
    throw new VaultError('VAULT_INPUT', 'the value is too large, or has more than 32 levels')
  if (hasBigintFloats(bytes)) {
    const problem = 'a whole float from -2^53 to -2^31 would come back as an integer'
    throw new VaultError('VAULT_INPUT', `${problem}; store it as one`)
  }
  return new EncodedValue(withPlainIntegers(bytes))
}

/** `bytes` are a stored value that can be read. */
export function toForeign(bytes: Uint8Array): Uint8Array {
  return withPlainIntegers(bytes)
}

/** The stored value of an entry, if decoding it may have turned a float into an integer. */
export function bytesWithFloats(entry: readonly Change[]): Uint8Array | undefined {
  if (entry.some(({ kind }) => kind === 'add')) return undefined
  const bytes = entry.find(({ kind }) => kind === 'set')?.value
  return bytes?.includes(float64) || bytes?.includes(float32) ? bytes : undefined
}

/** Remembers that the `value` of `described` was decoded from `entry`. */
export function withSource<Described extends object>(
  described: Described,
  entry: readonly Change[],
): Described {
  const bytes = bytesWithFloats(entry)
  if (bytes !== undefined) sources.set(described, bytes)
  return described
}

export function sourceOf(described: object): Uint8Array | undefined {
  return sources.get(described)
}
