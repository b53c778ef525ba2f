// The cluster of an agent: a few agents that agree on values, locks and decisions, as long as a
// majority of them is there. The protocols are loaded when the agent takes part in one.

import { isBytes } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import type { AgentClaims } from '@myelin/claims/feature'
import type {
  GrantChange,
  MemberChange,
  StoredDecision,
  StoredValue,
  StoreEvent,
  StoreResult,
} from '@myelin/consensus'
import {
  type FeatureDuties,
  type FeatureHost,
  type HealthLine,
  NodeError,
  type RemainingParts,
  type StateCopiesCore,
} from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { HttpRules } from '@myelin/transport/http'
import { checkOptions, clusterFault, refusal } from '../call-errors.ts'
import { lineageOfName } from '../cluster-lineage.ts'
import type {
  AgreedGrants,
  DecideOptions,
  Decision,
  Departure,
  ForceOptions,
  LockOptions,
  Recovery,
  StartOptions,
} from '../cluster-options.ts'
import type { ClusterStatus } from '../cluster-status.ts'
import type { ClusterStore } from '../cluster-store.ts'
import type { ClusterLock, ClusterWriteOptions } from '../locks/cluster-lock.ts'
import { isAboutQueue, LockQueue } from '../locks/lock-queue.ts'
import { type LockedWrite, writeLocked } from '../locks/locked-write.ts'
import { ownCopy } from '../own-copy.ts'
import { type ChangesOptions, type ClusterChange, readChanges } from '../watch/change-feed.ts'
import { AgreedDecisions } from './agreed-decisions.ts'
import {
  checkedAgents,
  checkedCondition,
  checkedKey,
  checkedText,
  lockRules,
  proposeRules,
} from './cluster-input.ts'
import { ClusterLife } from './cluster-life.ts'
import { ClusterNews, copyOfDecision } from './cluster-news.ts'
import { forgetMember } from './departures.ts'
import { type DecisionMesh, GossipDecisions } from './gossip-decisions.ts'
import type { ClusterListeners } from './listeners.ts'
import { requireExactValue } from './value-bytes.ts'

export interface ClusterNeeds extends StateCopiesCore {
  readonly mesh: DecisionMesh | undefined
  readonly http?: HttpRules
}

export interface ClusterParts extends FeatureHost<object, ClusterNeeds> {
  readonly listeners: ClusterListeners
  readonly decideByClaim: AgentClaims['decide']
}

const lockTtlMs = 10_000
const decideMs = 10_000

const startRules: OptionRules<StartOptions> = {
  tolerates: { ...is.oneOf('byzantine', 'crashes', 'lies'), refusesNull: true },
  at: is.text,
  from: is.list,
  name: is.text,
}

export function openCluster(parts: ClusterParts): Cluster {
  const cluster = new Cluster(parts)
  void cluster.resume()
  return cluster
}

export class Cluster implements FeatureDuties {
  readonly #parts: ClusterParts
  readonly #gossip: GossipDecisions
  readonly #life: ClusterLife
  readonly #news: ClusterNews
  readonly #locks: LockQueue
  readonly #agreed: AgreedDecisions
  readonly #closing = new AbortController()

