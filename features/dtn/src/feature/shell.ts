/** The store and the sockets of bundles. */
export { BundleDatabase } from './bundle-database.ts'
export { BundleNetwork } from './contacts/bundle-network.ts'
export type { BundleTlsOptions } from './contacts/bundle-tls.ts'
export { parseLayerAddress } from './contacts/layer-address.ts'
export type { HeardAgent } from './radios/agent-radio.ts'
