// A vault that reaches the listener only by mail. Carol is its founder, and the peer passes on her
// changes. The listener is no member, so no session brings it any.

import { hexDecode } from '@myelin/base'
import type { NodeAgent } from '@myelin/node'
import { encodeInvitation, type Vault } from '@myelin/vault'
import { encodeLetter } from '../../../vault/src/sync/letter.ts'
import { encodeParcel } from '../../../vault/src/sync/parcel.ts'
import type { Listener, Peer, Scene } from './scene.ts'

const vaults = new WeakMap<NodeAgent, { readonly vault: Vault; readonly copy: Vault }>()

export async function shareVault({ carol }: Scene, { agent }: Peer, to: Listener): Promise<void> {
  const vault = await carol.vault.create(agent.id)
  await vault.permit(agent.id, [{ may: ['carry'] }])
  const offer = encodeInvitation({ vault: idOf(vault), name: agent.id, keys: [] })
  await carol.send(to.agent.id, 'vault-invitation', offer, { receipt: 'read' })
  const copy = await to.agent.vault.join(vault.id, { signal: AbortSignal.abort() })
  await carol.send(to.agent.id, 'vault-parcel', letterOf(vault), { receipt: 'read' })
  vaults.set(agent, { vault, copy })
}

export async function passOnEntry({ agent }: Peer, to: Listener, word: string): Promise<void> {
  const { vault, copy } = vaults.get(agent) ?? {}
  if (vault === undefined || copy === undefined) return
  copy.watch(() => to.heard.set(word, agent.id))
  await vault.set(word, 1)
  const options = { receipt: 'none', ttlMs: 60_000, path: 'relay' } as const
  await agent.send(to.agent.id, 'vault-parcel', letterOf(vault), options)
}

function letterOf(vault: Vault): Uint8Array {
  const parcel = encodeParcel({
    ...{ vault: idOf(vault), wallMs: Date.now(), epoch: 0, forkDepth: 0, gapsNumber: 0 },
    ...{ gaps: undefined, isInOrder: true, heads: vault.replica.logs.heads(), keys: [] },
    batches: vault.replica.lackedBy([], { limit: 100 }),
  })
  const mark = { count: 0, place: 0 }
  const letter = { wantsAnswer: false, isFirst: false, mark, echo: mark, follows: 0, wanted: [] }
  return encodeLetter(idOf(vault), { ...letter, parcel })[0] as Uint8Array
}

function idOf({ id }: Vault): Uint8Array {
  return hexDecode(id) as Uint8Array
}
