// The two protocols of a cluster behind one interface: Raft, which tolerates members that crash, and
// PBFT, which also tolerates members that lie.

import { type Clock, type Logger, Mutex, type Random } from '@myelin/base'
import {
  decodeMessage,
  decodePbftMessage,
  encodeMessage,
  encodePbftMessage,
  type MemberChange,
  type Membership,
  type Message,
  membershipOf,
  type PbftMessage,
  PbftReplica,
  Replica,
  type ReplicaStorage,
  type StateMachine,
  type StoreMemberParts,
} from '@myelin/consensus'
import { sha256, verifyEd25519 } from '@myelin/crypto'
import { type AgentId, parseAgentId, publicKeyOf } from '@myelin/identity'
import { clusterFault } from './call-errors.ts'
import type { FrameReceiver } from './cluster-frames.ts'
import { readLineage, withLineage } from './cluster-lineage.ts'
import type { CoreStatus } from './cluster-status.ts'
import type { FrameLanes } from './frame-lanes.ts'
import { pbftCarriage, raftName } from './frame-names.ts'
import { ambiguousJoinNotice } from './inviter-poll.ts'
import { farHeartbeatMs } from './limits.ts'
import type { MemberTransfers } from './member-transfers.ts'
import { wishFor } from './pbft-wishes.ts'
import { RaftPeers } from './raft-peers.ts'

/** A frame of this one byte says that a large one follows. */
const largeFrameNotice = 0xf6

type IsWanted = (members: Membership) => boolean

export interface ClusterCore extends AsyncDisposable, FrameReceiver {
  readonly status: CoreStatus
  readonly commandBytesMax: number
  propose(command: Uint8Array): Promise<Uint8Array>
  read(): Promise<void>
  /** `isWanted` runs before each attempt. It throws to give up, and returns false if none is needed. */
  changeMembers(changes: readonly MemberChange[], isWanted: IsWanted): Promise<unknown>
  /** Why the replica takes no further part. */
  readonly stopped: Error | undefined
  /** Makes the replica of another agent speak, whatever its version. The answer comes to `heard`. */
  probe(node: string): void
  /** The session with an agent has ended. */
  disconnected?(node: string): void
  transfer(to: string): void
  /** After its end, PBFT gives the state machine what may have been confirmed elsewhere. */
  executePrepared?(): void
  readonly versions: StoreMemberParts['versions']
}

