// The protocol of the control socket: one JSON document per line, {id, method, params} in one
// direction and {id, result} or {id, error} in the other, in any order. It is strict: an unknown
// method, an unknown or missing parameter or an invalid value is an error, and the call has no
// effect then. Payloads are encoded by their type and written in base64url. Pure.

import type { MetricFamily } from '@myelin/base'
import type { ControlPeer, ControlReceipt } from '@myelin/door'
import type {
  NatReport,
  PathOptions,
  PoolStats,
  PublishOutcome,
  SendOptions,
  Traffic,
} from '@myelin/fabric'
import type { HealthReport, RemainingParts } from '@myelin/feature'
import type { Restraint } from '@myelin/guard'
import type { AgentId, JoinTokenBook, TrustEntry } from '@myelin/identity'
import type { PeerExplanation } from '../admission/peer-explanation.ts'
import type { PostQuantumPin } from '../admission/post-quantum-pins.ts'
import type { SignedEvidence } from '../agent/evidence.ts'
import type { Services, ServicesOptions } from '../agent/services.ts'
import type { KnownAgent, Topology } from '../agent/topology.ts'
import type { BuiltInFeature, PartsOf } from '../features/feature-types.ts'
import type { AnycastOptions } from '../mesh/anycast.ts'
import type { ListenMethods } from './control-listeners.ts'
import type { ControlMailOptions, MailMethods } from './control-mail.ts'
import type { NetworkEvent } from './network-events.ts'

export interface ReloadOutcome {
  /** Settings that have taken effect, by path. */
  readonly changed: readonly string[]
  /** Settings that take effect at the next start. */
  readonly waiting: readonly string[]
}

/** Another agent that this one trusts, has found, or is connected to. */
export interface ControlMachine {
  readonly agent: AgentId
  /** Empty if it is not known. */
  readonly name: string
  readonly isConnected: boolean
  /** That of its session, or else a known one: if possible, one that works from other machines. */
  readonly address?: string | undefined
  /** Its release of Myelin, if it has said so. */
  readonly version?: string | undefined
  /** Unix time in ms: now while it is connected. Missing if it has had no session since the start. */
  readonly lastContactMs?: number | undefined
}

/** The members from `version` on are missing in the answer of an agent of release 0.1. */
export interface ControlStatus {
  readonly agent: AgentId
  readonly name: string
  readonly pid: number
  readonly addresses: readonly string[]
  readonly peers: number
  readonly traffic: Traffic
  /** Security events by kind since the start. */
  readonly security: Readonly<Record<string, number>>
  readonly version?: string
  /** Unix time in ms. */
  readonly startedMs?: number
  /** Missing if the log goes to no file. */
  readonly logFile?: string | undefined
  readonly mail?: { readonly unread: number; readonly outbox: number; readonly deadLetters: number }
  /** At most 1,024, the connected ones first. */
  readonly machines?: readonly ControlMachine[]
}

/** A trusted agent, with its own name if that is known. */
export interface ControlTrust extends Omit<TrustEntry, 'source'> {
  readonly source: TrustEntry['source'] | 'introduction'
  readonly ownName?: string
  /** The key that it has to prove, and where that came from. */
  readonly postQuantum?: Omit<PostQuantumPin, 'agent'>
}

export interface ControlInvitation {
  readonly token: string
  readonly roles: readonly string[]
  readonly addresses: readonly string[]
  /** True if the addresses work only on this machine, so that agents elsewhere cannot use the token. */
  readonly isLocal: boolean
  readonly expiresMs: number
}

export interface ControlMessage {
  /** An agent id, a name, or a multiaddr that ends in /p2p/<agent id>. */
  readonly to: string
  readonly type: string
  /** The payload as its type encodes it, in base64url. */
  readonly payload: string
  /** True for a type that is not registered, whose payload is bytes. Otherwise such a type is an error. */
  readonly isCustom?: boolean
  readonly timeoutMs?: number
}

/** A certificate that the agent shows from now on. */
export interface ControlCertificate {
  readonly subject: string
  readonly issuer: string
  readonly capabilities: readonly string[]
  readonly expiresMs: number
}

/** The parameters and the result of each method. */
export interface ControlMethods extends OwnMethods, PartsOf<BuiltInFeature, 'methods'> {}

export interface AnycastMethods {
  anycast: {
    params: Omit<ControlMessage, 'to'> &
      Pick<AnycastOptions, 'balance' | 'key' | 'isRepeatable'> & { readonly topic: string }
    result: { readonly from: AgentId; readonly type: string; readonly payload: string }
  }
  services: {
    params: Pick<ServicesOptions, 'type' | 'topic' | 'timeoutMs'> & { readonly agents?: string[] }
    result: Services
  }
}

