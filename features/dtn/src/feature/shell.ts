/** The store and the sockets of bundles. */
export type { AgentBundles } from './agent-bundles.ts'
export { BundleDatabase } from './bundle-database.ts'
export { BundleNetwork, type BundleNetworkOptions } from './contacts/bundle-network.ts'
export { type BundleTlsOptions, namesNode, nodeName } from './contacts/bundle-tls.ts'
export {
  type LayerAddress,
  parseLayerAddress,
} from './contacts/layer-address.ts'
export { nodeOfAgent } from './contacts/session-contacts.ts'
export type { AgentRadio, HeardAgent } from './radios/agent-radio.ts'
