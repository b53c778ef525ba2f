// The second static key of an ordinary agent, which it uses only with agents in FIPS mode. Those
// cannot check an X25519 key, so the agent signs a P-256 key with every key that signs its record:
//
//   proof = Ed25519 signature(64) [· ML-DSA-65 signature(3,309), if the record is hybrid]
//   over    "myelin p256 companion 1" ‖ static key of the record(32) ‖ P-256 point(65)
//
// The key lives as long as the process. Its proof ends with the static key that it names.

import { concatBytes, type Random, utf8Encode } from '@myelin/base'
import { ed25519SignatureBytes, P256KeyPair, verifyEd25519, verifyMlDsa65 } from '@myelin/crypto'
import { publicKeyOf } from './agent-id.ts'
import { AgentKeys, type ProvidedAgentKeys } from './agent-key.ts'
import type { SigningKey } from './keys/signing-key.ts'
import type { PeerRecord } from './peer-record.ts'

const domain = utf8Encode('myelin p256 companion 1')

/** A P-256 key, and the proof that it belongs to an agent. */
export interface P256Companion {
  readonly key: P256KeyPair
  readonly proof: Uint8Array
}

/**
 * Resolves with a function that returns the agent's companion key. A handshake cannot wait, so keys
 * that sign slowly do so now. Keys in memory sign when the first peer needs it.
 */
export async function prepareP256Companion(
  keys: AgentKeys | ProvidedAgentKeys,
  random: Random,
  hybridSigner?: SigningKey,
): Promise<() => P256Companion> {
  const create = () => {
    const key = P256KeyPair.generate(random)
    return { key, signed: concatBytes(domain, keys.staticKey.publicKey, key.publicKey) }
  }
  let companion: P256Companion | undefined
  if (keys instanceof AgentKeys && hybridSigner === undefined)
    return () => {
      if (companion !== undefined) return companion
      const { key, signed } = create()
      companion = { key, proof: keys.sign(signed) }
      return companion
    }
  const { key, signed } = create()
  const second = hybridSigner === undefined ? [] : [await hybridSigner.sign(signed)]
  const proof = concatBytes(await keys.sign(signed), ...second)
  return () => ({ key, proof })
}

/** Whether the agent of a genuine record has signed `point` as its companion key. */
export function isP256Companion(record: PeerRecord, point: Uint8Array, proof: Uint8Array): boolean {
  const signed = concatBytes(domain, record.staticKey, point)
  const first = proof.subarray(0, ed25519SignatureBytes)
  const second = proof.subarray(ed25519SignatureBytes)
  const { agent, hybridKey } = record
  return (
    verifyEd25519(publicKeyOf(agent), signed, first) &&
    (hybridKey === undefined ? second.length === 0 : verifyMlDsa65(hybridKey, signed, second))
  )
}
