// The store of a cluster that keeps everything itself: each member has a copy, on its disk or in
// memory.

import type { Clock, Logger, Random, Timer } from '@myelin/base'
import {
  CoordinationStore,
  memoryStorage,
  recoveredReplica,
  replayedStore,
  type SavedReplica,
  type StoreEvent,
  StoreMember,
  type StoreRequest,
  TimedStore,
  termMsMax,
} from '@myelin/consensus'
import type { ClusterKind } from '@myelin/engines/replicas'
import { ReplicaFiles } from '@myelin/engines/replicas'
import type { Agent } from '@myelin/fabric'
import { AgentKeys, type ProvidedAgentKeys } from '@myelin/identity'
import type { HttpRules } from '@myelin/transport/http'
import { clusterFault } from '../call-errors.ts'
import { Attendant } from '../cluster-attendant.ts'
import { pbftCore, raftCore } from '../cluster-core.ts'
import { ClusterFrames, type ClusterFramesParts } from '../cluster-frames.ts'
import { clusterHealth, isLeaderBacked } from '../cluster-health.ts'
import { ClusterIdentity } from '../cluster-identity.ts'
import type { ClusterStore } from '../cluster-store.ts'
import { FrameLanes } from '../frame-lanes.ts'
import { isHandoverKey } from '../handover-keys.ts'
import { MemberTransfers, type MemberTransfersParts } from '../member-transfers.ts'
import { RecentChanges } from '../watch/recent-changes.ts'
import { ClusterNotes } from './cluster-notes.ts'

export interface ReplicatedStoreParts extends ClusterFramesParts {
  /** For a cluster that is kept in etcd. */
  readonly http?: HttpRules | undefined
  readonly agent: ClusterFramesParts['agent'] &
    MemberTransfersParts['agent'] &
    Pick<Agent, 'sessions'>
  readonly keys: AgentKeys | ProvidedAgentKeys
  /** The folder of the cluster. Undefined keeps it in memory. */
  readonly folder: string | undefined
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** `of` is the revision of the proposal that a decision is about. */
  changed(event: StoreEvent, of?: number): void
  isWatched(): boolean
  /** The agents that may be in a cluster with this one. */
  peers(): readonly string[]
}

/** Malformed rows of the store whose keys the log names. */
const setAsideNamedMax = 16

