// The keys of the owner and the assistants. The owner of a machine is the person who runs its agent. All machines with
// the same mesh key have the same owner, because that key is what one person copies to all of them.
// The keys of assistants are derived from a secret of the home, so they survive every restart.

import type { Random, Store } from '@myelin/base'
import { utf8Encode } from '@myelin/base'
import { Ed25519KeyPair, hmac, wipe } from '@myelin/crypto'
import { type AgentId, agentIdOf, type MeshKey, openHomeKey } from '@myelin/identity'

export interface LetterKey {
  readonly agent: AgentId
  readonly publicKey: Uint8Array
  sign(message: Uint8Array): Uint8Array
}

export interface MachineKeys extends Disposable {
  readonly owner: LetterKey
  /** The same key for the same name, always. */
  ofAssistant(name: string): LetterKey
}

/** Throws `IDENTITY_KEY_FILE` or `IDENTITY_PASSPHRASE`. */
export async function openMachineKeys(parts: {
  readonly store: Store
  readonly passphrase: string | undefined
  readonly random: Random
  readonly meshKey: MeshKey | undefined
}): Promise<MachineKeys> {
  const { meshKey, ...file } = parts
  const secret = await openHomeKey({ ...file, path: 'assistants.key' })
  const owned = meshKey?.ownerSeed() ?? derive(secret, 'owner')
  const owner = letterKey(owned)
  return {
    owner,
    ofAssistant: (name) => letterKey(derive(secret, `assistant ${name}`)),
    [Symbol.dispose]: () => wipe(secret),
  }
}

function derive(secret: Uint8Array, purpose: string): Uint8Array {
  return hmac('sha256', secret, utf8Encode(`myelin ${purpose} 1`))
}

/** Wipes the seed. */
function letterKey(seed: Uint8Array): LetterKey {
  const pair = Ed25519KeyPair.fromSeed(seed)
  wipe(seed)
  const { publicKey } = pair
  return { agent: agentIdOf(publicKey), publicKey, sign: (message) => pair.sign(message) }
}
