// Where the peers are that this agent has joined. No one can call a page, so it is the page that
// calls them again.

import {
  base64urlDecode,
  base64urlEncode,
  parseBoundedJson,
  type Store,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import type { KnownPeer } from '@myelin/fabric'
import { type AgentId, parseAgentId } from '@myelin/identity'

const folder = 'peers/'

/** Resolves when the peer survives the end of the page. */
export function rememberPeer(store: Store, peer: KnownPeer): Promise<void> {
  const { agent, addresses, staticKey } = peer
  const key = staticKey && base64urlEncode(staticKey)
  return store.put(folder + agent, utf8Encode(JSON.stringify({ addresses, staticKey: key })))
}

/** Resolves when the agent would not call the peer again. */
export function forgetPeer(store: Store, agent: AgentId): Promise<void> {
  return store.delete(folder + agent)
}

/** Entries that this version cannot read are left out. */
export async function rememberedPeers(store: Store): Promise<KnownPeer[]> {
  const paths = await store.list(folder)
  const peers = await Promise.all(paths.map((path) => peerAt(store, path)))
  return peers.filter((peer) => peer !== undefined)
}

async function peerAt(store: Store, path: string): Promise<KnownPeer | undefined> {
  const agent = parseAgentId(path.slice(folder.length))
  const text = utf8Decode((await store.get(path)) ?? new Uint8Array(0))
  if (!agent.ok || !text) return undefined
  const parsed = parseBoundedJson(text)
  const { addresses, staticKey } = Object(parsed.ok ? parsed.value : undefined)
  if (!Array.isArray(addresses) || addresses.some((one) => typeof one !== 'string'))
    return undefined
  const key = typeof staticKey === 'string' ? base64urlDecode(staticKey) : undefined
  return { agent: agent.value, addresses, ...(key && { staticKey: key }) }
}
