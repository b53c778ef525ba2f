// How workers and keepers find each other without being told.
//
// A worker asks each peer that it has a session with. Both sides call their trusted peers, because
// either may be the one that listens. In a mesh, a keeper also announces the queues in which jobs wait.

import { backoffBoundMs, emptyBytes, hexEncode, type Timer, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import type { Keeper } from '../keeper/keeper.ts'
import { calledPeersMax } from '../limits.ts'
import type { QueueWorker } from '../worker.ts'
import type { DeclinedWorkers } from './declined-workers.ts'
import type { JobsHost } from './host.ts'
import { callType, resourceOf, workerHint, workType } from './names.ts'
import { PeerSource } from './peer-source.ts'

/** How often a keeper looks for workers while jobs wait, in ms. */
const searchMs = { firstMs: 250, maxMs: 4000 }
/** How long a worker goes on calling a member of the mesh that has announced jobs, in ms. */
const announcedMs = 10_000

/** Gives a worker the jobs of all peers, until disposed. */
export class KeeperSearch implements Disposable {
  readonly #host: JobsHost
  readonly #worker: QueueWorker
  readonly #sources = new Map<AgentId, PeerSource>()
  readonly #announced = new Map<AgentId, number>()
  readonly #open = new DisposableStack()

  constructor(host: JobsHost, worker: QueueWorker) {
    this.#host = host
    this.#worker = worker
    const { fabric, core, clock } = host
    this.#open.use(
      fabric.watchPeers((event) => {
        if (event.kind === 'connected') this.meet(event.peer.agent)
        if (event.kind === 'disconnected') this.#sources.get(event.agent)?.wake()
      }),
    )
    this.#open.use(
      core.mesh?.subscribe(topicOf(worker.queue), ({ from }) => {
        this.#announced.set(from, clock.monotonicMs())
        this.meet(from)
      }),
    )
    for (const { agent } of fabric.peers()) this.meet(agent)
    for (const agent of callable(host)) this.meet(agent)
  }

  meet(keeper: AgentId): void {
    const host = this.#host
    this.#sources.get(keeper)?.wake()
    if (this.#sources.has(keeper) || keeper === host.fabric.id || this.#open.disposed) return
    const isAnnounced = () =>
      host.clock.monotonicMs() - (this.#announced.get(keeper) ?? -Infinity) < announcedMs
    const search = {
      mayCall: () => isAnnounced() || isCallable(host, keeper),
      ended: () =>
        host.clock.defer(() => {
          this.#sources.delete(keeper)
          this.#announced.delete(keeper)
          this.#worker.remove(source)
        }),
    }
    const source = new PeerSource({ host, keeper, consumer: this.#worker, search })
    this.#sources.set(keeper, source)
    this.#worker.add(source)
  }

  [Symbol.dispose](): void {
    this.#open.dispose()
  }
}

/** Looks for workers while jobs wait. */
export class WorkerSearch implements Disposable {
  readonly #host: JobsHost
  readonly #keeper: () => Keeper | undefined
  readonly #declined: DeclinedWorkers
  /** Queues that were reported for having no worker. */
  #unserved = new Set<string>()
  readonly #calling = new Set<AgentId>()
  #timer: Timer | undefined
  #round = 0
  #isClosed = false

  constructor(host: JobsHost, keeper: () => Keeper | undefined, declined: DeclinedWorkers) {
    this.#host = host
    this.#keeper = keeper
    this.#declined = declined
  }

  /** Call this when the agent has begun to keep jobs. */
  opened(): void {
    for (const worker of this.#declined.take()) this.#nudge(worker)
    this.start()
  }

  /** Call this when a job begins to wait. */
  start(): void {
    if (this.#timer !== undefined || this.#isClosed || !this.#host.settings.jobs.servesPeers) return
    this.#round = 0
    this.#timer = this.#host.clock.setTimer(10, () => this.#search())
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #search(): void {
    const { core, clock, logger } = this.#host
    const queues = this.#queues().filter(
      ({ waiting, running, workers }) =>
        waiting > 0 || running > workers.reduce((sum, one) => sum + one.running, 0),
    )
    const unserved = queues.filter(({ workers }) => workers.length === 0).map(({ queue }) => queue)
    for (const { queue } of queues)
      core.mesh?.publish(topicOf(queue), emptyBytes, callType).catch(() => {})
    if (queues.length > 0)
      this.#call(
        queues.map(({ queue }) => queue),
        unserved,
      )
    this.#round += 1
    const isLate = backoffBoundMs(this.#round, searchMs) === searchMs.maxMs
    for (const queue of isLate ? unserved : [])
      if (!this.#unserved.has(queue))
        logger.log('warn', 'jobs-without-worker', { queue, mend: workerHint })
    this.#unserved = new Set(isLate ? unserved : [])
    // A pause after the last search keeps a busy queue from being announced with each job.
    const goesOn = queues.length > 0 || this.#round === 1
    this.#timer = goesOn
      ? clock.setTimer(backoffBoundMs(this.#round, searchMs), () => this.#search())
      : undefined
  }

  #queues(): ReturnType<Keeper['queues']> {
    try {
      return this.#keeper()?.queues() ?? []
    } catch {
      // Its store has failed, which health shows.
      return []
    }
  }

  #call(queues: readonly string[], unserved: readonly string[]): void {
    const { fabric, judge } = this.#host
    const mayWork = (agent: AgentId, among: readonly string[]) =>
      among.some((queue) => judge.gateOf(agent)?.maySend(workType, resourceOf(queue)))
    for (const agent of callable(this.#host)) {
      if (fabric.isConnected(agent) || this.#calling.has(agent)) continue
      if (!mayWork(agent, queues) && !judge.awaitsSession(agent)) continue
      this.#calling.add(agent)
      void fabric
        .connect(agent)
        .catch(() => {})
        .then(() => this.#calling.delete(agent))
    }
    // A worker that was refused may have been given its role since.
    if (this.#round % 16 === 3)
      for (const { agent } of fabric.peers()) if (mayWork(agent, unserved)) this.#nudge(agent)
  }

  #nudge(worker: AgentId): void {
    this.#host.fabric.tell(worker, callType, emptyBytes, {}).catch(() => {})
  }
}

function topicOf(queue: string): string {
  return `myelin/jobs/${hexEncode(sha256(utf8Encode(queue))).slice(0, 32)}`
}

function callable(host: JobsHost): readonly AgentId[] {
  const agents = host.home.trust.list().map(({ agent }) => agent)
  return agents.filter((agent) => isCallable(host, agent)).slice(0, calledPeersMax)
}

/** Members of a mesh are called only when they have announced jobs. */
function isCallable({ home, fabric }: JobsHost, agent: AgentId): boolean {
  const { source, roles = [] } = home.trust.get(agent) ?? {}
  return roles.length > 0 && source !== 'mesh' && (fabric.known(agent)?.addresses.length ?? 0) > 0
}