export async function openReplicatedStore(
  parts: ReplicatedStoreParts,
  kind: ClusterKind,
  first?: SavedReplica,
): Promise<ClusterStore> {
  const { agent, keys, clock, random, logger, folder } = parts
  const closing = new AbortController()
  const feed: RecentChanges = new RecentChanges({
    clock,
    random,
    store: () => store,
    read: () => read(),
    requireStanding: () => own.requireStanding(),
  })
  const store: CoordinationStore = new CoordinationStore((event) => {
    if (event.kind === 'value' && isHandoverKey(event.key)) return
    if (event.kind !== 'decision') parts.changed(event)
    // A recovery executes the last batches in the closed store, and then drops open decisions.
    else if (!closing.signal.aborted) parts.changed(event, store.revisionOf(event.id))
  }, feed)
  const frames = new ClusterFrames(parts)
  const files =
    folder === undefined
      ? memoryStorage()
      : new ReplicaFiles(folder, {
          // A member that may lie counts as one that does if it forgets its votes, so it stays away.
          replaceDamaged:
            kind.tolerates === 'crashes'
              ? (reason) => logger.log('error', 'cluster-log-damaged', { reason })
              : undefined,
        })
  if (first !== undefined) await files.save(first)
  const notes = new ClusterNotes(folder, kind)
  const storage = notes.around(files)
  const sign = keys instanceof AgentKeys ? (bytes: Uint8Array) => keys.sign(bytes) : undefined
  const open = kind.tolerates === 'lies' ? pbftCore : raftCore
  // A cluster that was recovered elsewhere must decide nothing more.
  const isOver = () => notes.kind.supersededBy !== undefined
  const links: MemberTransfers = new MemberTransfers({
    agent,
    clock,
    send: (to, frame) => identity.send(to, frame),
    isMember: (from) => replica.isMember(from),
  })
  const lanes = new FrameLanes(frames, clock, links)
  const shared = { id: agent.id, clock, random, logger, notes, links }
  let attendant: Attendant | undefined
  const identity: ClusterIdentity = new ClusterIdentity({
    ...shared,
    lanes: { send: (...frame) => void (isOver() || lanes.send(...frame)) },
    status: () => attendant && replica.status,
  })
  const machine = new TimedStore(store, clock, (command) => identity.began(command))
  const replica = await open({
    ...shared,
    members: kind.members,
    inviters: kind.from,
    storage,
    machine,
    lastMembers: kind.lastMembers,
    frames: identity,
    sign,
    peers: parts.peers,
    lineage: () => notes.kind.lineage ?? '',
    adopt: (lineage) => void notes.note({ lineage }),
    heard: (from, committed) => attendant?.heard(from, committed),
    refusedToJoin: (from) => attendant?.refusedToJoin(from),
    mayBecome: (members) => attendant?.changes.mayBecome(members) ?? true,
  })
  const own: Attendant = new Attendant({
    ...shared,
    core: replica,
    identity,
    stateBytes: () => store.valuesBytes,
    begin: () => member.do({ op: 'time', over: [] }),
  })
  attendant = own
  const { roll, changes } = own
  const read = () => own.asMember(() => replica.read())
  if (store.setAside.length > 0) {
    const keys = store.setAside.slice(0, setAsideNamedMax).map(nameOfRow)
    logger.log('warn', 'cluster-rows-set-aside', { count: store.setAside.length, keys: `${keys}` })
  }
  const listening = frames.listen({
    isMember: replica.isMember,
    take: (from, frame, snapshot) => own.take(from, frame, snapshot),
  })
  const sessions = agent.sessions.watch((event) => {
    if (event.kind === 'disconnected') replica.disconnected?.(event.agent)
  })
  let sorting: Timer | undefined
  /** Until the keys are sorted, each list looks at all of them. */
  const sortLater = () => {
    sorting?.cancel()
    if (!closing.signal.aborted && store.sortSome()) sorting = clock.setTimer(0, sortLater)
  }
  const isLeader = () => replica.status.role === 'leader'
  const { versions } = replica
  const member = new StoreMember({
    id: agent.id,
    machine,
    replica,
    isLeader,
    versions,
    restoredMs: kind.restoredMs,
    clock,
    logger,
  })
  return {
    level: kind.tolerates === 'lies' ? 'pbft' : 'raft',
    feed,
    closed: closing.signal,
    fences: (prefix) => store.fences(prefix),
    get decisions() {
      return store.decisions
    },
    copy: {
      get kind() {
        return own.kind
      },
      get last() {
        return replica.status.last
      },
      read,
      askAll: () => roll.askAll(),
      setHeir: (isHeir) => {
        roll.isHeir = isHeir
      },
      recovered: async () => {
        const disk = folder === undefined ? files : new ReplicaFiles(folder)
        const saved = await disk.load().finally(() => disk.close())
        replica.executePrepared?.()
        const isReplayed = kind.tolerates === 'crashes' && saved !== undefined
        const from = { store: isReplayed ? replayedStore(saved) : store, wallMs: clock.wallMs() }
        return recoveredReplica({ ...from, id: agent.id, last: replica.status.last.index })
      },
    },
    health: () => clusterHealth({ ...own.view, supersededBy: notes.kind.supersededBy }),
    status: async () => {
      const { last: _last, failure, leader, ...status } = replica.status
      const { attendance } = roll
      const { unreachable, isRemoved, foreign } = attendance
      const { supersededBy } = notes.kind
      const isOut = isRemoved || isOver() || failure !== undefined
      const isGone =
        isOut || unreachable.includes(leader ?? '') || !isLeaderBacked(replica.status, attendance)
      return {
        ...status,
        leader: isGone ? undefined : leader,
        unreachable,
        isRemoved,
        ...(identity.name !== undefined && { id: identity.name }),
        ...(foreign.length > 0 && { foreign }),
        ...(supersededBy !== undefined && { supersededBy }),
        ...(kind.tolerates === 'lies' && { checksAuthors: store.checksAuthors }),
      }
    },
    voters: async () => replica.status.members.voters,
    get: async (key, isLocal) => {
      if (!isLocal) await read()
      return store.get(key)
    },
    list: async (prefix) => {
      await read()
      const keys = store.list(prefix).filter((key) => !isHandoverKey(key))
      sortLater()
      return keys
    },
    grants: async (name) => {
      await read()
      return store.grants(name)
    },
    do: (request) => own.asMember(() => member.do(request), effectOf(request)),
    prepareLock: async (ttlMs) => {
      await own.asMember(() => member.prepare())
      return kind.tolerates === 'lies' ? Math.min(ttlMs, termMsMax) : ttlMs
    },
    changeMembers: (wanted) => own.asMember(() => changes.change(wanted), 'the change'),
    transfer: (to) => own.asMember(() => changes.transfer(to)),
    [Symbol.asyncDispose]: async () => {
      closing.abort(clusterFault('this agent has left the cluster, or opened it anew'))
      own[Symbol.dispose]()
      lanes[Symbol.dispose]()
      links[Symbol.dispose]()
      member[Symbol.dispose]()
      listening[Symbol.dispose]()
      sessions[Symbol.dispose]()
      await replica[Symbol.asyncDispose]()
    },
  }
}

function effectOf({ op }: StoreRequest): string {
  if (op === 'grants') return 'the change of the grants'
  return `the ${op === 'propose' ? 'proposal' : op}`
}

function nameOfRow(row: unknown): string {
  const [key] = Array.isArray(row) ? row : []
  return typeof key === 'object' ? '?' : JSON.stringify(String(key).slice(0, 64))
}
