// The interfaces of datagrams: what they need from the agent, and what programs use.

import type { Clock, Logger, Random } from '@myelin/base'
import type { Gate, SecurityLog } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { IncomingMessage, PlainSuite, Session } from '@myelin/session'
import type { DatagramTransport } from '@myelin/transport'
import type { MessageTypes } from '@myelin/wire'

/** A session, and what its peer may do. */
export interface DatagramLink {
  readonly session: Session
  readonly gate: Gate
  /** Number of channels and groups that use the session. It is not idle while there are any. */
  datagramUses: number
}

export interface DatagramsParts {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly log: SecurityLog
  readonly types: MessageTypes
  /** Undefined if this agent has no datagrams. */
  readonly transport: DatagramTransport | undefined
  /** The program's handlers of channels, by type. */
  readonly handlers: ReadonlyMap<string, (channel: DatagramChannel) => void>
  /** Returns why a peer may not exchange datagrams with this agent. */
  readonly refusalOf?: (peer: AgentId) => string | undefined
  /** Size of the largest datagram to send and to accept, in bytes. */
  readonly bytesMax?: number | undefined
  /** The cipher of groups that this agent owns. The default is the faster one on this machine. */
  readonly suite?: PlainSuite | undefined
}

/** The sockets, channels and groups of one agent. */
export interface DatagramEndpoint {
  readonly addresses: readonly string[]
  bind(address: string): Promise<void>
  open(link: DatagramLink, type: string, signal?: AbortSignal): Promise<DatagramChannel>
  createGroup(options: GroupOptions): Promise<OwnedGroup>
  joinGroup(link: DatagramLink, name: string, options?: JoinGroupOptions): Promise<MulticastGroup>
  /** Handles a control message of a session. */
  message(message: IncomingMessage, link: DatagramLink): void
  rightsChanged(): void
  sessionEnded(link: DatagramLink): void
  close(): Promise<void>
}

/** Loads the code for datagrams, and makes the endpoint. */
export type OpenDatagrams = (parts: DatagramsParts, self: AgentId) => Promise<DatagramEndpoint>

export interface JoinGroupOptions {
  readonly isListener?: boolean
  readonly signal?: AbortSignal | undefined
}

/** A payload that arrived over a datagram channel. */
export interface ReceivedDatagram<Payload = unknown> {
  readonly type: string
  readonly payload: Payload
  readonly from: AgentId
}

/** Counters since the channel was opened. */
export interface DatagramStats {
  messagesSent: number
  messagesReceived: number
  datagramsSent: number
  datagramsReceived: number
  /** Size on the wire, after encryption. */
  bytesSent: number
  bytesReceived: number
  /** Messages that were not sent, because no address was proved yet or the system took no more. */
  unsent: number
  /** Messages that arrived and were dropped because the program read too slowly. */
  dropped: number
  /**
   * Messages that arrived and were refused, because of permissions, rate limits or an unreadable
   * payload.
   */
  refused: number
  /** Datagrams that came a second time, or so late that this cannot be told. */
  replayed: number
  /** Datagrams that could not be authenticated. */
  forged: number
  /** Challenges sent to addresses that had not proved themselves. */
  challenges: number
  /** Key updates by this agent. */
  rekeys: number
}

/** Datagrams to and from one peer. Each arrives once or not at all, in any order. */
export interface DatagramChannel<Payload = unknown>
  extends AsyncIterable<ReceivedDatagram<Payload>>,
    Disposable {
  readonly peer: AgentId
  readonly type: string
  /** Size of the largest payload after encoding, in bytes. */
  readonly payloadBytesMax: number
  readonly isOpen: boolean
  /** The proved address of the peer; undefined before there is one. */
  readonly remoteAddress: string | undefined
  /** Counters since the channel was opened. */
  readonly stats: Readonly<DatagramStats> & {
    /** Datagrams that were sent to this agent, judging by the counters, and have not arrived. */
    readonly lost: number
    /** How often the peer has moved to a new address that proved itself. */
    readonly migrations: number
  }
  /**
   * Resolves when the peer's address is proved, so that `send` works. Rejects if the channel ends
   * before.
   */
  readonly ready: Promise<void>
  /** Resolves with the reason when the channel has ended. */
  readonly closed: Promise<string>
  /**
   * Sends a payload, in one datagram with others of the same turn of the event loop. Returns false
   * if it was dropped locally: there is no proved address, no room, or the channel has ended.
   * Throws `FABRIC_DATAGRAM_TOO_LARGE`, and `FABRIC_FORBIDDEN` if the peer may not receive the
   * type.
   */
  send(payload: Payload): boolean
  /** Calls `handler` for each payload. Use this instead of `for await`. */
  handle(handler: (received: ReceivedDatagram<Payload>) => void): void
  close(): void
}

/** A payload that a member of a multicast group has sent. */
export interface ReceivedFromGroup<Payload = unknown> {
  readonly type: string
  readonly payload: Payload
  /**
   * The sender's number in the group. The group's key proves that a member sent this; which member
   * it was is only claimed.
   */
  readonly sender: number
}

/** Counters of a multicast group. */
export type GroupStats = Omit<DatagramStats, 'challenges' | 'rekeys'>

/** A multicast group: a message is encrypted once for all members. */
export interface MulticastGroup<Payload = unknown>
  extends AsyncIterable<ReceivedFromGroup<Payload>>,
    Disposable {
  readonly name: string
  readonly type: string
  /** The agent that admits members and distributes the keys. */
  readonly owner: AgentId
  /** Whether this agent is the owner. */
  readonly isOwner: boolean
  /** The multicast address of the group. */
  readonly address: string
  /** This agent's sender number; undefined if it only listens. */
  readonly sender: number | undefined
  /** How many keys the group has had. */
  readonly generation: number
  /** Size of the largest payload after encoding, in bytes. */
  readonly payloadBytesMax: number
  readonly isOpen: boolean
  /** Counters since this agent joined. `lost` counts datagrams that have not arrived. */
  readonly stats: Readonly<GroupStats> & { readonly lost: number }
  /** Resolves with the reason when this agent has left or the group has ended. */
  readonly closed: Promise<string>
  /** Works like `DatagramChannel.send`. A member that only listens gets `FABRIC_FORBIDDEN`. */
  send(payload: Payload): boolean
  /** Calls `handler` for each payload. Use this instead of `for await`. */
  handle(handler: (received: ReceivedFromGroup<Payload>) => void): void
  /** Leaves the group. If the owner calls this, the group ends for all members. */
  close(): void
}

/** The owner's side of a multicast group. */
export interface OwnedGroup<Payload = unknown> extends MulticastGroup<Payload> {
  /** The members that the owner has admitted. */
  readonly members: readonly AgentId[]
  /** Removes a member. The others get a new key, and the old one becomes invalid at once. */
  remove(agent: AgentId): boolean
  /** Gives all members a new key, without removing one. */
  rekey(): void
}

/** Settings of a new multicast group. */
export interface GroupOptions {
  /** The name by which members ask for the group, in kebab-case. */
  readonly name: string
  /** A multicast address such as /ip4/239.1.2.3/udp/4001. Port 0 takes a free port. */
  readonly address: string
  /**
   * The type of the messages; `data` by default. Members need permission to receive it, and to send
   * it unless they only listen.
   */
  readonly type?: string
  /** Decides who may join, in addition to the permissions. */
  readonly allow?: (agent: AgentId, roles: readonly string[]) => boolean
  /** The most members; 65,536 by default and at most. */
  readonly membersMax?: number
}
