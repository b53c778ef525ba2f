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
import { sha256 } from '@myelin/crypto'
import type { KnownPeer } from '@myelin/fabric'
import { type AgentId, type JoinToken, parseAgentId } from '@myelin/identity'

const folder = 'peers/'

/** Resolves when the peer survives the end of the page. `secret` is that of the token by which it was joined. */
export function rememberPeer(store: Store, peer: KnownPeer, secret: Uint8Array): Promise<void> {
  const { agent, addresses, name } = peer
  const staticKey = peer.staticKey && base64urlEncode(peer.staticKey)
  const stored = { addresses, staticKey, name, token: digestOf(secret) }
  return store.put(folder + agent, utf8Encode(JSON.stringify(stored)))
}

/** Whether the last join of the peer has used this token. */
export async function hasJoinedBy(store: Store, { issuer, secret }: JoinToken): Promise<boolean> {
  return (await fieldsAt(store, folder + issuer)).token === digestOf(secret)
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
  if (!agent.ok) return undefined
  const { addresses, staticKey, name } = await fieldsAt(store, path)
  if (!Array.isArray(addresses) || addresses.some((one) => typeof one !== 'string'))
    return undefined
  const key = typeof staticKey === 'string' ? base64urlDecode(staticKey) : undefined
  const named = typeof name === 'string' ? { name } : {}
  return { agent: agent.value, addresses, ...named, ...(key && { staticKey: key }) }
}

async function fieldsAt(store: Store, path: string): Promise<Record<string, unknown>> {
  const parsed = parseBoundedJson(utf8Decode((await store.get(path)) ?? new Uint8Array(0)) ?? '')
  return Object(parsed.ok ? parsed.value : undefined)
}

function digestOf(secret: Uint8Array): string {
  return base64urlEncode(sha256(utf8Encode('myelin joined by'), secret))
}
