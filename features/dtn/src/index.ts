/**
 * Bundles that wait for a connection: Bundle Protocol 7 (RFC 9171) with its security blocks (RFC
 * 9172, 9173).
 */

export {
  CborFloat,
  CborSimple,
  CborTag,
  type CborValue,
  decodeCbor,
  encodeCbor,
} from '@myelin/wire/cbor'
export { BitChatMesh, type BitChatOptions, type RadioPeer } from './bitchat/bitchat-mesh.ts'
export type { RadioAnswer } from './bitchat/exchange.ts'
export type { Radio } from './bitchat/radio.ts'
export {
  addConfidentiality,
  type ConfidentialityOptions,
  removeConfidentiality,
  sealTarget,
} from './bpsec/confidentiality.ts'
export { addIntegrity, checkIntegrity, type IntegrityOptions } from './bpsec/integrity.ts'
export { unwrapKey, wrapKey } from './bpsec/key-wrap.ts'
export {
  decodeSecurityBlock,
  encodeSecurityBlock,
  securityContexts,
} from './bpsec/security-block.ts'
export { blockFlags, blockTypes, crcTypes } from './bundle/block.ts'
export { type Bundle, decodeBundle, encodeBundle, payloadOf } from './bundle/bundle.ts'
export { createBundle } from './bundle/create-bundle.ts'
export { type Endpoint, isEndpoint, nodeOf } from './bundle/endpoint.ts'
export { readExtensions, withExtensions } from './bundle/extension-blocks.ts'
export { fragmentBundle, reassembleBundle } from './bundle/fragment.ts'
export { bundleFlags, dtnEpochMs, reportFlags } from './bundle/primary-block.ts'
export {
  decodeStatusReport,
  encodeStatusReport,
  type StatusReport,
} from './bundle/status-report.ts'
export { DtnError } from './errors.ts'
export { ByteStringReader, byteStringHead } from './layers/byte-strings.ts'
export { type LayerStream, type TcpclOptions, TcpclSession } from './layers/tcpcl-session.ts'
export { BundleNode } from './node/bundle-node.ts'
export type { BundleHandler, Delivery } from './node/delivery.ts'
export { MemoryBundleStore } from './node/memory-store.ts'
export type { BundleNodeOptions } from './node/node-options.ts'
export type { OutgoingBundle } from './node/outgoing-bundle.ts'
export type {
  BundleId,
  BundleLink,
  BundleStore,
  KeptBundle,
  LinkOutcome,
  StoreChanges,
} from './node/ports.ts'
export { epidemicRouter } from './routing/epidemic.ts'
export { prophetRouter } from './routing/prophet.ts'
export type { Router } from './routing/router.ts'
export { sprayAndWaitRouter } from './routing/spray-and-wait.ts'
export { staticRouter } from './routing/static.ts'
