// How the membership of an agent in a cluster begins, goes on after a restart, and ends.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describeError, hexEncode } from '@myelin/base'
import { type ClusterKind, keepKind, ReplicaSeat, readKind } from '@myelin/engines/replicas'
import { type FeatureHost, type HealthLine, NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { clusterFault } from '../call-errors.ts'
import { foundedAs } from '../cluster-identity.ts'
import { lineageBytes } from '../cluster-lineage.ts'
import { allMembers, removedText } from '../cluster-members.ts'
import type { Departure, Recovery } from '../cluster-options.ts'
import type { ClusterStore } from '../cluster-store.ts'
import { clusterFrameType } from '../message-types.ts'
import { deleteCluster, finishReplacing, replaceCluster, setAside } from './cluster-folders.ts'
import { checkRecovery, type Departing, depart, forceIt } from './departures.ts'
import { LeftClusters, leftClusterOf } from './left-clusters.ts'
import { clusterFolder, nextFolder } from './names.ts'
import { openStore } from './open-store.ts'
import type { ReplicatedStoreParts } from './replicated-store.ts'

export class ClusterLife {
  readonly seat: ReplicaSeat<ClusterStore>
  readonly #host: FeatureHost
  readonly #parts: ReplicatedStoreParts
  readonly #left: LeftClusters
  #starts = 0

  constructor(
    host: FeatureHost,
    own: Pick<ReplicatedStoreParts, 'changed' | 'isWatched' | 'http'>,
  ) {
    const { fabric: agent, home, clock, random, logger } = host
    const folder = home.path === undefined ? undefined : join(home.path, clusterFolder)
    this.#host = host
    const peers = () => possibleMembers(host)
    this.#parts = { agent, keys: home.keys, folder, clock, random, logger, peers, ...own }
    this.#left = new LeftClusters(home.path)
    this.seat = new ReplicaSeat({
      name: 'cluster',
      code: 'NODE_CLUSTER',
      folder,
      clock,
      logger,
      isKept: () => this.#isKept,
      load: async () => {
        if (home.path !== undefined) await finishReplacing(home.path)
        return await openStore(this.#parts, { tolerates: 'crashes', members: [] })
      },
    })
  }

  get isMember(): boolean {
    return this.seat.opened !== undefined || this.#starts > 0 || this.#isKept
  }

  /** Throws `NODE_CLUSTER` if the roles of one of these agents keep the cluster's messages from it. */
  requireAllowed(members: readonly string[]): void {
    const { fabric } = this.#host
    for (const member of members)
      try {
        if (member !== fabric.id) fabric.requireAllowed(member as AgentId, clusterFrameType)
      } catch (error) {
        throw clusterFault(`a member cannot take part in the cluster: ${describeError(error)}`)
      }
  }

  /** Rejects if the agent is in no cluster, or another process has it open. */
  async store(): Promise<ClusterStore> {
    return required(await this.seat.get())
  }

  departing(store: ClusterStore): Departing {
    return { store, id: this.#host.fabric.id, clock: this.#host.clock }
  }

  async start(asked: ClusterKind): Promise<void> {
    const wanted = asJoining(asked, this.#host.fabric.id)
    this.#starts += 1
    const starting = this.seat.step(async () => {
      if (this.seat.opened !== undefined || this.#isKept) throw await this.#inClusterAlready()
      if (wanted.at === undefined) this.requireAllowed([...wanted.members, ...(wanted.from ?? [])])
      const isNear = wanted.at === undefined && (await this.#left.check(wanted, this.#parts))
      // Members of the cluster that it has left may be added to this one later.
      const isAlone = `${wanted.members}` === this.#host.fabric.id
      const kind = isNear && isAlone ? { ...wanted, lineage: this.#newLineage() } : wanted
      this.seat.opened = await openStore(this.#parts, this.#founded(kind))
    })
    await starting.finally(() => {
      this.#starts -= 1
    })
  }

  leave(isForced: boolean): Promise<Departure> {
    const { path: home } = this.#host.home
    return this.seat.step(async () => {
      if (this.seat.opened === undefined && !this.#isKept) required(undefined)
      const isRemoved = await this.seat
        .load()
        .then((store) => depart(this.departing(required(store))))
        .then(
          () => true,
          (cause) => {
            if (isForced) return false
            const message = `cannot leave: ${describeError(cause)}; ${forceIt}`
            throw new NodeError('NODE_CLUSTER', message, { cause })
          },
        )
      const store = this.seat.opened
      const status = store?.copy === undefined ? undefined : await store.status()
      const kind = store?.copy?.kind ?? (await this.#keptKind().catch(() => undefined))
      // The others of a superseded cluster may not know yet that it has ended.
      const isCounted = !isRemoved || status?.supersededBy !== undefined
      if (isCounted && kind !== undefined && kind.at === undefined)
        await this.#left.add(leftClusterOf(kind, status?.committed))
      await this.seat.shut()
      if (home === undefined) return { isRemoved }
      if (isCounted) return { isRemoved, keptAt: await setAside(home, 'until-leave') }
      await deleteCluster(home)
      return { isRemoved }
    })
  }

  recover(isForced: boolean): Promise<Recovery> {
    const { fabric, home, logger } = this.#host
    return this.seat.step(async () => {
      const store = required(await this.seat.load())
      const { copy } = store
      if (copy === undefined)
        throw clusterFault('recover the store with its own tools; "myelin cluster move" follows it')
      copy.setHeir(true)
      await checkRecovery(this.departing(store), copy, isForced).catch((error) => {
        copy.setHeir(false)
        throw error
      })
      const status = await store.status()
      const others = allMembers(status).filter((one) => one !== fabric.id)
      const replaces = { lineage: copy.kind.lineage ?? '', members: others }
      const lineage = this.#newLineage()
      const kind = this.#founded({ tolerates: 'crashes', members: [fabric.id], lineage, replaces })
      await this.#left.add(leftClusterOf(copy.kind, status.committed))
      const { index: entries } = copy.last
      await this.seat.shut()
      const saved = await copy.recovered()
      const keptAt = home.path && (await replaceCluster(home.path, kind, saved))
      this.seat.opened = await openStore(this.#parts, kind, home.path ? undefined : saved)
      logger.log('warn', 'cluster-recovered', { entries, without: `${others}` })
      const hasToleratedLies = status.tolerates === 'lies'
      return { entries, others: others as AgentId[], hasToleratedLies, ...(keptAt && { keptAt }) }
    })
  }

  move(at: string): Promise<void> {
    const { folder } = this.#parts
    return this.seat.step(async () => {
      // The old address may name files that are gone.
      const before = await this.seat.load().catch(() => undefined)
      const kind = before?.outside?.kind ?? (await this.#keptKind())
      if (kind?.at === undefined)
        throw clusterFault('this agent is in no cluster that keeps its state in etcd or NATS')
      const { openMovedStore } = await import('./external-store.ts')
      await using undo = new AsyncDisposableStack()
      const revision = before?.outside?.revision() ?? 0
      const store = undo.use(await openMovedStore(this.#parts, { ...kind, at }, revision))
      if (folder !== undefined) await keepKind(folder, { ...kind, at })
      await this.seat.shut()
      this.seat.opened = store
      undo.move()
    })
  }

  health(): readonly HealthLine[] {
    const { opened, failure, isInUse } = this.seat
    if (opened !== undefined) return opened.health()
    if (failure === undefined || !this.#isKept) return []
    if (isInUse) return [{ check: 'store', state: 'warning', says: failure }]
    const mend = `repair what it names, and run "myelin cluster status"; ${forceIt}`
    return [{ check: 'store', state: 'fault', says: failure, mend }]
  }

  get #isKept(): boolean {
    const { path } = this.#host.home
    return (
      path !== undefined && [clusterFolder, nextFolder].some((one) => existsSync(join(path, one)))
    )
  }

  async #keptKind(): Promise<ClusterKind | undefined> {
    const { folder } = this.#parts
    return folder === undefined ? undefined : await readKind(folder)
  }

  async #inClusterAlready(): Promise<Error> {
    const store = await this.seat.load().catch(() => undefined)
    if (store?.copy !== undefined && (await store.status()).isRemoved === true)
      return clusterFault(`${removedText.says}; first run: ${removedText.mend}`)
    const other = store?.outside ? 'give its store another address with "myelin cluster move"' : ''
    const mend = `${other || 'change its members instead'}, or run "myelin cluster leave" first`
    return clusterFault(`this agent is in a cluster already; ${mend}`)
  }

  #founded(kind: ClusterKind): ClusterKind {
    return { ...kind, ...foundedAs(kind, this.#host.random) }
  }

  #newLineage(): string {
    return hexEncode(this.#host.random.fill(new Uint8Array(lineageBytes)))
  }
}

function possibleMembers({ fabric, home, judge }: FeatureHost): readonly AgentId[] {
  const known = new Set([...fabric.peers(), ...home.trust.list()].map(({ agent }) => agent))
  return [...known].filter(
    (one) => judge.gateOf(one)?.maySend(clusterFrameType) ?? judge.awaitsSession(one),
  )
}

/** An agent that names members of Raft, and not itself, waits until one of them adds it. */
function asJoining(kind: ClusterKind, id: AgentId): ClusterKind {
  const { tolerates, members, at } = kind
  const isFounder = members.length === 0 || members.includes(id)
  if (isFounder || tolerates === 'lies' || at !== undefined) return kind
  return { tolerates, members: [], from: members }
}

function required(store: ClusterStore | undefined): ClusterStore {
  if (store !== undefined) return store
  const mend = 'start one with "myelin cluster start", or decide by gossip'
  throw clusterFault(`this agent is in no cluster; ${mend}`)
}
