/**
 * The disk and the network of bundles: their store, and the convergence layers over sockets.
 *
 * ```ts
 * import { systemClock, systemRandom } from 'myelin/base/system'
 * import { BundleNode, epidemicRouter } from 'myelin/dtn'
 * import { BundleDatabase } from 'myelin/node/dtn'
 *
 * using store = BundleDatabase.open('bundles.db')
 * await using node = new BundleNode({
 *   node: 'dtn://rover/',
 *   clock: systemClock,
 *   random: systemRandom,
 *   store,
 *   router: epidemicRouter(),
 * })
 * await node.send({ destination: 'dtn://gate/mail', payload: Uint8Array.of(1), lifetimeMs: 60_000 })
 * console.log(node.usage.bundles, 'waiting') // prints: 1 waiting
 * ```
 */
export type { AgentBundles, AgentRadio, HeardAgent } from '@myelin/dtn/shell'
export {
  BundleDatabase,
  BundleNetwork,
  type BundleNetworkOptions,
  type BundleTlsOptions,
  type LayerAddress,
  namesNode,
  nodeName,
  nodeOfAgent,
  parseLayerAddress,
} from '@myelin/dtn/shell'
