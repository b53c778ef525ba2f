/**
 * Runs agents on libp2p, which brings peers across networks and behind NATs, the DHT, relays, and
 * connections to other libp2p programs.
 */

import { loadLibp2p } from './errors.ts'
import { preloadLibp2p } from './optional-packages.ts'
import type { P2PConfig } from './p2p-config.ts'
import type { P2PNode, P2PNodeParts } from './p2p-node.ts'

export type { P2PConfig, RelayLimits } from './p2p-config.ts'
export type { P2PEvent, P2PNode, P2PNodeParts } from './p2p-node.ts'
export { peerOfCertificate } from './peer-certificate.ts'
export { decodePeerKey } from './peer-key.ts'

/**
 * Starts a libp2p node for an agent. Throws `LIBP2P_PACKAGE` where libp2p is not installed, and
 * `LIBP2P_OPTION` for wrong settings.
 */
export async function openP2PNode(
  parts: P2PNodeParts,
  config?: Partial<P2PConfig>,
): Promise<P2PNode> {
  await loadLibp2p(preloadLibp2p)
  const { startP2PNode } = await import('./p2p-node.ts')
  return await startP2PNode(parts, config)
}
