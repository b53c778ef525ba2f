/**
 * Bundles that wait for a connection: Bundle Protocol 7 (RFC 9171) with its security blocks (RFC
 * 9172, 9173).
 */

export type { CborFault, Uint } from '@myelin/wire/cbor'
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
export { payloadBytesMax as radioPayloadBytesMax } from './bitchat/limits.ts'
export type { RadioSigner } from './bitchat/message.ts'
export type { Radio } from './bitchat/radio.ts'
export {
  addConfidentiality,
  type ConfidentialityOptions,
  removeConfidentiality,
  sealTarget,
} from './bpsec/confidentiality.ts'
export {
  addIntegrity,
  checkIntegrity,
  type HmacBits,
  type IntegrityOptions,
} from './bpsec/integrity.ts'
export { unwrapKey, wrapKey } from './bpsec/key-wrap.ts'
export {
  decodeSecurityBlock,
  encodeSecurityBlock,
  encryptedBlocks,
  type SecurityBlock,
  type SecurityFault,
  type SecurityItem,
  type SecurityKeys,
  securityContexts,
} from './bpsec/security-block.ts'
export {
  type Block,
  type BlockFault,
  blockFlags,
  blockTypes,
  type CrcType,
  crcTypes,
  payloadNumber,
} from './bundle/block.ts'
export {
  type Bundle,
  type BundleFault,
  decodeBundle,
  encodeBundle,
  findBlock,
  payloadOf,
} from './bundle/bundle.ts'
export { type BundleOptions, createBundle } from './bundle/create-bundle.ts'
export { type Endpoint, isEndpoint, isNode, nobody, nodeOf } from './bundle/endpoint.ts'
export {
  type ExtensionFault,
  type Extensions,
  type HopCount,
  readExtensions,
  withExtensions,
} from './bundle/extension-blocks.ts'
export {
  fragmentBundle,
  mayBeFragmented,
  type ReassemblyFault,
  reassembleBundle,
} from './bundle/fragment.ts'
export {
  bundleFlags,
  type CreationTimestamp,
  dtnEpochMs,
  type FragmentPlace,
  type PrimaryBlock,
  type PrimaryFault,
  reportFlags,
} from './bundle/primary-block.ts'
export {
  decodeStatusReport,
  encodeStatusReport,
  type ReportEvent,
  type ReportFault,
  type ReportReason,
  type StatusReport,
} from './bundle/status-report.ts'
export { DtnError, type DtnErrorCode } from './errors.ts'
export { ByteStringReader, byteStringHead } from './layers/byte-strings.ts'
export {
  type LayerStream,
  type TcpclOptions,
  TcpclSession,
  type TlsWish,
} from './layers/tcpcl-session.ts'
export { bundleBytesMax } from './limits.ts'
export { BundleNode } from './node/bundle-node.ts'
export type { StoreLimits } from './node/bundle-table.ts'
export type { BundleHandler, CollectedBundle, Delivery } from './node/delivery.ts'
export { MemoryBundleStore } from './node/memory-store.ts'
export type { BundleNodeOptions } from './node/node-options.ts'
export type { OutgoingBundle } from './node/outgoing-bundle.ts'
export type {
  BundleId,
  BundleLink,
  BundleStore,
  KeptBundle,
  KnownBundle,
  LinkOutcome,
  StoreChanges,
} from './node/ports.ts'
export type { TakeFault } from './node/take-fault.ts'
export { epidemicRouter } from './routing/epidemic.ts'
export { type ProphetOptions, prophetRouter } from './routing/prophet.ts'
export type { Predictability, RoutedBundle, Router, Share } from './routing/router.ts'
export { sprayAndWaitRouter } from './routing/spray-and-wait.ts'
export { type StaticOptions, staticRouter } from './routing/static.ts'
