// What follows the addresses in a peer record: further keys, the mesh pass and the signatures.
// peer-record.ts describes the encoding.

import { ByteReader } from '@myelin/base'
import { addressBytesMax, recordKeyBytesMax, recordKeysMax } from './limits.ts'

export const hybridVersion = 2
export const signatureBytes = 64
/** Behind the version, the agent, three numbers and the static key. */
const nameAt = 1 + 32 + 3 * 8 + 32
/** FIPS 204, table 2. */
export const hybridKeyBytes = 1_952
export const hybridSignatureBytes = 3_309

/** The algorithms of further keys in a record. */
export const recordKeyAlgorithms = { 'ml-dsa-87': 1, 'ml-kem-768': 2, 'x-wing': 3 } as const
/** One of `recordKeyAlgorithms`. */
export type RecordKeyAlgorithm = keyof typeof recordKeyAlgorithms

/** A further key in a peer record. */
export interface RecordKey {
  readonly algorithm: RecordKeyAlgorithm
  readonly publicKey: Uint8Array
}

/**
 * Views of `encoded` take 300 bytes, and an agent keeps a record for each peer. So they are made when
 * they are read. Copying or comparing a record works as with plain fields.
 */
export const viewedFields: PropertyDescriptorMap = {
  keys: {
    enumerable: true,
    get(this: { readonly encoded: Uint8Array }) {
      return readKeys(readerAtKeys(this.encoded))
    },
  },
  pass: {
    enumerable: true,
    get(this: { readonly encoded: Uint8Array }) {
      const reader = readerAtKeys(this.encoded)
      readKeys(reader)
      return readPass(reader)
    },
  },
}

/** Takes a record that has been decoded before. */
function readerAtKeys(encoded: Uint8Array): ByteReader {
  const reader = new ByteReader(encoded.subarray(0, bodyBytesOf(encoded)))
  reader.take(nameAt)
  reader.take(reader.u8())
  for (let left = reader.u8(); left > 0; left -= 1) reader.bytes16(addressBytesMax)
  return reader
}

/** The length of a record without its signatures and its hybrid key. */
export function bodyBytesOf(encoded: Uint8Array): number {
  const hybridBytes = encoded[0] === hybridVersion ? hybridKeyBytes + hybridSignatureBytes : 0
  return encoded.length - signatureBytes - hybridBytes
}

export function readKeys(reader: ByteReader): RecordKey[] | undefined {
  const count = reader.u8()
  if (count > recordKeysMax) return undefined
  const keys: RecordKey[] = []
  for (let i = 0; i < count; i += 1) {
    const number = reader.u8()
    const publicKey = reader.bytes16(recordKeyBytesMax)
    const algorithm = algorithmNames.get(number)
    if (algorithm === undefined) return undefined
    keys.push({ algorithm, publicKey })
  }
  return keys
}

export function readPass(reader: ByteReader): Uint8Array | undefined {
  return reader.remaining > 0 ? reader.take(reader.u8()) : undefined
}

const algorithmNames: ReadonlyMap<number, RecordKeyAlgorithm> = new Map(
  Object.entries(recordKeyAlgorithms).map(([name, number]) => [number, name as RecordKeyAlgorithm]),
)
