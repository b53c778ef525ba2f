// The head of a frame, which says to which cluster its sender belongs. Pure.
//
//   frame   f5 · origin(8 bytes) · identity(8 bytes) · flags(u8) · any other frame, or nothing
//
// Zeros stand for an origin or identity that the sender does not have.

import { concatBytes, emptyBytes, hexDecode, hexEncode } from '@myelin/base'

export interface Belonging {
  /** In hex. A hash of how the cluster was founded, which its founders know at once. */
  readonly origin?: string | undefined
  /** In hex. It tells the cluster from every other one, and comes with the first decision. */
  readonly identity?: string | undefined
}

export interface Head extends Belonging {
  /** The sender has seen the receiver with this identity. */
  readonly isWitness: boolean
}

export const identityBytes = 8
const frameKind = 0xf5
const headBytes = 2 + 2 * identityBytes
const none = '00'.repeat(identityBytes)

export function encodeHead({ origin = none, identity = none, isWitness }: Head): Uint8Array {
  const names = hexDecode(origin + identity) ?? emptyBytes
  return concatBytes(Uint8Array.of(frameKind), names, Uint8Array.of(Number(isWitness)))
}

export function readHead(bytes: Uint8Array): readonly [head: Head | undefined, frame: Uint8Array] {
  if (bytes[0] !== frameKind || bytes.length < headBytes) return [undefined, bytes]
  const [origin, identity] = [1, 1 + identityBytes].map((at) => {
    const name = hexEncode(bytes.subarray(at, at + identityBytes))
    return name === none ? undefined : name
  })
  const isWitness = ((bytes[headBytes - 1] ?? 0) & 1) === 1
  return [{ origin, identity, isWitness }, bytes.subarray(headBytes)]
}
