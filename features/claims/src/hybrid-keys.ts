// Signatures that quantum computers cannot forge, either: each has an Ed25519 part by the identity key, and an ML-DSA-87 part.
// The key of the second part travels with it, signed by the first. Members remember that key when they first see it, so
// later on it cannot be replaced, even by someone who can forge Ed25519.
//
// signature = Ed25519 signature(64) · ML-DSA-87 public key(2592) · ML-DSA-87 signature(4627)

import { concatBytes, hexEncode, utf8Encode } from '@myelin/base'
import type { PbftKeys } from '@myelin/consensus'
import {
  ed25519SignatureBytes,
  hkdf,
  MlDsa87KeyPair,
  mlDsa87PublicBytes,
  mlDsaSeedBytes,
  sha256,
  verifyEd25519,
  verifyMlDsa87,
  wipe,
} from '@myelin/crypto'
import { type AgentId, type AgentKeys, parseAgentId, publicKeyOf } from '@myelin/identity'

const context = utf8Encode('myelin claims 1')

/** The hashes of the ML-DSA keys that members were seen to have. */
export interface KnownKeys {
  get(member: AgentId): string | undefined
  set(member: AgentId, hash: string): unknown
}

/** Checks signatures, and remembers the keys of those who have signed. */
export function hybridChecks(known: KnownKeys): Omit<PbftKeys, 'sign'> {
  return {
    hash: sha256,
    verify: (node, bytes, signature) => {
      const member = parseAgentId(node)
      if (!member.ok) return false
      const keyEnd = ed25519SignatureBytes + mlDsa87PublicBytes
      const key = signature.subarray(ed25519SignatureBytes, keyEnd)
      const hash = hexEncode(sha256(key))
      const isGenuine =
        (known.get(member.value) ?? hash) === hash &&
        verifyMlDsa87(key, bytes, signature.subarray(keyEnd), context) &&
        verifyEd25519(
          publicKeyOf(member.value),
          concatBytes(key, bytes),
          signature.subarray(0, ed25519SignatureBytes),
        )
      if (isGenuine) known.set(member.value, hash)
      return isGenuine
    },
  }
}

/** For signatures of mixed origin: a liar could show a second key first, and void the certificates that it has signed. */
export const unpinnedChecks = hybridChecks({ get: () => undefined, set: () => {} })

/** The ML-DSA key follows from the identity key, so it needs no backup of its own. */
export function hybridSigner(keys: AgentKeys): PbftKeys['sign'] {
  const { seed, staticSecret } = keys.exportSecrets()
  const derived = hkdf('sha256', seed, new Uint8Array(0), context, mlDsaSeedBytes)
  const pair = MlDsa87KeyPair.fromSeed(derived)
  for (const secret of [seed, staticSecret, derived]) wipe(secret)
  return (bytes) => {
    const classic = keys.sign(concatBytes(pair.publicKey, bytes))
    return concatBytes(classic, pair.publicKey, pair.sign(bytes, context))
  }
}
