// An agent as the program that runs it sees it: about twenty members for what every program does, and groups of members for
// the rest.

import type { AgentAccess, AgentCertificates } from '@myelin/admission'
import type { Metrics } from '@myelin/base'
import type {
  Agent,
  AgentMail,
  AgentSessions,
  AgentStats,
  AgentTopics,
  AgentUdp,
  CloseOptions,
  ContractCalls,
  ContractHandle,
  ContractMail,
  ContractMesh,
  ContractMeshSends,
  ContractTopics,
  PeerTarget,
} from '@myelin/fabric'
import type { AgentMesh, AnycastOptions, HealthReport } from '@myelin/feature'
import type { NnpEndpoint } from '@myelin/gateway'
import type { AccessTerms, SecurityLog } from '@myelin/guard'
import type { AuditLog } from '@myelin/guard/audit'
import type { AgentId, JoinTokenBook, PeerRecord, TrustStore } from '@myelin/identity'
import type { P2PNode } from '@myelin/libp2p'
import type { Configuration, PartialConfiguration } from '../configuration/config-settings.ts'
import type { AgentDiscovery } from '../discovery/agent-discovery.ts'
import type { AgentFeatures } from '../features/agent-features.ts'
import type { BuiltInFeature, MembersOf, NetworkOf, TopicsOf } from '../features/feature-types.ts'
import type { AgentRelay } from '../relay/agent-relay.ts'
import type { AgentResources } from '../resources/agent-resources.ts'
import type { SignedEvidence } from './evidence.ts'
import type { JoinOptions, JoinTokenOptions } from './joining.ts'
import type { Services, ServicesOptions } from './services.ts'

/**
 * Who may do what here, and what the agent proves of itself.
 *
 * @see docs/reference/api.md#security
 */
export interface AgentSecurity {
  /** The fingerprint of the ML-DSA key that it proves in sessions; undefined if it has none. */
  readonly postQuantumKey?: string | undefined
  /** The rules in force, blocked peers, and the response to alarms. */
  readonly access: Pick<AgentAccess, 'guard' | 'responder'>
  /** The certificates that the agent shows, and the verifier for those of its peers. */
  readonly certificates: Pick<AgentCertificates, 'credentials' | 'enrol' | 'show' | 'verifier'>
  /** The roles that the policy defines. */
  readonly roles: readonly string[]
  readonly log: SecurityLog
  /** The audit log, if the configuration asks for one. */
  readonly auditLog: AuditLog | undefined
  /** The join tokens that can still be used, without their secrets. */
  invitations(): ReturnType<JoinTokenBook['list']>
  /** Makes a join token invalid, by its id or its text. Resolves with false if it is used or unknown. */
  withdraw(invitation: string): Promise<boolean>
  /** The user for whom a peer visits, by its token of `invite({ user })`. Undefined for any other peer, and after the visit. */
  userOf(peer: AgentId): string | undefined
  /** The signed peer record of the agent, with its addresses. */
  record(): PeerRecord
  /** What an auditor asks of the agent, signed by it (spec/compliance.md). */
  evidence(): Promise<SignedEvidence>
  /** Signs a statement as this agent. Others check it with `verifyStatement`, for the same purpose only. */
  sign(purpose: string, statement: Uint8Array): Promise<Uint8Array>
  /** Lends rights of this agent to another one for some time. The other agent shows the token with `show`. */
  lend(terms: AccessTerms): Promise<Uint8Array>
  /**
   * Shows a peer an access token, which gives this agent further rights there. They last until the
   * token expires, in later sessions too. Throws `FABRIC_FORBIDDEN` with the reason if the peer
   * does not accept the token.
   */
  show(
    to: PeerTarget,
    token: Uint8Array,
    options?: { readonly signal?: AbortSignal | undefined; readonly timeoutMs?: number },
  ): Promise<void>
}

/**
 * The other networks that the agent takes part in. Each is undefined unless the configuration asks for it.
 *
 * @see docs/reference/api.md#network
 */
export interface AgentNetwork extends OwnNetwork, NetworkOf<BuiltInFeature, OwnTypes> {}

interface OwnTypes {
  readonly agent: NodeAgent
  readonly settings: PartialConfiguration
}

