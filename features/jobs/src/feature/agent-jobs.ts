// The running feature: `agent.jobs`, the workers of this agent and the queues that it keeps.

import { join } from 'node:path'
import type { Tracer } from '@myelin/base'
import type { CallerInput, CallerOutput, Contract } from '@myelin/base/contracts'
import type { HealthLine, RemainingParts } from '@myelin/feature'
import { blockOf } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import { isStored, restoreHold } from '@myelin/storage'
import type { AttemptParts } from '../attempt.ts'
import type { JobStatus, QueueStatus, RateLimit } from '../backend.ts'
import { jobError } from '../errors.ts'
import { Job } from '../job.ts'
import type { JobParts } from '../job-parts.ts'
import { Keeper } from '../keeper/keeper.ts'
import { LocalBackend } from '../keeper/local-backend.ts'
import {
  callRules,
  checkId,
  checkOptions,
  checkQueue,
  checkRateLimit,
  type DeleteOptions,
  deleteRules,
  type ListOptions,
  type PlaceOptions,
  type SubmitOptions,
  type WaitOptions,
  type WorkOptions,
} from '../options.ts'
import type { Overview } from '../overview.ts'
import type { Queue } from '../queue-contracts.ts'
import { Retrier } from '../retrier.ts'
import type { Greeting, LeaseTerms } from '../rpc/records.ts'
import type { ByteStream, RpcStream } from '../rpc/rpc-stream.ts'
import { credentialsOf } from './answer-rights.ts'
import { Backends } from './backends.ts'
import type { DeclinedWorkers } from './declined-workers.ts'
import { deleteAll } from './delete-all.ts'
import { WorkerSearch } from './discovery.ts'
import type { JobsHost } from './host.ts'
import { measureQueues } from './job-gauges.ts'
import { deployHealth, jobsHealth } from './jobs-health.ts'
import { KeeperServer } from './keeper-server.ts'
import { callType, jobsFile } from './names.ts'
import { allows } from './rights.ts'
import { Submitter } from './submitter.ts'
import { type StartedWorker, type WorkerHooks, Workers } from './workers.ts'

export async function openJobs(host: JobsHost, declined: DeclinedWorkers): Promise<Jobs> {
  await using undo = new AsyncDisposableStack()
  const tracing = undo.use(await host.core.openTracer())
  const jobs = new Jobs(host, tracing, declined)
  undo.move()
  return jobs
}

export class Jobs {
  readonly own: LocalBackend
  readonly workers: Workers
  readonly backends: Backends
  readonly #host: JobsHost
  readonly #tracing: { readonly tracer: Tracer } & AsyncDisposable
  readonly #retrier: Retrier
  readonly #submitter: Submitter
  readonly #server: KeeperServer
  readonly #search: WorkerSearch

