// The key exchange with one agent on an onion route, in the manner of ntor (Goldberg, Stebila, Ustaoglu,
// 2013), but post-quantum. The caller encapsulates to the X-Wing key (X25519 and ML-KEM-768) in the
// agent's signed record, so only that agent can answer. Both add a fresh X25519 key, so that nobody can
// decrypt the cells later, not even with the keys of both.
//
// request = key id(8) · X-Wing ciphertext(1120) · X25519 key(32) · place(1) · mean delay in ms(u16)
// answer  = X25519 key(32) · confirmation(32)

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  err,
  ok,
  type Random,
  type Result,
} from '@myelin/base'
import {
  encapsulateXWing,
  equalConstantTime,
  sha256,
  wipe,
  X25519KeyPair,
  type XWingKeyPair,
  xWingCiphertextBytes,
} from '@myelin/crypto'
import { blake3DeriveKey } from '@myelin/crypto/blake3'
import { mailKeyId, mailKeyIdBytes } from '@myelin/identity'
import { hopDelayMsMax, onionHopsMax } from './limits.ts'

const curveBytes = 32
const keyBytes = 32
export const hopRequestBytes = mailKeyIdBytes + xWingCiphertextBytes + curveBytes + 3
export const hopAnswerBytes = 2 * curveBytes
const keysContext = 'myelin 2026 onion route'

/** What both sides encrypt cells with. */
export interface HopKeys {
  /** For cells on their way from the caller. */
  readonly forward: Uint8Array
  readonly backward: Uint8Array
}

export interface HopTerms {
  /** 0 for the first agent on the route. */
  readonly place: number
  /** The mean time for which the agent holds back a cell. */
  readonly delayMs: number
}

export type HopFault = 'hop_malformed' | 'hop_key_unknown' | 'hop_key_exchange' | 'hop_unconfirmed'

export interface HopCall {
  readonly request: Uint8Array
  /** Takes the answer. */
  finish(answer: Uint8Array): Result<HopKeys, HopFault>
}

/** `relay` is the public key of the agent, and `sealKey` the X-Wing key in its record. */
export function callHop(
  { relay, sealKey }: { readonly relay: Uint8Array; readonly sealKey: Uint8Array },
  { place, delayMs }: HopTerms,
  random: Random,
): HopCall | undefined {
  const sealed = encapsulateXWing(sealKey, random)
  if (sealed === undefined) return undefined
  const ephemeral = X25519KeyPair.generate(random)
  const request = new ByteWriter(hopRequestBytes)
    .put(mailKeyId(sealKey))
    .put(sealed.ciphertext)
    .put(ephemeral.publicKey)
    .u8(place)
    .u16(delayMs)
    .finish()
  const finish = (answer: Uint8Array): Result<HopKeys, HopFault> => {
    const reader = new ByteReader(answer)
    const theirs = reader.take(curveBytes)
    const confirmation = reader.take(keyBytes)
    if (!reader.isComplete) return err('hop_malformed')
    const shared = ephemeral.agree(theirs)
    ephemeral[Symbol.dispose]()
    if (shared === undefined) return err('hop_key_exchange')
    const secrets = [sealed.sharedSecret, shared]
    const { keys, proof } = deriveHopKeys(keysContext, secrets, [relay, request, theirs])
    return equalConstantTime(proof, confirmation) ? ok(keys) : err('hop_unconfirmed')
  }
  return { request, finish }
}

export interface HopAnswer {
  readonly answer: Uint8Array
  readonly keys: HopKeys
  readonly terms: HopTerms
}

/** `findKey` returns the own X-Wing key with an id. */
export function answerHop(
  request: Uint8Array,
  relay: Uint8Array,
  findKey: (id: Uint8Array) => XWingKeyPair | undefined,
  random: Random,
): Result<HopAnswer, HopFault> {
  const reader = new ByteReader(request)
  const id = reader.take(mailKeyIdBytes)
  const ciphertext = reader.take(xWingCiphertextBytes)
  const theirs = reader.take(curveBytes)
  const terms = { place: reader.u8(), delayMs: reader.u16() }
  const isSound = reader.isComplete && terms.place < onionHopsMax && terms.delayMs <= hopDelayMsMax
  if (!isSound) return err('hop_malformed')
  const sealed = findKey(id)?.decapsulate(ciphertext)
  if (sealed === undefined) return err('hop_key_unknown')
  using ephemeral = X25519KeyPair.generate(random)
  const shared = ephemeral.agree(theirs)
  if (shared === undefined) return err('hop_key_exchange')
  const { publicKey } = ephemeral
  const { keys, proof } = deriveHopKeys(keysContext, [sealed, shared], [relay, request, publicKey])
  return ok({ answer: concatBytes(publicKey, proof), keys, terms })
}

/**
 * Everything that was said takes part, so both sides have the same keys only if they heard the same. Wipes
 * the secrets.
 */
export function deriveHopKeys(
  context: string,
  secrets: readonly Uint8Array[],
  said: readonly Uint8Array[],
): { readonly keys: HopKeys; readonly proof: Uint8Array } {
  const heard = sha256(concatBytes(...said))
  const material = concatBytes(...secrets, heard)
  const derived = blake3DeriveKey(context, material, 3 * keyBytes)
  for (const secret of [material, ...secrets]) wipe(secret)
  const part = (at: number) => derived.subarray(at * keyBytes, (at + 1) * keyBytes)
  return { keys: { forward: part(0), backward: part(1) }, proof: part(2) }
}
