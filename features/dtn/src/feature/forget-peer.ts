// What the bundle node does when its agent removes a peer.

import type { Forgetting, RemainingParts } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { nodeOf } from '../bundle/endpoint.ts'
import type { BundleNode } from '../node/bundle-node.ts'
import { nodeOfAgent } from './contacts/session-contacts.ts'
import type { BundleSettings } from './settings.ts'

/** Drops what this agent sends to the peer, and what it carries for the peer. Bundles of others are not its to drop. */
export async function forgetBundles(
  { node, dtn }: { readonly node: BundleNode; readonly dtn: BundleSettings['dtn'] },
  peer: AgentId,
  { mayEnd }: Forgetting,
): Promise<RemainingParts> {
  const its = nodeOfAgent(peer)
  const bundles = [...node.held()].filter(({ primary, stored }) => {
    const [from, to] = [nodeOf(primary.source), nodeOf(primary.destination)]
    const isIts = from === node.node ? to === its : from === its && to !== node.node
    return isIts && stored === undefined
  })
  if (mayEnd) await node.discard(bundles)
  const kind = 'bundles'
  const fate = mayEnd ? 'dropped' : 'that stay until they expire'
  const found =
    bundles.length === 0 ? [] : [{ kind, note: `${bundles.length} to or from it ${fate}` }]
  const settings = (['neighbours', 'routes'] as const)
    .filter((name) => dtn[name].some((entry) => entry.includes(peer)))
    .map((name) => ({ kind, note: `remove it from the setting dtn.${name}, and restart` }))
  return mayEnd
    ? { ended: found, remaining: settings, unchecked: [] }
    : { ended: [], remaining: [...found, ...settings], unchecked: [] }
}
