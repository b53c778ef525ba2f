/** The sessions of an agent: dialling, accepting, the pool and its health. */

export { AddressBook, type KnownPeer, type PeerTarget } from './address-book.ts'
export type { CircuitOptions, CircuitState } from './circuit-breaker.ts'
export { type CloseOptions, closeLinks, closeRules } from './closing.ts'
export { Connections } from './connections.ts'
export { holeTransportName, isIndirect, tunnelTransportName } from './detours.ts'
export type { ConnectOptions } from './dialer.ts'
export { Drain } from './drain.ts'
export {
  checkOptions,
  FabricError,
  type FabricErrorCode,
  type FailureCode,
  failureNumbers,
  failureOfNumber,
  failureOfVerdict,
  hiddenError,
  isStreamReset,
  isTooLarge,
  Refusal,
  roleHint,
} from './errors.ts'
export { type CallOptions, firstAnswer } from './first-answer.ts'
export type { HandshakeCounts } from './handshake-limiter.ts'
export { Hiding } from './hiding.ts'
export {
  type Family,
  type IpEndpoint,
  ipEndpointOf,
  isPrivate,
  isProbed,
  wildcards,
} from './ip-endpoints.ts'
export { Keeper, type KeepOptions } from './keeper.ts'
export { handshakesPendingMax, pacedLookMs, poolIdleMs, sessionsMax } from './limits.ts'
export { Link } from './links.ts'
export { messageLimitOf, messageLimitText } from './message-limit.ts'
export { isNearAddress } from './near-address.ts'
export { infoOf } from './peer-events.ts'
export type { PeerEvent, PeerInfo, Traffic } from './peer-info.ts'
export { anyPeer, type PeerRoom, peerToDrop } from './peer-room.ts'
export type { PoolOptions, PoolStats } from './pool.ts'
export { Reception, type SideSessions } from './reception.ts'
export { isCallable, onlyCamouflagedEntry, onlyMixesEntry } from './record-entries.ts'
export { parseRelayAddress, type RelayAddress, relayAddressText } from './relay-address.ts'
export { Targets } from './targets.ts'