/** Those that belong to no feature. */
export interface OwnMethods extends MailMethods, ListenMethods, AnycastMethods {
  status: { params: Record<never, never>; result: ControlStatus }
  /** Begins the orderly end of a daemon. An agent that belongs to a program refuses. */
  down: { params: Record<never, never>; result: { readonly drainMs: number } }
  /** The result is empty if the agent punches no holes. */
  nat: { params: Record<never, never>; result: { readonly nat?: NatReport } }
  peers: {
    params: Record<never, never>
    result: {
      readonly peers: readonly ControlPeer[]
      /**
       * Also lists agents without a session, and members of the mesh that have failed, but not
       * those that have left.
       */
      readonly others: readonly KnownAgent[]
      readonly pool: PoolStats
    }
  }
  /** Asks the members of the mesh for their sessions. */
  topology: { params: Record<never, never>; result: Topology }
  /** Ends the agent's part in a feature for good, and deletes its stores. */
  'feature-end': { params: { readonly name: string }; result: Record<never, never> }
  health: { params: Record<never, never>; result: HealthReport }
  evidence: { params: Record<never, never>; result: SignedEvidence }
  metrics: {
    params: Record<never, never>
    /** `text` is in the OpenMetrics format. */
    result: { readonly families: readonly MetricFamily[]; readonly text: string }
  }
  /** The latest events of the network after a number, oldest first. Waits for one if there is none. */
  events: {
    params: { readonly after?: number; readonly waitMs?: number }
    result: { readonly events: readonly NetworkEvent[] }
  }
  /** Reads the configuration again. */
  reload: { params: Record<never, never>; result: ReloadOutcome }
  invite: {
    params: {
      readonly roles?: string[]
      readonly lifetimeMs?: number
      readonly addresses?: string[]
      readonly isSwarm?: boolean
    }
    result: ControlInvitation
  }
  'invite-list': {
    params: Record<never, never>
    result: { readonly invitations: ReturnType<JoinTokenBook['list']> }
  }
  /** `invitation` is the id or the text of a join token. */
  'invite-withdraw': {
    params: { readonly invitation: string }
    result: { readonly isWithdrawn: boolean }
  }
  join: {
    params: { readonly token: string; readonly roles?: string[]; readonly timeoutMs?: number }
    result: ControlPeer
  }
  enrol: {
    params: { readonly token: string; readonly timeoutMs?: number }
    result: ControlCertificate
  }
  'trust-list': {
    params: Record<never, never>
    result: {
      readonly entries: readonly ControlTrust[]
      /** The pins of agents that are not among the entries. */
      readonly otherPins?: readonly PostQuantumPin[]
      readonly ownPostQuantumKey?: string | undefined
    }
  }
  'trust-add': {
    /** `agent` is an agent id, or a multiaddr that ends in one. */
    params: {
      readonly agent: string
      readonly name?: string
      readonly roles?: string[]
      /** The fingerprint to pin, or `none` to forget the pin. */
      readonly postQuantumKey?: string
    }
    result: TrustEntry & Pick<ControlTrust, 'postQuantum'>
  }
  'trust-pin': {
    /** `key` is a fingerprint, or `none`. */
    params: { readonly agent: string; readonly key: string }
    result: Pick<ControlTrust, 'agent' | 'postQuantum'>
  }
  'trust-remove': {
    /** `agent` is an agent id, or its name in the trust store. */
    params: { readonly agent: string; readonly keepMemberships?: boolean }
    result: { readonly entry: TrustEntry; readonly isConfigured: boolean } & RemainingParts
  }
  restraints: {
    params: Record<never, never>
    result: { readonly restraints: readonly Restraint[] }
  }
  /** Explains whether a peer may send a message type to this agent, and which step of the judgement decides. */
  judge: {
    /** `from` is the multiaddr from which the peer connects. */
    params: { readonly agent: string; readonly type: string; readonly from?: string }
    result: PeerExplanation
  }
  lift: {
    /** `agent` is an agent id, or its name in the trust store. */
    params: { readonly agent: string }
    result: { readonly restraint: Restraint }
  }
  send: {
    /**
     * With `at-least-once`, the answer comes when the peer has handled the message, and with
     * `at-most-once` when it has arrived, whether it is handled or not. Without either, a message
     * that no program handles goes to the peer's inbox.
     */
    params: ControlMessage & ControlMailOptions & { readonly delivery?: SendOptions['delivery'] }
    result: {
      readonly agent: AgentId
      readonly name: string
      readonly bytes: number
      /** The receipt, if one was requested. */
      readonly receipt?: ControlReceipt
      /** True if no program handled it there, so that it waits in the inbox. */
      readonly isInInbox?: boolean
    }
  }
  publish: {
    /** Connects first to trusted peers that have no session. */
    params: Omit<ControlMessage, 'to'> & { readonly topic: string }
    result: PublishOutcome
  }
  request: {
    params: ControlMessage & PathOptions
    result: { readonly from: AgentId; readonly type: string; readonly payload: string }
  }
  /** The same for a handler that may stream its answer. `timeoutMs` limits all of it. */
  'request-stream': {
    params: ControlMessage & PathOptions
    result: AsyncIterable<OwnMethods['request']['result']>
  }
  ping: {
    params: { readonly to: string; readonly timeoutMs?: number }
    result: { readonly agent: AgentId; readonly roundTripMs: number }
  }
}

export type ControlMethod = keyof ControlMethods

export interface ControlRequest<Method extends ControlMethod = ControlMethod> {
  readonly id: number
  readonly method: Method
  readonly params: ControlMethods[Method]['params']
}

export interface ControlFault {
  readonly code: string
  readonly message: string
  readonly kind: 'recoverable' | 'protocol' | 'usage' | 'fatal'
}

export type ControlResponse =
  | { readonly id: number | null; readonly result: unknown }
  | { readonly id: number | null; readonly error: ControlFault }