  constructor(
    host: JobsHost,
    tracing: { readonly tracer: Tracer } & AsyncDisposable,
    declined: DeclinedWorkers,
  ) {
    const { fabric, home, settings } = host
    const path = home.path === undefined ? undefined : join(home.path, jobsFile)
    const search = new WorkerSearch(host, () => this.own.keeper, declined)
    this.#host = host
    this.#tracing = tracing
    this.#retrier = new Retrier(host.clock)
    this.#search = search
    this.own = new LocalBackend({
      self: fabric.id,
      isStored: () => path !== undefined && isStored(path),
      create: () =>
        new Keeper({
          self: fabric.id,
          path,
          bytesMax: settings.jobs.bytesMax,
          clock: host.clock,
          random: host.random,
          logger: host.logger,
          isRemoved: (submitter) => blockOf(host.guard, submitter) === 'removed',
          // The keeper has admitted the submitter of each job that it has.
          maySubmit: (agent, queue) => allows(host, { agent, right: 'submit', queue, atMs: 0 }),
          mayManage: (agent, queue) => allows(host, { agent, right: 'manage', queue, atMs: 0 }),
          credentialsOf: (sender) => credentialsOf(host, sender),
          isHeld: restoreHold(host.home.path, 'jobs'),
          waits: () => search.start(),
        }),
      opened: () => search.opened(),
    })
    this.backends = new Backends(host, this.own)
    this.#server = new KeeperServer({
      host,
      backend: this.own,
      declined: (one) => declined.add(one),
    })
    this.workers = new Workers({ host, tracer: tracing.tracer, retrier: this.#retrier })
    this.#submitter = new Submitter({
      self: fabric.id,
      clock: host.clock,
      retrier: this.#retrier,
      signer: { random: host.random, sign: this.workers.sign },
      tracer: tracing.tracer,
      keepMs: () => host.settings.jobs.keepMs,
      backendOf: (options) => this.backends.of(options.at, options),
      waiting: (queue) => this.workers.waits.begin(queue),
    })
    host.handle(callType, ({ from }) => this.workers.meet(from))
    // An agent that lives for one command leaves the file to others until it needs it.
    if (settings.jobs.servesPeers) this.own.openIfUsed()
    measureQueues(host.metrics, () => this.overviews())
  }

  /**
   * Adds a job to a queue, and resolves with its handle when the job is on the disk of its keeper.
   *
   * It rejects with `JOB_INPUT` for a malformed name, option or input, with `JOB_FULL`,
   * `JOB_FORBIDDEN` or `JOB_CONFLICT` if the keeper refuses the job, and with `JOB_UNREACHABLE` if
   * the keeper does not answer within `timeoutMs`, by default 30 s.
   *
   * @example
   * const job = await agent.jobs.submit('summarise', text, { attempts: 3 })
   */
  submit<Result = unknown, Part = unknown>(
    queue: string,
    input?: unknown,
    options?: SubmitOptions,
  ): Promise<Job<Result, Part>>
  /**
   * Does the same for the queue of a contract, which types and checks the input and the result.
   *
   * It also rejects with `JOB_INPUT` for an input that does not fit.
   *
   * @example
   * const { euros } = await (await agent.jobs.submit(refund, { order: 4711 })).result()
   */
  submit<Of extends Contract, Part = unknown>(
    contract: Of,
    input: CallerInput<Of>,
    options?: SubmitOptions,
  ): Promise<Job<CallerOutput<Of>, Part>>
  submit(given: Queue, input?: unknown, options?: SubmitOptions): Promise<Job> {
    return this.#submitter.submit(given, input, options)
  }

  /**
   * Returns the handle of a job that was submitted earlier, also by another process.
   *
   * It rejects with `JOB_UNKNOWN` if the job has expired or was deleted, and with `JOB_UNREACHABLE`
   * if the keeper does not answer within `timeoutMs`, by default 30 s.
   *
   * @example
   * const result = await (await agent.jobs.get(id)).result()
   */
  get<Result = unknown, Part = unknown>(
    id: string,
    options: PlaceOptions & WaitOptions = {},
  ): Promise<Job<Result, Part>> {
    return this.#submitter.get(id, options) as Promise<Job<Result, Part>>
  }

  /** The handle of a job in one of the `overviews`. Throws `JOB_UNKNOWN`. */
  async shown(id: string): Promise<Job> {
    checkId(id)
    const finding = [this.own, ...this.backends.brokers.open].map(
      async (backend) => new Job(this.#submitter.partsAt(backend, await backend.status(id))),
    )
    return await Promise.any(finding).catch(({ errors }) => Promise.reject(errors.at(-1)))
  }

  async isOwn(at: string | undefined): Promise<boolean> {
    return (await this.backends.of(at)) === this.own
  }

  /** What a handle needs, without asking the keeper. */
  async partsOf(id: string, options: PlaceOptions & WaitOptions): Promise<JobParts> {
    checkId(id)
    checkOptions('jobs.get', options, callRules)
    const backend = await this.backends.of(options.at, options)
    return this.#submitter.partsAt(backend, { id, queue: '' })
  }

  /**
   * Returns the statuses of jobs, the newest first. For the next page, pass the last id as
   * `before`. With `search`, `idempotencyKey` or `labels`, it finds jobs by their names.
   *
   * It rejects with `JOB_UNKNOWN` if that job has gone, and with `JOB_UNREACHABLE` if the keeper
   * does not answer within `timeoutMs`, by default 30 s.
   *
   * @example
   * const dead = await agent.jobs.list({ queue: 'summarise', state: 'dead' })
   */
  list(options: ListOptions = {}): Promise<readonly JobStatus[]> {
    return this.#submitter.list(options)
  }

  /**
   * Returns each queue with the number of its jobs in each state, and with its workers.
   *
   * It rejects with `JOB_UNREACHABLE` if the keeper does not answer within `timeoutMs`, by default
   * 30 s.
   *
   * @example
   * for (const { queue, waiting } of await agent.jobs.queues()) console.log(queue, waiting)
   */
  async queues(options: PlaceOptions & WaitOptions = {}): Promise<readonly QueueStatus[]> {
    checkOptions('jobs.queues', options, callRules)
    const backend = await this.backends.of(options.at, options)
    return await this.#retrier.call(backend, () => backend.operations.queues(), options)
  }

  /**
   * Deletes jobs by queue, state and age, and resolves with their number. Without `state`, it
   * deletes only jobs that have ended. It never deletes a running job.
   *
   * It rejects with `JOB_INPUT` if none of the three is given, and with `JOB_UNREACHABLE` if the
   * keeper does not answer within `timeoutMs`, by default 30 s. Some jobs may have been deleted by
   * then.
   *
   * @example
   * await agent.jobs.delete({ state: 'done', olderThanMs: 86_400_000 })
   */
  async delete(options: DeleteOptions): Promise<number> {
    checkOptions('jobs.delete', options, deleteRules)
    if ((options?.queue ?? options?.state ?? options?.olderThanMs) === undefined)
      throw jobError(
        'JOB_INPUT',
        'say which jobs to delete, with "queue", "state" or "olderThanMs"',
      )
    return await deleteAll(await this.backends.of(options.at, options), this.#retrier, options)
  }

  /**
   * Pauses a queue for all its workers, also across restarts. It still accepts jobs, and running
   * ones finish.
   *
   * It rejects with `JOB_FORBIDDEN` without the right to manage the queue, and with
   * `JOB_UNREACHABLE` if the keeper does not answer within `timeoutMs`, by default 30 s.
   *
   * @example
   * await agent.jobs.pause('summarise')
   */
  async pause(queue: string, options: PlaceOptions & WaitOptions = {}): Promise<void> {
    await this.#setPaused('pause', queue, options)
  }

  /**
   * Lets a paused queue start jobs again. It does nothing to a queue that is not paused.
   *
   * It rejects as `pause` does.
   *
   * @example
   * await agent.jobs.resume('summarise')
   */
  async resume(queue: string, options: PlaceOptions & WaitOptions = {}): Promise<void> {
    await this.#setPaused('resume', queue, options)
  }

  /**
   * Limits how many runs of a queue start in any period, for all its workers and across restarts.
   * Retries and wake-ups count too. `null` removes the limit.
   *
   * It rejects as `pause` does.
   *
   * @example
   * await agent.jobs.setRateLimit('summarise', { starts: 60, periodMs: 60_000 })
   */
  async setRateLimit(
    queue: string,
    limit: RateLimit | null,
    options: PlaceOptions & WaitOptions = {},
  ): Promise<void> {
    checkQueue(queue)
    checkOptions('jobs.setRateLimit', options, callRules)
    if (limit !== null) checkRateLimit(limit)
    const copy = limit === null ? undefined : { starts: limit.starts, periodMs: limit.periodMs }
    const backend = await this.backends.of(options.at, options)
    await this.#retrier.call(
      backend,
      () => backend.operations.setRateLimit({ queue, limit: copy }),
      options,
    )
  }

  /** The arguments have been checked. */
  async startWorker(
    queue: string,
    handler: AttemptParts['handler'],
    options: WorkOptions,
    hooks: WorkerHooks = {},
  ): Promise<StartedWorker> {
    const terms = { ...hooks, queue, handler, options }
    if (hooks.trial) return this.workers.start({ ...terms, backend: hooks.trial, searches: false })
    const at = options.at ?? this.#host.settings.jobs.at
    const backend = await this.backends.of(at)
    // The setting names the agent itself where all agents share one configuration.
    if (at !== undefined && backend === this.own) this.own.open()
    return this.workers.start({ ...terms, backend, searches: at === undefined })
  }

  /** Serves a stream that a peer has opened, until it ends. */
  accept(stream: ByteStream & { readonly type: string }, from: AgentId): Promise<void> {
    return this.#server.accept(stream, from)
  }

  /** Serves a worker that has greeted before the feature was open. */
  adopt(rpc: RpcStream, from: AgentId, greeting: Greeting): LeaseTerms | undefined {
    return this.#server.adopt(rpc, from, greeting)
  }

  /** Those of brokers are as of the last call of `health`. */
  overviews(): readonly Overview[] {
    const { overviews } = this.backends.brokers
    try {
      const own = this.own.keeper?.overview(this.#host.clock.wallMs())
      return own === undefined ? overviews : [own, ...overviews]
    } catch {
      // The feature has ended, or its store has failed, which health shows.
      return overviews
    }
  }

  async health(): Promise<readonly HealthLine[]> {
    const brokers = await this.backends.brokers.health()
    const { bytesMax } = this.#host.settings.jobs
    const nameOf = (agent: AgentId) => this.#host.fabric.known(agent)?.name
    const own = jobsHealth(this.own.openIfUsed(), this.workers, {
      bytesMax,
      nameOf,
      overviews: this.overviews(),
    })
    return [...own, ...(await deployHealth(this.overviews())), ...brokers]
  }

  async forgetPeer(peer: AgentId): Promise<RemainingParts> {
    const count = (await this.own.openIfUsed()?.cancelAllOf(peer)) ?? 0
    const ended = count === 0 ? [] : [{ kind: 'jobs', note: `${count} of its jobs were cancelled` }]
    return { ended, remaining: [], unchecked: [] }
  }

  end(): void {
    const queues = this.own.openIfUsed()?.queues() ?? []
    const count = queues.reduce((sum, one) => sum + one.waiting + one.delayed + one.running, 0)
    const mend = 'wait for them, or cancel them with: myelin job cancel --all'
    if (count > 0) throw jobError('JOB_CONFLICT', `jobs that have not ended: ${count}; ${mend}`)
  }

  async close(): Promise<void> {
    await this.workers.close()
    this.#search[Symbol.dispose]()
    this.#server.close()
    await this.backends.close()
    await this.#tracing[Symbol.asyncDispose]()
  }

  async #setPaused(
    step: 'pause' | 'resume',
    queue: string,
    options: PlaceOptions & WaitOptions,
  ): Promise<void> {
    checkQueue(queue)
    checkOptions(`jobs.${step}`, options, callRules)
    const backend = await this.backends.of(options.at, options)
    await this.#retrier.call(
      backend,
      () => backend.operations.setPaused({ queue, isPaused: step === 'pause' }),
      options,
    )
  }
}
