// Gives libp2p the agent's key, so that the peer id is the agent id. libp2p only signs with the
// key, so it may stay in a key provider. QUIC alone needs the secret key itself, for its
// certificate.

import type { Ed25519PrivateKey, Ed25519PublicKey } from '@libp2p/interface'
import { concatBytes } from '@myelin/base'
import { AgentKeys, type ProvidedAgentKeys } from '@myelin/identity'
import { Libp2pError } from './errors.ts'
import { libp2pModules } from './optional-packages.ts'

const { publicKeyFromRaw } = libp2pModules().keys

export function libp2pKeyOf(keys: AgentKeys | ProvidedAgentKeys): Ed25519PrivateKey {
  const publicKey = publicKeyFromRaw(keys.publicKey) as Ed25519PublicKey
  return {
    type: 'Ed25519',
    publicKey,
    get raw() {
      return secretOf(keys)
    },
    equals: (other) => publicKey.equals(other?.publicKey),
    sign: (data) => keys.sign(data.subarray()),
  }
}

/** The seed and the public key, in the format of libp2p. */
function secretOf(keys: AgentKeys | ProvidedAgentKeys): Uint8Array {
  if (keys instanceof AgentKeys) return concatBytes(keys.exportSecrets().seed, keys.publicKey)
  const message =
    'libp2p over QUIC needs the secret key of the agent, which stays in its key provider'
  throw new Libp2pError('LIBP2P_OPTION', `${message}; remove the QUIC addresses`, { kind: 'usage' })
}