  constructor(parts: ClusterParts) {
    this.#parts = parts
    const own = { ...parts, id: parts.fabric.id }
    this.#life = new ClusterLife(parts, {
      http: parts.core.http,
      changed: (event, of) => this.#changed(event, of),
      isWatched: () => parts.listeners.watchers.size > 0,
    })
    this.#news = new ClusterNews(own)
    this.#locks = new LockQueue({
      ...own,
      closing: this.#closing.signal,
      store: () => this.#cluster,
      // A feature that cannot be opened changes nothing under a lock either.
      copies: async () =>
        (
          await Promise.all([...parts.core.copySources].map((list) => list().catch(() => [])))
        ).flat(),
    })
    this.#agreed = new AgreedDecisions(own)
    const opened = (id: string, decision: StoredDecision) => {
      this.#news.tell({ kind: 'decision', id, decision })
      this.#news.judge(decision, (isFor) => this.#gossip.vote(id, isFor, decision))
    }
    const mesh = () => parts.core.mesh
    this.#gossip = new GossipDecisions({ ...parts, agent: parts.fabric, mesh, opened })
  }

  /** Whether this agent takes part in a cluster. */
  get isMember(): boolean {
    return this.#life.isMember
  }

  /** Takes part again after a restart. */
  async resume(): Promise<void> {
    await this.#life.seat.resume()
  }

  /**
   * Founds a cluster. Call this with the same members at each of them. An agent that is added to an
   * existing cluster passes no members, and is added there with `change`.
   *
   * A cluster that tolerates `byzantine` faults goes on correctly while fewer than a third of its
   * members are faulty or malicious: one of four, two of seven.
   *
   * With `at`, this agent becomes a member of the cluster at that address, and `founders` do not
   * matter. Throws `CONSENSUS_NO_QUORUM` if the store there does not answer.
   */
  async start(founders: readonly AgentId[], options: StartOptions = {}): Promise<void> {
    checkOptions('cluster.start', options, startRules)
    const { tolerates: faults = 'crashes', at, from, name } = options
    const members = at === undefined ? checkedAgents('members', founders) : founders
    const tolerates = faults === 'byzantine' ? 'lies' : faults
    if (tolerates === 'lies' && at !== undefined) {
      const message = 'a store that others run cannot tolerate lies; leave out one of the two'
      throw new NodeError('NODE_CLUSTER', message, { kind: 'usage' })
    }
    if (tolerates === 'lies' && members.length < 4) {
      const message = 'a cluster tolerates lies from four members on; name at least three others'
      throw new NodeError('NODE_CLUSTER', message, { kind: 'usage' })
    }
    if (from !== undefined && (from.length === 0 || members.length > 0 || at !== undefined)) {
      const message = '"from" names at least one member, for an agent that waits without founders'
      throw new NodeError('NODE_CLUSTER', message, { kind: 'usage' })
    }
    if (name !== undefined && members.length === 0)
      throw clusterFault('a name is for founders, and for an agent that names them')
    const lineage = name === undefined ? {} : { lineage: lineageOfName(name) }
    const place = {
      ...(at !== undefined && { at }),
      ...(from && { from: checkedAgents('option "from"', from) }),
    }
    await this.#life.start({ tolerates, members, ...place, ...lineage })
  }

  /**
   * Has the cluster remove this agent, and deletes its copy; it can then found or join another one.
   * With `isForced` it also leaves without a quorum, and cannot return until the others have removed it.
   */
  async leave(options: ForceOptions = {}): Promise<Departure> {
    checkOptions('cluster.leave', options, { isForced: is.flag })
    const { isForced = false } = options
    return await this.#life.leave(isForced)
  }

  /**
   * After a majority is lost for good, makes this agent the only member of a new cluster with the values
   * of its copy. What that lacks is lost. Rejects while there is a quorum, and without `isForced`
   * also if a member that answers has a later copy.
   */
  async recover(options: ForceOptions = {}): Promise<Recovery> {
    checkOptions('cluster.recover', options, { isForced: is.flag })
    const { isForced = false } = options
    return await this.#life.recover(isForced)
  }

  /** Reaches etcd or NATS at another address. Rejects unless the data of this cluster is there. */
  async move(at: string): Promise<void> {
    await this.#life.move(at)
  }

  async status(): Promise<ClusterStatus> {
    return await (await this.#cluster).status()
  }

  /**
   * Adds and removes members. Resolves when the cluster has agreed to it. Rejects with `NODE_CLUSTER` if
   * a new member does not answer and catch up, or if too few of the voters would be there.
   */
  async change(changes: readonly MemberChange[]): Promise<void> {
    const store = await this.#cluster
    const added = [...changes].filter((one) => one?.kind === 'voter' || one?.kind === 'learner')
    if (store.copy !== undefined) this.#life.requireAllowed(added.map(({ node }) => node))
    await store.changeMembers(changes)
  }

  /** Resolves when the voter leads. Rejects with `NODE_CLUSTER` if it cannot, or does not in time. */
  async transfer(to: AgentId): Promise<void> {
    await (await this.#cluster).transfer(to)
  }

  /**
   * Returns a value as it is after everything that was agreed before the call. With `isLocal`, the
   * copy of this agent answers, which may be out of date.
   */
  async get(key: string, { isLocal = false } = {}): Promise<StoredValue | undefined> {
    const found = await (await this.#cluster).get(checkedKey(key), isLocal)
    return found && { value: ownCopy(found.value), revision: found.revision }
  }

  async list(prefix = ''): Promise<readonly string[]> {
    return await (await this.#cluster).list(checkedText('prefix', prefix))
  }

  /** The cursor behind all changes that this agent knows. */
  async cursor(): Promise<string> {
    return (this.#store ?? (await this.#cluster)).feed.now()
  }

  /** What `agent.cluster.changes` reads. */
  async follow(options: ChangesOptions = {}): Promise<AsyncGenerator<ClusterChange>> {
    const prefix = checkedText('prefix', options.prefix ?? '')
    const store = this.#store ?? (await this.#cluster)
    const after = checkedText('cursor', options.after ?? store.feed.now())
    return readChanges(() => this.#cluster, { prefix, after, signal: this.#until(options.signal) })
  }

  /**
   * Stores a value. With `if`, only if it still has that revision; 0 stands for a key that does not
   * exist. The result says whether it was stored. With `lock`, it rejects unless that is still held.
   */
  async put(key: string, value: Uint8Array, options: ClusterWriteOptions = {}) {
    const request = { op: 'put', value, ...checkedCondition('cluster.put', key, options) } as const
    const store = await this.#cluster
    // Raft has always taken values of other types too.
    const isLoose = store.copy !== undefined && store.level === 'raft' && value !== undefined
    if (isLoose && !isBytes(value)) requireExactValue(value)
    const isValid = isLoose || isBytes(value)
    const result = isValid ? await this.#write(store, request, options) : undefined
    if (result !== undefined && (result.isDone || request.if !== undefined)) return result
    throw refusal('value', 'pass a text as its key, and bytes')
  }

  async delete(key: string, options: ClusterWriteOptions = {}) {
    const request = { op: 'delete', ...checkedCondition('cluster.delete', key, options) } as const
    return await this.#write(await this.#cluster, request, options)
  }

  /**
   * Waits until this agent has the lock. Agents get it in turn, and callers of one agent in order.
   * This agent's vaults then have what earlier holders have written to them; see `catchUp`.
   */
  async lock(key: string, options: LockOptions = {}): Promise<ClusterLock> {
    checkOptions('cluster.lock', options, lockRules)
    const { ttlMs = lockTtlMs, catchUp, signal } = options
    signal?.throwIfAborted()
    const wish = { key: checkedText('key', key), ttlMs, catchUp: catchUp ?? 'required' }
    return await this.#locks.take({ ...wish, signal: this.#until(signal) })
  }

  /**
   * Asks all members for a decision. Resolves when a majority is for it, or cannot be any more.
   * Throws `NODE_CLUSTER` if the cluster cannot give the level.
   */
  async propose(topic: string, value: Uint8Array, options: DecideOptions = {}): Promise<Decision> {
    checkOptions('cluster.propose', options, proposeRules)
    const { timeoutMs = decideMs, level = 'agreed' } = options
    if (level === 'gossip')
      return { ...(await this.#gossip.propose(topic, value, timeoutMs)), level }
    if (level === 'dag')
      return { ...(await this.#parts.decideByClaim(topic, value, timeoutMs)), level }
    const store = await this.#cluster
    if (level === 'pbft' && store.level !== level) {
      const mend = 'use raft, or found a cluster with --tolerates byzantine'
      throw new NodeError('NODE_CLUSTER', `this cluster cannot decide by pbft; ${mend}`, {
        kind: 'usage',
      })
    }
    checkedText('topic', topic)
    const signal = this.#until(store.closed)
    const decided = await this.#agreed.propose(store, { topic, value, timeoutMs, signal })
    return { ...copyOfDecision(decided), level: store.level }
  }

  /**
   * The decisions of the cluster that were made lately, and all on which this agent can vote, by
   * their ids.
   */
  async decisions(): Promise<ReadonlyMap<string, StoredDecision>> {
    const agreed = this.isMember ? (await this.#cluster).decisions : []
    // Any peer can give a proposal by gossip the id of one in the cluster.
    const all = new Map([...agreed, ...this.#gossip.open, ...agreed])
    return new Map([...all].map(([id, decision]) => [id, copyOfDecision(decision)]))
  }

  /** Votes without a judge. Returns false if the vote does not count, because it is over or was cast. */
  async vote(id: string, isFor: boolean): Promise<boolean> {
    const isAgreed = this.#store?.decisions.has(id) === true
    if (!isAgreed && this.#gossip.open.has(id)) return await this.#gossip.vote(id, isFor)
    return (await this.#command({ op: 'vote', id, by: this.#parts.fabric.id, isFor })).isDone
  }

  /** Reads a list of grants after all that was agreed before the call; with `agent`, only its row. */
  async grants(name: string, agent?: string): Promise<AgreedGrants> {
    const { readGrants } = await import('./cluster-grants.ts')
    return await readGrants(await this.#cluster, name, agent)
  }

  /** Creates a list of grants, or changes one that this agent owns. Only PBFT has them. */
  async changeGrants(name: string, change: GrantChange): Promise<void> {
    const { changeGrants } = await import('./cluster-grants.ts')
    const { clock, fabric } = this.#parts
    await changeGrants({ store: await this.#cluster, clock, id: fabric.id }, name, change)
  }

  health(): readonly HealthLine[] {
    return this.#life.health()
  }

  async forgetPeer(peer: AgentId, { mayEnd } = { mayEnd: true }): Promise<RemainingParts> {
    if (!this.isMember) return { remaining: [], unchecked: [] }
    return await forgetMember(this.#life.departing(await this.#cluster), peer, mayEnd)
  }

  async end(): Promise<void> {
    if (this.isMember) await this.leave()
  }

  async close(): Promise<void> {
    this.#closing.abort(new NodeError('NODE_CLUSTER', 'the agent is closed', { reason: 'closed' }))
    this.#gossip[Symbol.dispose]()
    await this.#locks.settle()
    await this.#life.seat.close()
  }

  get #store(): ClusterStore | undefined {
    return this.#life.seat.opened
  }

  get #cluster(): Promise<ClusterStore> {
    return this.#life.store()
  }

  async #command(request: Parameters<ClusterStore['do']>[0]): Promise<StoreResult> {
    return await (await this.#cluster).do(request)
  }

  #write(store: ClusterStore, request: LockedWrite['request'], { lock }: ClusterWriteOptions) {
    if (lock === undefined) return store.do(request)
    const own = { clock: this.#parts.clock, closing: this.#closing.signal }
    return writeLocked(store, { request, lock }, own)
  }

  #changed(event: StoreEvent, of: number | undefined): void {
    this.#locks.changed(event)
    this.#agreed.changed(event)
    if (!isAboutQueue(event)) this.#news.tell(event)
    if (event.kind !== 'decision') return
    const { id } = event
    const vote = {
      op: 'vote',
      id,
      by: this.#parts.fabric.id,
      ...(of !== undefined && { of }),
    } as const
    this.#news.judge(event.decision, (isFor) => this.#command({ ...vote, isFor }))
  }

  #until(signal: AbortSignal | undefined): AbortSignal {
    return AbortSignal.any([this.#closing.signal, ...(signal === undefined ? [] : [signal])])
  }
}
