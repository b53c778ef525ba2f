// ntor v3, by which a client of Tor agrees on keys with a relay (proposal 332). It is not post-quantum, so the
// onion routes of agents have a key exchange of their own (onion/hop-keys.ts).
//
// request = ID(32) · B(32) · X(32) · encrypted message · MAC(32)
// answer  = Y(32) · AUTH(32) · encrypted message

import { ByteWriter, concatBytes, equalBytes, utf8Encode } from '@myelin/base'
import { equalConstantTime, refuseInFipsMode, sha3, type X25519KeyPair } from '@myelin/crypto'
import { ctr } from '@noble/ciphers/aes.js'
import { shake256 } from '@noble/hashes/sha3.js'

const protocolName = 'ntor3-curve25519-sha3_256-1'
const protocol = utf8Encode(protocolName)
const partBytes = 32

/** What both sides have to know in advance. */
export interface NtorTerms {
  /** The identity of the relay, 32 bytes. */
  readonly id: Uint8Array
  /** Says what the keys are for; Tor uses `circuit extend`. */
  readonly verification: Uint8Array
  /** How many bytes of keys are wanted. */
  readonly keyBytes: number
}

export interface NtorOutcome {
  /** That of the other side. */
  readonly message: Uint8Array
  readonly keys: Uint8Array
}

export interface NtorCall {
  readonly request: Uint8Array
  /** Returns undefined if the answer is not from the relay. */
  finish(answer: Uint8Array): NtorOutcome | undefined
}

/** What the request has established. The letters are those of the proposal. */
interface Opening extends NtorTerms {
  readonly B: Uint8Array
  readonly X: Uint8Array
  readonly Bx: Uint8Array
}

/** `ephemeral` is a new key, which the caller disposes. Returns undefined if the key of the relay is unusable. */
export function callNtor(
  message: Uint8Array,
  { relayKey, ephemeral }: { readonly relayKey: Uint8Array; readonly ephemeral: X25519KeyPair },
  terms: NtorTerms,
): NtorCall | undefined {
  refuseInFipsMode('ntor')
  const Bx = ephemeral.agree(relayKey)
  if (Bx === undefined) return undefined
  const opening = { ...terms, B: relayKey, X: ephemeral.publicKey, Bx }
  const { key, macOf } = requestKeys(opening)
  const body = concatBytes(terms.id, opening.B, opening.X, crypt(key, message))
  const mac = macOf(body)
  const finish = (answer: Uint8Array) => {
    const Y = answer.subarray(0, partBytes)
    const Xy = ephemeral.agree(Y)
    if (Xy === undefined || answer.length < 2 * partBytes) return undefined
    const { key, keys, authOf } = answerKeys(opening, { Y, Xy, mac })
    const sealed = answer.subarray(2 * partBytes)
    const isProved = equalConstantTime(authOf(sealed), answer.subarray(partBytes, 2 * partBytes))
    return isProved ? { message: crypt(key, sealed), keys } : undefined
  }
  return { request: concatBytes(body, mac), finish }
}

/** `reply` gets the message of the client. Returns undefined if the request is damaged, or for another relay. */
export function answerNtor(
  request: Uint8Array,
  own: {
    readonly relayKey: X25519KeyPair
    readonly ephemeral: X25519KeyPair
    reply(message: Uint8Array): Uint8Array
  },
  terms: NtorTerms,
): (NtorOutcome & { readonly answer: Uint8Array }) | undefined {
  refuseInFipsMode('ntor')
  const [B, Y] = [own.relayKey.publicKey, own.ephemeral.publicKey]
  const X = request.subarray(2 * partBytes, 3 * partBytes)
  const isOwn = equalBytes(request.subarray(0, 2 * partBytes), concatBytes(terms.id, B))
  const [Bx, Xy] = [own.relayKey.agree(X), own.ephemeral.agree(X)]
  if (!isOwn || request.length < 4 * partBytes || Bx === undefined || Xy === undefined)
    return undefined
  const opening = { ...terms, B, X, Bx }
  const first = requestKeys(opening)
  const [body, mac] = [request.subarray(0, -partBytes), request.subarray(-partBytes)]
  if (!equalConstantTime(first.macOf(body), mac)) return undefined
  const message = crypt(first.key, body.subarray(3 * partBytes))
  const { key, keys, authOf } = answerKeys(opening, { Y, Xy, mac })
  const sealed = crypt(key, own.reply(message))
  return { message, keys, answer: concatBytes(Y, authOf(sealed), sealed) }
}

function requestKeys({ Bx, id, X, B, verification }: Opening) {
  const input = tweaked('kdf_phase1', Bx, id, X, B, protocol, withLength(verification))
  const keys = shake256(input, { dkLen: 2 * partBytes })
  const macOf = (body: Uint8Array) =>
    sha3(tweaked('msg_mac', withLength(keys.subarray(partBytes)), body))
  return { key: keys.subarray(0, partBytes), macOf }
}

function answerKeys(
  { Bx, id, X, B, verification, keyBytes }: Opening,
  { Y, Xy, mac }: Record<'Y' | 'Xy' | 'mac', Uint8Array>,
) {
  const secret = [Xy, Bx, id, B, X, Y, protocol, withLength(verification)]
  const seed = sha3(tweaked('key_seed', ...secret))
  const stream = shake256(tweaked('kdf_final', seed), { dkLen: partBytes + keyBytes })
  const said = [sha3(tweaked('verify', ...secret)), id, B, Y, X, mac]
  const authOf = (sealed: Uint8Array) =>
    sha3(tweaked('auth_final', ...said, withLength(sealed), protocol, utf8Encode('Server')))
  return { key: stream.subarray(0, partBytes), keys: stream.slice(partBytes), authOf }
}

function tweaked(tweak: string, ...parts: readonly Uint8Array[]): Uint8Array {
  return concatBytes(withLength(utf8Encode(`${protocolName}:${tweak}`)), ...parts)
}

function withLength(bytes: Uint8Array): Uint8Array {
  return new ByteWriter().u53(bytes.length).put(bytes).finish()
}

function crypt(key: Uint8Array, bytes: Uint8Array): Uint8Array {
  return ctr(key, new Uint8Array(16)).encrypt(bytes)
}
