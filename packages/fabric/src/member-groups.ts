// The groups of members that an agent has, by what you do with them.

import type { AgentId } from '@myelin/identity'
import type { Agent } from './agent.ts'
import type { KnownPeer, PeerTarget } from './connections/address-book.ts'
import type { Traffic } from './connections/peer-info.ts'
import type { PoolStats } from './connections/pool.ts'
import type { DeliveryStats, Fabric } from './fabric.ts'
import type { Mailbox } from './mailbox/mailbox.ts'
import type { Receipt } from './mailbox/receipt.ts'
import type { DispatchCounts } from './messages/handler-runs.ts'
import type { MailSendOptions, PayloadOf } from './messages/message.ts'

/**
 * Durable mail: it is stored until its recipient has it (docs/guides/mail.md).
 *
 * @see docs/reference/api.md#mail
 */
export interface AgentMail {
  /** Sends mail and resolves with a signed receipt: `stored` by default. With `none` it resolves when the mail is kept here. */
  send<Type extends string>(
    to: PeerTarget,
    type: Type,
    payload: PayloadOf<Type>,
    options: Partial<MailSendOptions> & { readonly receipt: 'none' },
  ): Promise<undefined>
  send<Type extends string>(
    to: PeerTarget,
    type: Type,
    payload: PayloadOf<Type>,
    options?: Partial<MailSendOptions>,
  ): Promise<Receipt>
  /** Reads mail that no handler takes, with `for await` or `next`. Mail that you do not acknowledge comes again. */
  readonly inbox: Agent['inbox']
  /** Says which path mail to a peer takes at the moment, and why. */
  readonly explain: Agent['explain']
  /** Counts, dead letters and further paths. */
  readonly box: Mailbox
}

/** @see docs/reference/api.md#topics */
export interface AgentTopics {
  /** Publishes to all connected peers that subscribe to a topic, such as `news/ai`. */
  readonly publish: Agent['publish']
  /** Subscribes to a topic, to all topics below a prefix (`news/*`) or to all (`*`). */
  readonly subscribe: Agent['subscribe']
}

/**
 * Encrypted datagrams over UDP (docs/guides/datagrams.md).
 *
 * @see docs/reference/api.md#udp
 */
export interface AgentUdp {
  /** The UDP addresses on which the agent listens. */
  readonly addresses: readonly string[]
  /** Opens a channel to a peer: each message arrives once or never, in any order. */
  readonly open: Agent['datagrams']
  /** Handles the channels that peers open for a type. */
  readonly handle: Agent['handleDatagrams']
  /** Creates a multicast group. The agent admits its members and distributes the keys. */
  readonly createGroup: Agent['multicastGroup']
  /** Joins the multicast group of a peer. */
  readonly joinGroup: Agent['joinMulticastGroup']
}

/** @see docs/reference/api.md#sessions */
export interface AgentSessions {
  /** Keeps a session with a peer open until disposed: reconnects with growing delays. */
  readonly keep: Agent['keep']
  /** Measures the round trip to a peer, in milliseconds. */
  readonly ping: Agent['ping']
  /** Resolves when the peer has received the earlier messages of a priority in its present session. A ping passes queued ones. */
  readonly flush: Fabric['flush']
  /** Calls a listener when a session opens, ends or changes. */
  readonly watch: Agent['watchPeers']
  /** Tells the agent where a peer is, without connecting. */
  learn(peer: KnownPeer): void
  /** What the agent knows of where a peer is. */
  known(agent: AgentId): KnownPeer | undefined
  /** The agent id of a target. Throws `FABRIC_PEER_UNKNOWN`. */
  resolve(to: PeerTarget): AgentId
}

/** @see docs/reference/api.md#members */
export interface AgentStats {
  /** Messages by outcome. */
  readonly messages: Readonly<DispatchCounts>
  /** Messages with delivery `at-least-once`. */
  readonly deliveries: DeliveryStats
  /** Messages and bytes of all sessions, closed ones included. */
  readonly traffic: Traffic
  /** The pool of sessions. */
  readonly sessions: PoolStats
}

export function mailOf(fabric: Fabric): AgentMail {
  return {
    send: ((to: PeerTarget, type: string, payload: unknown, options?: Partial<MailSendOptions>) =>
      fabric.sendMail(to, type, payload, options)) as AgentMail['send'],
    inbox: (options) => fabric.inbox(options),
    explain: (to) => fabric.explain(to),
    box: fabric.mailbox,
  }
}

export function topicsOf(fabric: Fabric): AgentTopics {
  return {
    publish: fabric.publish.bind(fabric),
    subscribe: fabric.subscribe.bind(fabric) as Agent['subscribe'],
  }
}

export function udpOf(fabric: Fabric): AgentUdp {
  return {
    get addresses() {
      return fabric.datagramAddresses
    },
    open: fabric.datagrams.bind(fabric) as Agent['datagrams'],
    handle: fabric.handleDatagrams.bind(fabric),
    createGroup: fabric.multicastGroup.bind(fabric),
    joinGroup: fabric.joinMulticastGroup.bind(fabric),
  }
}

export function sessionsOf(fabric: Fabric): AgentSessions {
  return {
    keep: (to, options) => fabric.keep(to, options),
    ping: (to) => fabric.ping(to),
    flush: (to, options) => fabric.flush(to, options),
    watch: (listener) => fabric.watchPeers(listener),
    learn: (peer) => fabric.learn(peer),
    known: (agent) => fabric.known(agent),
    resolve: (to) => fabric.resolve(to),
  }
}

export function statsOf(fabric: Fabric): AgentStats {
  return {
    messages: fabric.counts,
    deliveries: fabric.deliveryCounts,
    traffic: fabric.traffic(),
    sessions: fabric.poolStats(),
  }
}