/** Those that belong to no feature. */
export interface OwnNetwork {
  /** The agents that this one has found, by all ways of finding agents. */
  readonly discovery: AgentDiscovery
  /** Asks which agents serve which topics and message types (docs/guides/messages/anycast.md). */
  services(options?: ServicesOptions): Promise<Services>
  /** Mail for agents that are away (docs/guides/messages/mail.md#use-a-relay). */
  readonly relay: AgentRelay | undefined
  /** The libp2p node (docs/guides/networks/transports.md#libp2p). */
  readonly libp2p: P2PNode | undefined
  /** Peers that speak only the neural network protocol (spec/neural-network-protocol.md). Throws `NODE_CERTIFICATE` without a certificate for it. */
  readonly nnp: NnpEndpoint
}

/**
 * An agent of this process, as `createAgent` returns it.
 *
 * @see docs/reference/api.md#members
 */
export interface NodeAgent extends OwnMembers, MembersOf<BuiltInFeature> {
  readonly network: AgentNetwork
  readonly topics: ContractTopics & AgentTopics & TopicsOf<BuiltInFeature>
}

/** Those that belong to no feature. */
export interface OwnMembers extends AsyncDisposable {
  readonly id: AgentId
  readonly name: string
  /** Multiaddrs at which others reach the agent. Each ends in its agent id. */
  readonly addresses: readonly string[]
  readonly configuration: Configuration
  /** The registry of message types. Register your own types before you use them. */
  readonly types: Agent['types']

  /** Sends a message. Resolves when the session has taken it, or when the peer has handled it if `delivery` says so. */
  readonly send: ContractCalls['send'] & Agent['send']
  /** Sends several messages of one type in order, faster than with as many calls of `send`. */
  readonly sendMany: ContractCalls['sendMany'] & Agent['sendMany']
  /** Sends a request and resolves to its answer. Waits 60 seconds by default. */
  readonly request: ContractCalls['request'] & Agent['request']
  /** Sends a request and gives you the values that its handler yields, for `for await`. */
  readonly requestStream: ContractCalls['requestStream'] & Agent['requestStream']
  /** Opens a stream to a peer. */
  readonly stream: Agent['stream']
  /** Sends a message to all connected peers that may receive its type. */
  readonly broadcast: ContractCalls['broadcast'] & Agent['broadcast']
  /** Handles messages and requests of a type. The handler of `*` gets what no other handler takes. */
  readonly handle: ContractHandle & Agent['handle']
  /** Handles the streams that peers open for a type. */
  readonly handleStream: Agent['handleStream']
  /** Reads the messages of a type with `for await`, instead of handling them. */
  readonly messages: ContractCalls['messages'] & Agent['messages']

  /** Creates a token with which one other agent can join. */
  invite(options?: JoinTokenOptions): Promise<string>
  /** Joins the swarm of an agent that has issued a token. Throws `NODE_JOIN` for a token that cannot be used. */
  join(token: string, options?: JoinOptions): Promise<AgentId>
  /** Opens a session with a peer, if there is none. */
  readonly connect: Agent['connect']
  /** Closes all sessions with a peer. */
  readonly disconnect: Agent['disconnect']
  /** The peers that have an open session. */
  readonly peers: Agent['peers']
  stats(): AgentStats
  /** What works, what does not, and what to do about it. */
  health(): Promise<HealthReport>
  /** Takes no more work, waits up to `drainMs` for handlers and jobs, and closes the features and sessions. */
  close(options?: CloseOptions): Promise<void>
  /** Aborts with `FABRIC_CLOSED` when the agent closes. */
  readonly closeSignal: AbortSignal

  readonly mail: ContractMail & AgentMail
  readonly topics: ContractTopics & AgentTopics
  readonly udp: AgentUdp
  readonly sessions: AgentSessions
  /** The members of the mesh, if the agent is one of them (docs/concepts/mesh.md). */
  readonly mesh:
    | (ContractMesh<AnycastOptions, Disposable> & ContractMeshSends & AgentMesh)
    | undefined
  readonly network: OwnNetwork
  readonly features: AgentFeatures
  /** The agents that may connect, and their roles. */
  readonly trust: TrustStore
  readonly security: AgentSecurity
  /** Counters for monitoring. `metrics.text()` is the format of Prometheus. */
  readonly metrics: Metrics
  /** The memory and processor time of the process, and what happens when memory is short (docs/operations/resource-limits.md). */
  readonly resources: AgentResources
}
