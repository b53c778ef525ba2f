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
export type {
  HandshakeCounts,
  PeerEvent,
  PeerInfo,
  PeerTarget,
  PoolStats,
  Traffic,
} from '@myelin/connections'
export {
  AddressBook,
  type CloseOptions,
  closeRules,
  FabricError,
  type FabricErrorCode,
  failureOfNumber,
  holeTransportName,
  isCallable,
  isIndirect,
  isNearAddress,
  Keeper,
  type KeepOptions,
  type KnownPeer,
  messageLimitText,
  onlyCamouflagedEntry,
  onlyMixesEntry,
  parseRelayAddress,
  Refusal,
  relayAddressText,
  tunnelTransportName,
} from '@myelin/connections'
export type { Agent } from './agent.ts'
export { mailAuthorizerOf } from './agent-mail.ts'
export {
  fetchFromRelays,
  handOverBy,
  registerRelayTypes,
  relayKeepers,
  serveAsRelay,
} from './agent-relays.ts'
export type {
  ContractCalls,
  ContractHandle,
  ContractHandler,
  ContractMail,
  ContractMesh,
  ContractMeshSends,
  ContractTopics,
} from './contracts/contract-calls.ts'
export { mapValues } from './contracts/contract-checks.ts'
export { withContracts } from './contracts/contract-members.ts'
export { readMessages } from './contracts/contract-readers.ts'
export type {
  DatagramChannel,
  DatagramEndpoint,
  DatagramLink,
  DatagramStats,
  DatagramsParts,
  GroupOptions,
  GroupStats,
  JoinGroupOptions,
  MulticastGroup,
  OwnedGroup,
  ReceivedDatagram,
  ReceivedFromGroup,
} from './datagrams/ports.ts'
export { type AboutHandler, Fabric } from './fabric.ts'
export type { FabricParts } from './fabric-parts.ts'
export type { Expulsion } from './fabric-peers.ts'
export { Failover, type PeerChoice } from './failover.ts'
export { unsubscribedMs } from './limits.ts'
export type {
  AgentMail,
  AgentSessions,
  AgentStats,
  AgentTopics,
  AgentUdp,
  DeliveryStats,
  MailWithContracts,
  TopicsWithContracts,
} from './member-groups.ts'
export type { Audience, BroadcastOutcome, Subject } from './messages/audience.ts'
export type { HiddenRoutes } from './messages/circuit-path.ts'
export type { Deliverable } from './messages/deliverable.ts'
export { encodeAnswer } from './messages/deliverable.ts'
export { HandlerSignals, mailOf } from './messages/handler-input.ts'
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
export { encodePayload, requireAllowed, requireType } from './messages/posting.ts'
export { type MemoryPressure, Shedding } from './messages/shedding.ts'
export { isStreamOfValues } from './messages/streamed-answer.ts'
export type { MeshMessaging, Messaging } from './messaging.ts'
export { programMembers, programMesh } from './program-members.ts'
export { type Served, type ServedTopic, servedOf, servicesType } from './services.ts'
export { Coordinator, type CoordinatorEvent } from './tasks/coordinator.ts'
export {
  type CoordinatorClient,
  connectCoordinator,
  type WorkerAgent,
  workLoop,
} from './tasks/coordinator-client.ts'
export { refuseDispatcher } from './tasks/dispatchers.ts'
export { TaskBoard } from './tasks/task-board.ts'
export { type GapListener, type Gaps, withGap } from './topics/gaps.ts'
export type {
  Publication,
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
export { readTopic } from './topics/topic-reader.ts'
export { encodeTunnelHead, TunnelReader } from './tunnels/tunnel-head.ts'
export { type TunnelBase, tunnelStream } from './tunnels/tunnel-stream.ts'
export { type TunnelParts, Tunnels } from './tunnels/tunnels.ts'
