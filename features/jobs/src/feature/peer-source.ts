// The jobs that one other agent has for one worker. Attempts go on while the stream is down, until
// their lease ends. What they have to report is kept beyond that.

import { backoffMs, describeError, type Timer, withDeadline } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Consumer, JobSource, Report, Transit } from '../backend.ts'
import { closed, hasCode, jobError, lostLease } from '../errors.ts'
import { type HoldCalls, Holds } from '../holds.ts'
import type { Labels } from '../job-names.ts'
import { callMsDefault, firstVersion, pipelinedBatchesMax } from '../limits.ts'
import { beat, type Call, keeperNotices, workerCalls } from '../rpc/calls.ts'
import { keepAlive } from '../rpc/keep-alive.ts'
import type { Hold, LeaseTerms } from '../rpc/records.ts'
import type { RpcStream } from '../rpc/rpc-stream.ts'
import type { JobsHost } from './host.ts'
import { resourceOf, workType } from './names.ts'
import { explained, openRpc } from './open-rpc.ts'
import { outageMsOf, transitOf, wideAreaBytesFrom } from './peer-transit.ts'

export interface PeerSourceParts {
  readonly host: JobsHost
  readonly keeper: AgentId
  readonly consumer: Consumer
  /** For a peer that the worker has found by itself, and that may have no jobs. */
  readonly search: { mayCall(): boolean; ended(): void } | undefined
}

/** The longest pauses between calls, in ms: with jobs in flight, to a keeper, to any peer, and after a refusal. */
const pausesMs = { holding: 250, keeper: 2000, peer: 30_000, refused: 60_000 }

export class PeerSource implements JobSource {
  trouble: string | undefined
  readonly #parts: PeerSourceParts
  readonly #holds: Holds
  readonly #calls: HoldCalls
  readonly #announcing = Promise.withResolvers<void>()
  #rpc: RpcStream | undefined
  #isServing = false
  #wasKeeper: boolean
  #pipelined = 0
  #wanted = 0
  /** Jobs that this stream has brought, and the limit that it was told last. */
  #received = 0
  #limit = 0
  #expiry: Timer | undefined
  #wake: (() => void) | undefined
  #isWoken = false
  #isDraining = false
  #isClosed = false

  /** Undefined for a peer that has not turned out to keep jobs. */
  get keeper(): AgentId | undefined {
    return this.#wasKeeper ? this.#parts.keeper : undefined
  }

