/**
 * Verifiable random functions (ECVRF, RFC 9381): the owner of a key computes a random value for an input and
 * proves that there is no other one for it. Without the key, the value cannot be predicted.
 *
 * ```ts
 * import { proveVrf, verifyVrf } from '@myelin/crypto/vrf'
 *
 * const secret = new Uint8Array(32).fill(7)
 * const input = new TextEncoder().encode('round 5')
 * const { publicKey, proof, output } = proveVrf('edwards25519-sha512-ell2', secret, input)
 * const verified = verifyVrf('edwards25519-sha512-ell2', publicKey, input, proof)
 * console.log(verified && Buffer.from(verified).equals(output)) // prints: true
 * ```
 */

import { concatBytes, equalBytes } from '@myelin/base'
import { refuseInFipsMode } from '../fips-mode.ts'
import { type VrfPoint, type VrfSuite, type VrfSuiteName, vrfSuites } from './vrf-suites.ts'

export type { VrfSuiteName }

const challengeBytes = 16
const scalarBytes = 32

export interface VrfProof {
  readonly publicKey: Uint8Array
  /** Shows that `output` is right: 80 bytes with Ed25519, 81 with P-256. */
  readonly proof: Uint8Array
  /** 64 bytes with Ed25519, 32 with P-256. */
  readonly output: Uint8Array
}

/** `secret` is the private key, for Ed25519 the same 32 bytes as for signatures. Takes milliseconds. */
export function proveVrf(suiteName: VrfSuiteName, secret: Uint8Array, input: Uint8Array): VrfProof {
  refuseInFipsMode('ECVRF')
  const suite = vrfSuites[suiteName]
  const { Fn, BASE } = suite.Point
  const { scalar, publicKey, nonce } = suite.readKey(secret)
  const point = suite.pointFor(publicKey, input)
  const gamma = point.multiply(scalar)
  const k = nonce(point.toBytes())
  const challenge = challengeOf(suite, publicKey, [
    point,
    gamma,
    BASE.multiply(k),
    point.multiply(k),
  ])
  const response = Fn.add(k, Fn.mul(suite.readNumber(challenge), scalar))
  const proof = concatBytes(gamma.toBytes(), challenge, Fn.toBytes(response))
  return { publicKey, proof, output: outputOf(suite, gamma) }
}

/** Returns the output, or undefined if the proof is wrong. */
export function verifyVrf(
  suiteName: VrfSuiteName,
  publicKey: Uint8Array,
  input: Uint8Array,
  proof: Uint8Array,
): Uint8Array | undefined {
  refuseInFipsMode('ECVRF')
  const suite = vrfSuites[suiteName]
  const { Point, pointBytes, readNumber } = suite
  if (proof.length !== pointBytes + challengeBytes + scalarBytes) return undefined
  const owner = readPoint(suite, publicKey)
  const gamma = readPoint(suite, proof.subarray(0, pointBytes))
  const challenge = proof.subarray(pointBytes, pointBytes + challengeBytes)
  const response = readNumber(proof.subarray(pointBytes + challengeBytes))
  // §5.4.5: a key of low order would fit every output.
  if (owner?.clearCofactor().is0() !== false || gamma === undefined) return undefined
  if (response >= Point.Fn.ORDER) return undefined
  const point = suite.pointFor(publicKey, input)
  const c = readNumber(challenge)
  const u = Point.BASE.multiplyUnsafe(response).subtract(owner.multiplyUnsafe(c))
  const v = point.multiplyUnsafe(response).subtract(gamma.multiplyUnsafe(c))
  const expected = challengeOf(suite, publicKey, [point, gamma, u, v])
  return equalBytes(challenge, expected) ? outputOf(suite, gamma) : undefined
}

function readPoint({ Point }: VrfSuite, bytes: Uint8Array): VrfPoint | undefined {
  try {
    return Point.fromBytes(bytes)
  } catch {
    return undefined
  }
}

/** §5.4.3. */
function challengeOf(
  { number, hash }: VrfSuite,
  publicKey: Uint8Array,
  points: readonly VrfPoint[],
): Uint8Array {
  const encoded = points.map((point) => point.toBytes())
  const hashed = hash(Uint8Array.of(number, 2), publicKey, ...encoded, Uint8Array.of(0))
  return hashed.subarray(0, challengeBytes)
}

/** §5.2. */
function outputOf({ number, hash }: VrfSuite, gamma: VrfPoint): Uint8Array {
  return hash(Uint8Array.of(number, 3), gamma.clearCofactor().toBytes(), Uint8Array.of(0))
}
