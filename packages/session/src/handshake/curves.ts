// The curve of a handshake. It is X25519, unless one of the two agents runs in FIPS mode: then the
// same patterns run as Noise_…_P256+MLKEM768_AESGCM_SHA256, with `p256Numbers` added to the first
// byte. The static key of an agent tells its mode (`isP256Static`). An ordinary agent uses its
// companion key, and sends the proof of it with its record:
//
//   record field = proofLength(u16) · proof (empty from an agent in FIPS mode) · record
//
// An agent in FIPS mode answers a hello of X25519 with `askedForP256`, and the caller begins again.
// Two ordinary agents never complete a handshake of P-256, so a forged answer changes no cipher.

import { ByteReader, ByteWriter, emptyBytes } from '@myelin/base'
import {
  equalConstantTime,
  type HandshakeOptions,
  type HandshakeState,
  isP256Static,
  type P256StaticKey,
  p256PointOf,
} from '@myelin/crypto'
import { isP256Companion, type PeerRecord } from '@myelin/identity'
import { type HandshakePattern, handshakePatterns } from '../negotiation.ts'
import type { HandshakeContext } from './handshake-steps.ts'

/** Added to the first byte of a handshake. */
export const p256Numbers = 0x40
/** The whole answer. No accept is as short. */
export const askedForP256: Uint8Array = Uint8Array.of(p256Numbers)

/** Whether this side runs in FIPS mode. */
export function hasP256Only({ keys }: HandshakeContext): boolean {
  return isP256Static(keys.staticKey.publicKey)
}

/** Whether this side can run a handshake of P-256. */
export function hasP256(context: HandshakeContext): boolean {
  return hasP256Only(context) || context.companion !== undefined
}

/** Whether a handshake with the owner of this static key has to use P-256. */
export function needsP256(context: HandshakeContext, peerKey: Uint8Array | undefined): boolean {
  return hasP256Only(context) || (peerKey !== undefined && isP256Static(peerKey))
}

/** Returns the number of the pattern that a first message names, and its curve. */
export function readFirstByte([first = 0]: Uint8Array): { number: number; isP256: boolean } {
  return { number: first & ~p256Numbers, isP256: (first & p256Numbers) !== 0 }
}

export function firstByte(number: number, isP256: boolean): Uint8Array {
  return Uint8Array.of(isP256 ? number + p256Numbers : number)
}

export function protocolOf(pattern: HandshakePattern, isP256: boolean): string {
  const { protocol } = handshakePatterns[pattern]
  return isP256 ? protocol.replace('25519', 'P256').replace('ChaChaPoly', 'AESGCM') : protocol
}

export function isP256Handshake({ protocolName }: HandshakeState): boolean {
  return protocolName.includes('_P256')
}

export function ownStaticKey(context: HandshakeContext, isP256: boolean): HandshakeOptions['s'] {
  const { staticKey } = context.keys
  if (!isP256) return staticKey
  return hasP256Only(context) ? (staticKey as P256StaticKey).pair : context.companion?.().key
}

/** Returns what Noise takes as the peer's static key; undefined if it is of the other curve. */
export function peerStaticKey(
  key: Uint8Array | undefined,
  isP256: boolean,
): Uint8Array | undefined {
  if (key === undefined || isP256Static(key) !== isP256) return undefined
  return isP256 ? p256PointOf(key) : key
}

export function encodeRecordField(context: HandshakeContext, noise: HandshakeState): Uint8Array {
  const { encoded } = context.record
  if (!isP256Handshake(noise)) return encoded
  const proof = hasP256Only(context) ? undefined : context.companion?.().proof
  return new ByteWriter(encoded.length)
    .bytes16(proof ?? emptyBytes)
    .put(encoded)
    .finish()
}

/** The record of a field that is cut is empty, and so refused. */
export function decodeRecordField(
  field: Uint8Array,
  noise: HandshakeState,
): { readonly encoded: Uint8Array; readonly proof: Uint8Array } {
  if (!isP256Handshake(noise)) return { encoded: field, proof: emptyBytes }
  const reader = new ByteReader(field)
  const proof = reader.bytes16(field.length)
  return { encoded: reader.isValid ? reader.take(reader.remaining) : emptyBytes, proof }
}

/** Whether the static key that the handshake has proved belongs to the agent of the record. */
export function isKeyOfRecord(
  context: HandshakeContext,
  noise: HandshakeState,
  record: PeerRecord,
  proof: Uint8Array,
): boolean {
  const proved = noise.remoteStatic
  if (proved === undefined) return false
  const isP256 = isP256Handshake(noise)
  if (isP256 && !isP256Static(record.staticKey))
    return hasP256Only(context) && isP256Companion(record, proved, proof)
  const named = peerStaticKey(record.staticKey, isP256)
  return named !== undefined && proof.length === 0 && equalConstantTime(named, proved)
}