export interface ClusterCoreParts {
  readonly id: AgentId
  readonly members: readonly AgentId[]
  /** Who may add this agent to a Raft cluster. Undefined leaves that to a poll of `peers`. */
  readonly inviters: readonly string[] | undefined
  peers(): readonly string[]
  /** The members of Raft before the log was lost. */
  readonly lastMembers: readonly string[] | undefined
  readonly storage: ReplicaStorage
  readonly machine: StateMachine
  readonly frames: Pick<FrameLanes, 'send'>
  readonly links: MemberTransfers
  /** Empty if the cluster has none. An agent that waits for Raft adopts that of the member that adds it. */
  lineage(): string
  adopt(lineage: string): void
  /** A frame of this cluster has come. Some say what their sender has committed. */
  heard(from: AgentId, committed?: number): void
  /** An agent that is being added has said that it cannot choose between two clusters. */
  refusedToJoin?(from: AgentId): void
  /** Whether a leader of Raft may let the members become these. */
  mayBecome(members: Membership): boolean
  /** Signs with the identity key. Undefined if the key is in a device that is too slow for it. */
  readonly sign: ((bytes: Uint8Array) => Uint8Array) | undefined
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

export async function raftCore(parts: ClusterCoreParts): Promise<ClusterCore> {
  const { frames, lineage } = parts
  const isNeedless = needlessMessages(parts)
  const send = (message: Message, snapshot: Uint8Array | undefined) => {
    if (isNeedless(message)) return
    const { to, kind } = message
    const frame = withLineage(lineage(), encodeMessage(message))
    frames.send(to, frame, {
      snapshot,
      isOrdered: kind === 'append',
      isProposal: kind === 'propose',
      name: raftName(message),
      begins: () => {
        frames.send(to, Uint8Array.of(largeFrameNotice))
        replica.expectDelay(to)
      },
      lost: () => void (snapshot && replica.snapshotLost(to)),
    })
  }
  const replica: Replica = await Replica.open({ ...parts, transport: { send } })
  const peers = new RaftPeers({
    ...parts,
    status: () => replica.status,
    send: (to, frame) => frames.send(to, frame),
  })
  return {
    isMember: (from) => peers.admits(from),
    versions: undefined,
    get status() {
      const { status, last, failure } = replica
      return { ...status, last, failure, liars: [], tolerates: 'crashes' } as const
    },
    commandBytesMax: replica.commandBytesMax,
    propose: (command) => replica.propose(command),
    read: () => replica.read(),
    changeMembers: (changes, isWanted) => replica.changeMembers(changes, { isWanted }),
    get stopped() {
      return replica.stopped
    },
    probe: (to) => frames.send(to, withLineage(lineage(), encodeMessage(probeOf(parts.id, to)))),
    disconnected: (node) => replica.expectNothing(node),
    transfer: (to) => replica.transfer(to),
    take: (from, bytes, snapshot) => {
      if (peers.take(from, bytes) || parts.links.take(from, bytes)) return undefined
      if (bytes[0] === ambiguousJoinNotice) return void parts.refusedToJoin?.(from)
      if (!peers.admits(from)) return 'sender_no_member'
      if (bytes[0] === largeFrameNotice) return void replica.expectDelay(from)
      const [theirs, frame] = readLineage(bytes)
      const decoded = decodeMessage(frame)
      if (!decoded.ok) return decoded.fault
      if (decoded.value.from !== from) return 'sender_forged'
      if (!peers.mayBeginWith(decoded.value)) return 'cluster_foreign'
      if (theirs !== lineage()) {
        const { members, isRecovering } = replica.status
        if (members.voters.length > 0 || isRecovering) return 'cluster_foreign'
        parts.adopt(theirs)
      }
      const { value: message } = decoded
      parts.heard(from, message.kind === 'pre-vote-answer' ? message.committed.index : undefined)
      replica.receive(message, snapshot)
      return undefined
    },
    [Symbol.asyncDispose]: () => replica[Symbol.asyncDispose](),
  }
}

/** Picks out what Raft repeats with every tick, and what would take a large share of a slow link. */
function needlessMessages({ links, clock }: ClusterCoreParts): (message: Message) => boolean {
  const beatMs = new Map<string, number>()
  return (message) => {
    const { to } = message
    if (message.kind === 'append') return message.entries.length === 0 && links.isSending(to)
    if (message.kind !== 'heartbeat' || message.read !== undefined || !links.outageMs(to))
      return false
    const nowMs = clock.monotonicMs()
    if (nowMs < (beatMs.get(to) ?? nowMs)) return true
    beatMs.set(to, nowMs + farHeartbeatMs)
    return false
  }
}

/** Every version answers a pre-vote, and one that is refused changes nothing. */
function probeOf(from: Message['from'], to: Message['to']): Message {
  return { kind: 'pre-vote', from, to, term: 1, last: { term: 0, index: 0 }, isTransfer: false }
}

export async function pbftCore(parts: ClusterCoreParts): Promise<ClusterCore> {
  const { id, frames, sign } = parts
  const members = [...parts.members].sort()
  const lineage = parts.lineage()
  const encodeOnce = onceForAll(lineage)
  if (sign === undefined)
    throw clusterFault(
      'a cluster that tolerates lies needs the identity key in a file (keys.provider)',
    )
  const replica = await PbftReplica.open({
    ...parts,
    members,
    cluster: [...members, ...(lineage === '' ? [] : [lineage])].join(' '),
    keys: {
      sign,
      hash: sha256,
      verify: (node, bytes, signature) => {
        const agent = parseAgentId(node)
        return agent.ok && verifyEd25519(publicKeyOf(agent.value), bytes, signature)
      },
    },
    transport: {
      send: (to, message) => frames.send(to, encodeOnce(message), pbftCarriage(message)),
    },
  })
  const changeMutex = new Mutex()
  return {
    isMember: (from) => replica.status.members.includes(from),
    versions: () => replica.status,
    get status() {
      const { view, primary, executed, members } = replica.status
      const role = primary === id ? 'leader' : 'follower'
      const numbers = { term: view, committed: executed, applied: executed, matches: new Map() }
      const who = { role, leader: primary, members: membershipOf(members) } as const
      const { liars, failure } = replica
      const last = { term: 0, index: replica.prepared }
      return {
        ...numbers,
        ...who,
        liars,
        last,
        failure,
        isRecovering: false,
        tolerates: 'lies',
      } as const
    },
    commandBytesMax: replica.commandBytesMax,
    propose: (command) => replica.propose(command),
    read: () => replica.read(),
    executePrepared: () => replica.executePrepared(),
    // A member has one wish at a time, and a later one would take its place.
    changeMembers: (changes, isWanted) =>
      changeMutex.run(() => wishFor(replica, changes, isWanted)),
    get stopped() {
      return replica.stopped
    },
    // Also an agent that is no member yet answers the status of an epoch that it does not know.
    probe: (to) => {
      const status = { view: Number.MAX_SAFE_INTEGER, isActive: false, stable: 0, executed: 0 }
      frames.send(to, encodeOnce({ kind: 'status', ...status }))
    },
    transfer: () => {
      throw clusterFault('a cluster that tolerates lies chooses its leader itself')
    },
    take: (from, bytes) => {
      if (parts.links.take(from, bytes)) return undefined
      const [theirs, frame] = readLineage(bytes)
      if (theirs !== lineage) return 'cluster_foreign'
      parts.heard(from)
      const decoded = decodePbftMessage(frame)
      return decoded.ok ? replica.receive(from, decoded.value) : decoded.fault
    },
    [Symbol.asyncDispose]: () => replica[Symbol.asyncDispose](),
  }
}

/** All members get the same message one after the other. */
function onceForAll(lineage: string): (message: PbftMessage) => Uint8Array {
  let last: PbftMessage | undefined
  let bytes: Uint8Array = new Uint8Array()
  return (message) => {
    if (message !== last) bytes = withLineage(lineage, encodePbftMessage(message))
    last = message
    return bytes
  }
}
