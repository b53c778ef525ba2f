// `agent.jobs` of a page or an app, which submits jobs to other agents, and neither keeps nor runs any.

import { describeError, type Random } from '@myelin/base'
import type { CallerInput, CallerOutput, Contract } from '@myelin/base/contracts'
import type { Verdict } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { JobStatus, QueueBackend } from '../backend.ts'
import { closed, jobError } from '../errors.ts'
import type { Job } from '../job.ts'
import { keepMsDefault } from '../limits.ts'
import type { ListOptions, PlaceOptions, SubmitOptions, WaitOptions } from '../options.ts'
import type { ResultSigner } from '../result-proof.ts'
import { signingInTurns } from '../result-signing.ts'
import { Retrier } from '../retrier.ts'
import { resourceOf, submitType } from './names.ts'
import { PeerBackend, requireKeeps } from './peer-backend.ts'
import type { PeerHost } from './peer-host.ts'
import { Submitter } from './submitter.ts'

/** In a page, `at` is by default the only agent that the page has joined or visits. */
export interface PageJobs {
  /**
   * Adds a job to a queue of another agent, and resolves with its handle when the job is on that agent's disk.
   * After `JOB_UNREACHABLE`, repeat it only with an `idempotencyKey`.
   */
  submit<Result = unknown, Part = unknown>(
    queue: string,
    input?: unknown,
    options?: SubmitOptions,
  ): Promise<Job<Result, Part>>
  /** Adds a job to the queue of a contract, which types and checks the input and the result. */
  submit<Of extends Contract, Part = unknown>(
    contract: Of,
    input: CallerInput<Of>,
    options?: SubmitOptions,
  ): Promise<Job<CallerOutput<Of>, Part>>
  /** Returns the handle of a job that this agent has submitted earlier, also before a reload. */
  get<Result = unknown, Part = unknown>(
    id: string,
    options?: PlaceOptions & WaitOptions,
  ): Promise<Job<Result, Part>>
  /** Returns the statuses of the jobs that this agent may see, the newest first. */
  list(options?: ListOptions): Promise<readonly JobStatus[]>
}

export interface PageJobsHost extends PeerHost {
  readonly random: Random
  readonly keys: ResultSigner
  /** The agent that `to` names, or else all that the page has joined or visits. */
  peersNamed(to: string | undefined): Promise<readonly AgentId[]>
  /** Whether the rules of this agent let a peer receive a type about a resource. */
  hears(peer: AgentId, type: string, resource: string): Promise<Verdict | undefined>
}

export function openPageJobs(host: PageJobsHost): { jobs: PageJobs; close(): Promise<void> } {
  const { fabric, clock, random, keys } = host
  const backends = new Map<AgentId, PeerBackend>()
  let isClosed = false
  const owner = {
    open: new Set<QueueBackend>(),
    isClosed: (): boolean => isClosed,
    serve: (): never => {
      throw jobError('JOB_INPUT', 'a page cannot work on jobs')
    },
  }
  const submitter = new Submitter({
    self: fabric.id,
    clock,
    retrier: new Retrier(clock),
    signer: { random, sign: signingInTurns(keys, clock) },
    keepMs: () => keepMsDefault,
    backendOf: async ({ at }, queue) => {
      if (isClosed) throw closed('agent')
      const keeper = await keeperOf(host, at)
      if (queue !== undefined)
        requireKeeps(keeper, queue, await host.hears(keeper, submitType, resourceOf(queue)))
      const backend = backends.get(keeper) ?? new PeerBackend(host, keeper, owner)
      backends.set(keeper, backend)
      return backend
    },
  })
  const jobs = {
    submit: submitter.submit.bind(submitter),
    get: submitter.get.bind(submitter),
    list: submitter.list.bind(submitter),
  } as PageJobs
  const close = async (): Promise<void> => {
    isClosed = true
    await Promise.all(Array.from(owner.open, (backend) => backend.close()))
  }
  return { jobs, close }
}

async function keeperOf(host: PageJobsHost, at: string | undefined): Promise<AgentId> {
  const [keeper, ...others] = await host.peersNamed(at).catch((cause: unknown) => {
    throw jobError('JOB_INPUT', `"at" names no agent: ${describeError(cause)}`, cause)
  })
  if (keeper === undefined)
    throw jobError('JOB_INPUT', 'a page keeps no queues; join or visit the agent that does')
  if (others.length > 0)
    throw jobError('JOB_INPUT', 'this page has joined several agents; name the keeper with "at"')
  return keeper
}
