// A binding lets an ML-DSA key take part in handshakes without signing each one: it signs a static
// ML-KEM key, once (spec/session-protocol.md §3.10).
//
//   u16 length · ML-DSA key (SPKI) · vouch(64) · expires(u64) · ML-KEM-768 key(1,184) · u16 length · signature

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  equalBytes,
  err,
  hexDecode,
  hexEncode,
  ok,
  type Random,
  RecentMap,
  type Result,
  utf8Encode,
} from '@myelin/base'
import {
  MlKem768KeyPair,
  MlKem768PublicKey,
  sha256,
  verifyEd25519,
  verifyMlDsa65,
  verifyMlDsa87,
} from '@myelin/crypto'
import {
  type AgentId,
  type AgentKeys,
  type ProvidedAgentKeys,
  publicKeyOf,
  type SigningKey,
} from '@myelin/identity'
import { SessionError } from '../errors.ts'
import type { OwnBinding } from '../handshake/proof-parts.ts'
import { bindingBytesMax, bindingLifetimeMs, bindingsRemembered } from '../limits.ts'
import { openFinish } from './finish-seal.ts'

const vouchLabel = utf8Encode('myelin post-quantum key 1')
const bindingLabel = utf8Encode('myelin post-quantum binding 1')
const vouchBytes = 64
const kemKeyBytes = 1_184
/**
 * RFC 9881 §4: the SPKI is a fixed head and the key. Comparing the head is faster than OpenSSL's
 * decoder, which also takes other encodings, so that one key would have many fingerprints.
 */
const keyForms = [
  {
    algorithm: 'ml-dsa-65',
    head: hexDecode('308207b2300b0609608648016503040312038207a100') as Uint8Array,
    keyBytes: 1_952,
    isSignature: verifyMlDsa65,
  },
  {
    algorithm: 'ml-dsa-87',
    head: hexDecode('30820a32300b060960864801650304031303820a2100') as Uint8Array,
    keyBytes: 2_592,
    isSignature: verifyMlDsa87,
  },
]
const algorithms = keyForms.map(({ algorithm }) => algorithm)

/** A binding whose signatures are correct. */
export interface Binding {
  readonly fingerprint: string
  readonly kemKey: MlKem768PublicKey
  readonly expiresMs: number
}

/** Why a binding is refused. */
export type BindingFault =
  | 'binding_oversize'
  | 'binding_malformed'
  | 'binding_vouch'
  | 'binding_signature'
  | 'binding_expired'

/** By the hash of agent and binding. */
const verified = new RecentMap<string, Binding>(bindingsRemembered)

/**
 * Makes the binding for `SessionEnvironment.postQuantum`: a new ML-KEM key, which exists only in
 * memory and is valid for 30 days. Throws `SESSION_OPTION` unless `key` is ML-DSA-65 or ML-DSA-87.
 */
export async function signBinding(
  agent: Pick<AgentKeys | ProvidedAgentKeys, 'publicKey' | 'sign'>,
  key: SigningKey,
  { random, nowMs }: { readonly random: Random; readonly nowMs: number },
): Promise<OwnBinding> {
  if (!algorithms.includes(key.algorithm)) {
    const message = `a key of ${key.algorithm} cannot authenticate sessions; use ${algorithms.join(' or ')}`
    throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
  }
  const kem = MlKem768KeyPair.generate(random)
  const expiresMs = Math.floor(nowMs) + bindingLifetimeMs
  const vouch = await agent.sign(concatBytes(vouchLabel, key.publicKey))
  const writer = new ByteWriter().bytes16(key.publicKey).put(vouch)
  const body = writer.u53(expiresMs).put(kem.publicKey).finish()
  const signature = await key.sign(concatBytes(bindingLabel, agent.publicKey, body))
  return {
    encoded: new ByteWriter().put(body).bytes16(signature).finish(),
    fingerprint: hexEncode(sha256(key.publicKey)),
    expiresMs,
    decapsulate: (ciphertext) => kem.decapsulate(ciphertext),
    openFinish: (bytes, acceptHash) => openFinish(kem, bytes, acceptHash),
  }
}

/** Verifies the binding that an agent has shown. */
export function checkBinding(
  agent: AgentId,
  bytes: Uint8Array,
  nowMs: number,
): Result<Binding, BindingFault> {
  if (bytes.length > bindingBytesMax) return err('binding_oversize')
  const agentKey = publicKeyOf(agent)
  const digest = hexEncode(sha256(agentKey, bytes))
  const known = verified.peek(digest)
  const found = known === undefined ? verify(agentKey, bytes) : ok(known)
  if (!found.ok) return found
  if (nowMs >= found.value.expiresMs) return err('binding_expired')
  return ok(verified.take(digest, () => found.value))
}

function verify(agentKey: Uint8Array, bytes: Uint8Array): Result<Binding, BindingFault> {
  const reader = new ByteReader(bytes)
  const spki = reader.bytes16(bindingBytesMax)
  const vouch = reader.take(vouchBytes)
  const expiresMs = reader.u53()
  const kemBytes = reader.take(kemKeyBytes)
  const body = bytes.subarray(0, bytes.length - reader.remaining)
  const signature = reader.bytes16(bindingBytesMax)
  if (!reader.isComplete) return err('binding_malformed')
  if (!verifyEd25519(agentKey, concatBytes(vouchLabel, spki), vouch)) return err('binding_vouch')
  const form = keyForms.find(({ head, keyBytes }) => equalBytes(spki.subarray(0, -keyBytes), head))
  if (form === undefined) return err('binding_malformed')
  const key = spki.subarray(form.head.length)
  if (!form.isSignature(key, concatBytes(bindingLabel, agentKey, body), signature))
    return err('binding_signature')
  const kemKey = MlKem768PublicKey.fromBytes(kemBytes)
  if (kemKey === undefined) return err('binding_malformed')
  return ok({ fingerprint: hexEncode(sha256(spki)), kemKey, expiresMs })
}
