/**
 * The agent's API: messages, requests, streams and broadcasts, and the coordinator that gives tasks
 * to workers. `createAgent` of `myelin` makes an agent.
 *
 * ```ts
 * import { createAgent } from 'myelin'
 *
 * await using alice = await createAgent({ name: 'alice', listen: ['/ip4/127.0.0.1/tcp/0'] })
 * await using bob = await createAgent({ name: 'bob' })
 * await bob.join(await alice.invite())
 *
 * alice.handle('status-update', ({ payload }) => console.log(payload.state))
 * await bob.request('alice', 'status-update', { state: 'ready' }) // prints: ready
 *
 * const messages = alice.messages('data')
 * await bob.send('alice', 'data', new TextEncoder().encode('hello'))
 * for await (const { payload } of messages) {
 *   console.log(payload.length, 'bytes') // prints: 5 bytes
 *   break
 * }
 * ```
 */

export { type BackoffOptions, backoffMs } from '@myelin/base'
export type { Agent } from './agent.ts'
export { judgeOf, type MailParts } from './agent-mail.ts'
export type { PeerTarget } from './connections/address-book.ts'
export { AddressBook, type KnownPeer, type Meeting } from './connections/address-book.ts'
export {
  CircuitBreaker,
  type CircuitOptions,
  type CircuitState,
} from './connections/circuit-breaker.ts'
export { type CloseOptions, closeRules } from './connections/closing.ts'
export { holeTransportName, isIndirect, tunnelTransportName } from './connections/detours.ts'
export type { ConnectOptions } from './connections/dialer.ts'
export type { HandshakeCounts } from './connections/handshake-limiter.ts'
export type { HealthFault } from './connections/health.ts'
export { Keeper, type KeeperParts, type KeepOptions } from './connections/keeper.ts'
export { messageLimitOf, messageLimitText } from './connections/message-limit.ts'
export { isNearAddress } from './connections/near-address.ts'
export type { PeerEvent, PeerInfo, Traffic } from './connections/peer-info.ts'
export type { EvictionReason, PoolOptions, PoolStats } from './connections/pool.ts'
export { isCallable, onlyCamouflagedEntry, onlyMixesEntry } from './connections/record-entries.ts'
export {
  parseRelayAddress,
  type RelayAddress,
  relayAddressText,
} from './connections/relay-address.ts'
export type {
  ContractCalls,
  ContractHandle,
  ContractHandler,
  ContractMail,
  ContractMesh,
  ContractMeshSends,
  ContractTopics,
} from './contracts/contract-calls.ts'
export { acceptContracts, acceptMeshContracts } from './contracts/contract-members.ts'
export type {
  DatagramChannel,
  DatagramStats,
  GroupOptions,
  GroupStats,
  MulticastGroup,
  OwnedGroup,
  ReceivedDatagram,
  ReceivedFromGroup,
} from './datagrams/ports.ts'
export type { DeliveryCounts } from './delivery/delivery-receiver.ts'
export type { OutboxOptions } from './delivery/delivery-sender.ts'
export { FabricError, type FabricErrorCode, failureOfNumber, Refusal } from './errors.ts'
export { type AboutHandler, Fabric } from './fabric.ts'
export type { FabricParts } from './fabric-parts.ts'
export type { Expulsion } from './fabric-peers.ts'
export { Failover, type FailoverOptions, type PeerChoice } from './failover.ts'
export { HolePorts } from './holes/hole-ports.ts'
export {
  type AgentNat,
  HolePunching,
  type HolePunchingParts,
  type PunchOutcome,
} from './holes/hole-punching.ts'
export { HoleTransport, holesAddress } from './holes/hole-transport.ts'
export type { NatReport, NatType } from './holes/nat-type.ts'
export type { Router } from './holes/port-control.ts'
export type { PunchWay } from './holes/punch.ts'
export { unsubscribedMs } from './limits.ts'
export { isCancelledLetter, MailCancellation } from './mailbox/cancellation.ts'
export { isExpiredLetter } from './mailbox/dead-letters.ts'
export type { MailJudge } from './mailbox/incoming.ts'
export { mailPackMessagesMax, mailTtlMsMax, readMailsKeptMax } from './mailbox/limits.ts'
export {
  decodeMail,
  decodeMailBatch,
  encodeMail,
  encodeMailBatch,
  type MailFault,
  mailEpochBytes,
  mailIdBytes,
  mailOverheadBytes,
} from './mailbox/mail-codec.ts'
export type { MailEntry, MailJournal, MailKey } from './mailbox/mail-journal.ts'
export type { MailOptions } from './mailbox/mail-options.ts'
export { decodeMails, MailPack } from './mailbox/mail-pack.ts'
export { Mailbox, type MailboxParts } from './mailbox/mailbox.ts'
export { MemoryMailStore } from './mailbox/memory-store.ts'
export {
  joinCosts,
  type RouteCost,
  type RoutePreference,
  routePreferences,
  scoreOf,
} from './mailbox/navigator.ts'
export type { PathExplanation, PathWish } from './mailbox/path-choice.ts'
export { tooLargeForPath } from './mailbox/path-faults.ts'
export {
  type DeadLetter,
  type InboxMail,
  type InboxUse,
  type LaneName,
  type Mail,
  type MailBatch,
  type MailPath,
  type MailPathName,
  type MailStore,
  mailPathNames,
  mailPriorities,
  type OutboxLane,
  type PathState,
  type ReadLimits,
  type ReceiptLevel,
  receiptLevels,
  type UnreadPlace,
  type WantedReceipt,
} from './mailbox/ports.ts'
export type { MailReader, ReaderOptions, TakenMail } from './mailbox/reader.ts'
export { openReceipt, type Receipt, type ReceiptTerms, verifyReceipt } from './mailbox/receipt.ts'
export {
  mailDigest,
  openReceipts,
  type ReceiptBatch,
  type ReceiptContext,
  type ReceiptEntry,
  type ReceiptFault,
  type ReceiptReason,
  type ReceiptSigner,
  receiptReasons,
  signReceipts,
} from './mailbox/receipts.ts'
export { standInMail } from './mailbox/stand-in.ts'
export { usualCostOf } from './mailbox/usual-costs.ts'
export type {
  AgentMail,
  AgentSessions,
  AgentStats,
  AgentTopics,
  AgentUdp,
  DeliveryStats,
} from './member-groups.ts'
export type { Audience, BroadcastOutcome, Subject, TellOptions } from './messages/audience.ts'
export type { HiddenRoutes } from './messages/circuit-path.ts'
export type { Deliverable } from './messages/deliverable.ts'
export { encodeAnswer } from './messages/deliverable.ts'
export { HandlerSignals } from './messages/handler-input.ts'
export type { DispatchCounts } from './messages/handler-runs.ts'
export type {
  AnswerOf,
  DeliveryOptions,
  Handler,
  HandlerInput,
  MailSendOptions,
  MessageOptions,
  PathOptions,
  PayloadOf,
  Received,
  SendOptions,
} from './messages/message.ts'
export { reply, TypedReply } from './messages/message.ts'
export { encodePayload } from './messages/posting.ts'
export { type MemoryPressure, Shedding, type SheddingCounts } from './messages/shedding.ts'
export { isStreamOfValues } from './messages/streamed-answer.ts'
export type { QueueReaderOptions, ReaderGap } from './reading/read-queue.ts'
export type { MessageReader, NextOptions } from './reading/reader.ts'
export {
  fetchFromRelays,
  handOverBy,
  type RelayAgent,
  type RelayKeepersParts,
  registerRelayTypes,
  relayKeepers,
  serveAsRelay,
} from './relay/agent-relays.ts'
export { MailRelay, type MailRelayParts, type RelayCounts } from './relay/mail-relay.ts'
export {
  decodeParcel,
  encodeParcel,
  type MailKeeper,
  type MailKeepers,
  type Parcel,
  type ParcelEntry,
  type ParcelFault,
  parcelIdOf,
} from './relay/parcel.ts'
export { RecordBook } from './relay/record-book.ts'
export { RecordSearch, type RecordSearchParts } from './relay/record-search.ts'
export type { QuotaFault, RelayLimits } from './relay/relay-quota.ts'
export {
  type SealedIntakeFault,
  type SealedIntakeParts,
  takeSealedMail,
} from './relay/sealed-intake.ts'
export { type SealedPathParts, sealedPath } from './relay/sealed-path.ts'
export { anonymousSender, unwrapMail, wrapMail } from './relay/wrapped-mail.ts'
export { type Served, type ServedTopic, servedOf, servicesType } from './services.ts'
export {
  Coordinator,
  type CoordinatorEvent,
  type CoordinatorOptions,
  type WorkerInfo,
} from './tasks/coordinator.ts'
export {
  type CoordinatorClient,
  connectCoordinator,
  type WorkerAgent,
  type WorkLoopOptions,
  workLoop,
} from './tasks/coordinator-client.ts'
export { refuseDispatcher } from './tasks/dispatchers.ts'
export { type BoardCounts, type ReportVerdict, TaskBoard } from './tasks/task-board.ts'
export { type GapListener, type Gaps, withGap } from './topics/gaps.ts'
export type {
  Publication,
  PublicationGap,
  PublicationHandler,
  PublishOptions,
  PublishOutcome,
  SubscribeOptions,
  Subscription,
  TopicGap,
  TopicMemory,
  TopicReader,
  TopicReaderOptions,
  TopicRecordKind,
} from './topics/ports.ts'
export { decodePublicationHead } from './topics/publication-codec.ts'
export {
  isOwnTopic,
  isTopicPattern,
  requireTopic,
  requireTopicPattern,
  resourceOfTopic,
} from './topics/topic.ts'
export { encodeTunnelHead, TunnelReader } from './tunnels/tunnel-head.ts'
export { type TunnelBase, tunnelStream } from './tunnels/tunnel-stream.ts'
export {
  type TunnelCounts,
  type TunnelParts,
  Tunnels,
} from './tunnels/tunnels.ts'