  constructor(parts: PeerSourceParts) {
    this.#parts = parts
    this.#wasKeeper = parts.search === undefined
    this.#holds = new Holds(parts.consumer, this)
    this.#calls = {
      from: parts.keeper,
      stored: ({ id, fence }, index) => this.#call(workerCalls.stored, { id, fence, index }),
      entries: ({ id, fence }, index) => this.#call(workerCalls.entries, { id, fence, index }),
      services: (hold) => ({
        news: (after, signal) => this.#call(workerCalls.news, { ...hold, after }, signal),
        stepTerms: () => this.#call(workerCalls.stepTerms, hold),
        takeStart: (limit) => this.#call(workerCalls.takeStart, { ...hold, limit }),
      }),
      standingOf: (_, sender) => this.#call(workerCalls.standing, sender),
      mayTrace: () => parts.host.fabric.mayTrace(parts.keeper),
      wake: (hold) => this.#call(workerCalls.wake, hold),
      skipTree: (id) => this.#call(workerCalls.skipTree, id),
      report: ({ id, fence }, report) => this.#call(workerCalls.report, { id, fence, report }),
      pipeline: (hold, report) => this.#pipeline(hold, report),
    }
    void this.#run()
  }

  get announced(): Promise<void> {
    return this.#announcing.promise
  }

  get transit(): Transit | undefined {
    const { host, keeper } = this.#parts
    return this.#rpc?.isEnded === false ? transitOf(host, keeper, this.#rpc) : undefined
  }

  get arrivingBytes(): number {
    return this.#rpc?.arrivingBytes ?? 0
  }

  want(count: number): void {
    this.#wanted = count
    if (!this.#isServing || this.#limit === this.#received + count) return
    this.#limit = this.#received + count
    this.#rpc?.tell(workerCalls.limit, this.#limit)
  }

  drain(): void {
    this.#isDraining = true
    this.want(0)
    if (this.#isServing) this.#rpc?.tell(workerCalls.drain, undefined)
  }

  /** The keeper answers in order, so any call shows that it has read what was sent before. */
  drained(): Promise<unknown> {
    return this.#call(workerCalls.reportNext, undefined).catch(() => {})
  }

  /** Call this when the peer has connected or left, or has said that it has jobs. */
  wake(): void {
    this.#isWoken = true
    this.#wake?.()
  }

  close(): void {
    this.#isClosed = true
    this.#expiry?.cancel()
    this.#rpc?.close(closed('worker'))
    this.#holds.loseAll(() => closed('worker'))
    this.wake()
  }

  async #run(): Promise<void> {
    const { host, keeper, search } = this.#parts
    const isWanted = () =>
      search?.mayCall() !== false || this.#holds.size > 0 || host.fabric.isConnected(keeper)
    for (let round = 1; !this.#isClosed && isWanted(); round += 1) {
      this.#isWoken = false
      const startMs = host.clock.monotonicMs()
      const pauseMs = await this.#serve().then(
        // A peer without jobs says when it has some.
        () => Number.POSITIVE_INFINITY,
        (error: unknown) =>
          this.#failed(
            explained(error, keeper, { agent: this.#parts.host.fabric.id, right: 'work' }),
            round,
          ),
      )
      this.#announcing.resolve()
      if (host.clock.monotonicMs() - startMs > pausesMs.keeper) round = 0
      await this.#pause(pauseMs, round)
    }
    this.#announcing.resolve()
    search?.ended()
  }

  /** Rejects when the stream ends. */
  async #serve(): Promise<void> {
    const { host, keeper, consumer, search } = this.#parts
    const { queue, concurrency, number, version = firstVersion } = consumer
    if (!host.fabric.isConnected(keeper) && search !== undefined) await host.fabric.connect(keeper)
    if (!this.#mayGive())
      throw jobError(
        'JOB_FORBIDDEN',
        `no role of ${keeper} here receives "${workType}" about "${resourceOf(queue)}"; to grant it, run: myelin trust add ${keeper} --add-role dispatcher`,
      )
    const rpc = await openRpc(host, keeper, workType)
    try {
      if (this.#isClosed) return
      this.#listen(rpc)
      const greeting = {
        queue,
        concurrency,
        number,
        insists: search === undefined,
        holds: this.#holds.all,
        version,
      }
      const limit = {
        clock: host.clock,
        timeoutMs: callMsDefault,
        progress: () => host.fabric.transferredBytes(keeper),
        what: 'the answer of the keeper',
      }
      const terms = await withDeadline(rpc.call(workerCalls.serve, greeting), limit)
      this.trouble = undefined
      this.#announcing.resolve()
      if (terms === undefined) return this.#holds.loseAll(lostLease)
      await this.#work(rpc, terms)
    } finally {
      rpc.close(jobError('JOB_UNREACHABLE', 'the line has ended'))
    }
  }

  #listen(rpc: RpcStream): void {
    const { consumer } = this.#parts
    this.#rpc = rpc
    this.#received = 0
    this.#limit = 0
    let labels: Labels | undefined
    rpc.serve(keeperNotices.labels, (next) => {
      labels = next
    })
    rpc.serve(keeperNotices.give, (given) => {
      const assignment = labels ? { ...given, labels } : given
      labels = undefined
      this.#received += 1
      // A job is kept in memory until the keeper answers its report, also after it was revoked.
      const isFlood =
        Math.max(this.#holds.size, rpc.openCalls - this.#pipelined) >= 8 * consumer.concurrency + 64
      if (!isFlood && this.#mayGive()) this.#holds.take(assignment, this.#calls)
      else
        rpc.close(jobError('JOB_FORBIDDEN', 'the keeper may not give this job'), {
          isAbrupt: true,
        })
    })
    rpc.serve(keeperNotices.revoke, ({ fault, ...hold }) =>
      this.#holds.revoke(hold, jobError(fault.code, fault.message)),
    )
    rpc.serve(keeperNotices.more, (hasMore) => consumer.hasMore(this, hasMore))
    rpc.serve(beat, () => {})
    rpc.start()
  }

  async #work(rpc: RpcStream, { leaseMs, isDurable }: LeaseTerms): Promise<never> {
    const { host, keeper, consumer } = this.#parts
    this.#expiry?.cancel()
    this.#holds.renew()
    this.#wasKeeper = true
    this.#isServing = true
    if (this.#isDraining) this.drain()
    else this.want(this.#wanted)
    keepAlive(rpc, host.clock, leaseMs, { receivedBytes: () => wideAreaBytesFrom(host, keeper) })
    const reason = await rpc.ended
    this.#isServing = false
    consumer.hasMore(this, false)
    const leftMs = rpc.heardMs + leaseMs - host.clock.monotonicMs()
    if (!this.#isClosed) this.#expiry = host.clock.setTimer(leftMs, () => this.#expire(isDurable))
    throw reason
  }

  #expire(isDurable: boolean): void {
    this.#expiry = undefined
    // A greeting that is in progress has named the attempt, and the keeper would wait for it for ever.
    const dropped = () => this.#rpc?.close(jobError('JOB_UNREACHABLE', 'the lease has ended'))
    this.#holds.expire({ clock: this.#parts.host.clock, isDurable, dropped })
  }

  #call<Params, Result>(
    call: Call<Params, Result>,
    params: Params,
    signal?: AbortSignal,
  ): Promise<Result> {
    if (this.#isServing && this.#rpc?.isEnded === false) return this.#rpc.call(call, params, signal)
    return Promise.reject(jobError('JOB_UNREACHABLE', 'the keeper is away'))
  }

  #pipeline({ id, fence }: Hold, report: Report): Promise<boolean> | undefined {
    const { host, keeper } = this.#parts
    const isFull = this.#pipelined >= pipelinedBatchesMax || this.#rpc?.isBusy
    if (!this.#isServing || isFull || outageMsOf(host, keeper) === 0) return undefined
    this.#pipelined += 1
    return this.#call(workerCalls.reportNext, { id, fence, report })
      .then(
        () => true,
        () => false,
      )
      .finally(() => {
        this.#pipelined -= 1
      })
  }

  /** A peer that the worker has not named learns of it only if it may be told what is not addressed to it. */
  #mayGive(): boolean {
    const { host, keeper, consumer, search } = this.#parts
    const about = resourceOf(consumer.queue)
    if (search !== undefined)
      return host.fabric.audience.includes(keeper, { type: workType, about }) === true
    return host.judge.gateOf(keeper)?.hears(workType, about) === 'allowed'
  }

  /** Returns the time until the next call, in ms. */
  #failed(error: unknown, round: number): number {
    const { host, keeper, consumer } = this.#parts
    const isRefused = hasCode(error, 'JOB_FORBIDDEN', 'JOB_PROTOCOL')
    const reason = describeError(error)
    // A submitter that ends with its jobs is no trouble.
    const isMissed = this.#parts.search === undefined || this.#holds.size > 0 || isRefused
    if (!isMissed) this.trouble = undefined
    else if (this.#wasKeeper && !this.#isClosed) {
      if (this.trouble === undefined)
        host.logger.log('warn', 'job-keeper-lost', { queue: consumer.queue, keeper, reason })
      this.trouble = reason
    }
    if (hasCode(error, 'JOB_FORBIDDEN')) this.#holds.loseAll(lostLease)
    if (isRefused && !this.#wasKeeper) return Number.POSITIVE_INFINITY
    const isLeased = this.#holds.size > 0 && this.#expiry !== undefined
    const usual = isLeased ? pausesMs.holding : this.#wasKeeper ? pausesMs.keeper : pausesMs.peer
    const bounds = isRefused
      ? { firstMs: pausesMs.keeper, maxMs: pausesMs.refused }
      : { firstMs: 50, maxMs: usual }
    return backoffMs(round, host.random, { ...bounds, jitter: 0.5 })
  }

  /** A peer that keeps waking this one cannot make it call faster than its first pauses allow. */
  async #pause(pauseMs: number, round: number): Promise<void> {
    const { clock } = this.#parts.host
    const wait = (delayMs: number, isOver: () => boolean) =>
      new Promise<void>((resolve) => {
        if (isOver()) return resolve()
        const timer = clock.setTimer(delayMs, resolve)
        this.#wake = () => {
          if (!isOver()) return
          timer.cancel()
          resolve()
        }
      })
    await wait(Math.min(pauseMs, 10 * round, 250), () => this.#isClosed)
    await wait(pauseMs, () => this.#isWoken || this.#isClosed)
  }
}
