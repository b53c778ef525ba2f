// The workers of one agent.

import type { Counter, Histogram, Tracer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { Admission } from '../admission.ts'
import type { AttemptParts } from '../attempt.ts'
import type { QueueBackend } from '../backend.ts'
import { ChildWaits } from '../child-waits.ts'
import { closed } from '../errors.ts'
import { drainMsDefault } from '../limits.ts'
import type { WorkOptions } from '../options.ts'
import { signingInTurns } from '../result-signing.ts'
import type { Retrier } from '../retrier.ts'
import { runOptionsOf } from '../run-options.ts'
import { QueueWorker } from '../worker.ts'
import { AnswerRights } from './answer-rights.ts'
import { KeeperSearch } from './discovery.ts'
import type { JobsHost } from './host.ts'
import { sharesStacks } from './rights.ts'

export interface WorkersParts {
  readonly host: JobsHost
  readonly tracer: Tracer
  readonly retrier: Retrier
}

export interface WorkerHooks extends Pick<AttemptParts, 'decode' | 'contract'> {
  /** Stands for the backend. */
  readonly trial?: Pick<QueueBackend, 'serve'> | undefined
  /** Stands for the process in which the handlers run, if that is not the agent's. */
  readonly program?: object
  /** Called when the worker has closed, whoever has closed it. */
  readonly ended?: () => void
}

export interface WorkerTerms extends WorkerHooks {
  readonly queue: string
  readonly handler: AttemptParts['handler']
  readonly options: WorkOptions
  readonly backend: Pick<QueueBackend, 'serve'>
  /** Whether it also takes the jobs of peers. */
  readonly searches: boolean
}

export interface StartedWorker {
  readonly announced: Promise<void>
  close: QueueWorker['close']
  /** Closes at once, and reports the running attempts as lost with their worker. */
  abandon(): Promise<void>
}

/** An agent registers a metric once, also if the feature is ended and opened again. */
const meters = new WeakMap<object, { readonly attempts: Counter; readonly seconds: Histogram }>()

export class Workers {
  readonly waits: ChildWaits
  readonly #parts: WorkersParts
  readonly #answers: AnswerRights
  readonly #admissions = new WeakMap<object, Admission>()
  readonly sign: (leaf: Uint8Array) => Promise<Uint8Array>
  readonly #started = new Map<
    QueueWorker,
    StartedWorker & { readonly search: KeeperSearch | undefined }
  >()
  readonly #draining: Disposable
  #isClosed = false

  constructor(parts: WorkersParts) {
    this.#parts = parts
    this.#answers = new AnswerRights(parts.host)
    this.waits = new ChildWaits(parts.host.clock)
    this.sign = signingInTurns(parts.host.home.keys, parts.host.clock)
    this.#draining = parts.host.fabric.drain.addWorker((drainMs) =>
      this.#closeAll(drainMs ?? drainMsDefault, drainMs !== undefined),
    )
  }

  get all(): readonly QueueWorker[] {
    return [...this.#started.keys()]
  }

  start(terms: WorkerTerms): StartedWorker {
    const { queue, handler, options, backend, searches, decode, ended, program = this } = terms
    if (this.#isClosed) throw closed('agent')
    const { host, tracer, retrier } = this.#parts
    const { attempts, seconds } = metersOf(host)
    const taken = new Set(this.all.filter((one) => one.queue === queue).map(({ number }) => number))
    let number = 0
    while (taken.has(number)) number += 1
    const admission = this.#admissions.get(program) ?? new Admission(host.clock)
    this.#admissions.set(program, admission)
    const worker = new QueueWorker({
      queue,
      handler,
      ...runOptionsOf(options),
      number,
      tracer,
      decode,
      contract: terms.contract,
      clock: host.clock,
      random: host.random,
      logger: host.logger,
      sign: this.sign,
      admission,
      mayAnswer: (lease, query) => this.#answers.accepts(queue, lease, query),
      waits: this.waits,
      sharesStacks: (lease) => sharesStacks(host, queue, lease),
      ended: (outcome, durationMs) => {
        attempts.add(1, queue, outcome)
        seconds.observe(durationMs / 1000, queue)
      },
    })
    worker.add(backend.serve(worker))
    const search = searches ? new KeeperSearch(host, worker) : undefined
    const holding = retrier.hold()
    const stop = async (closing: Promise<void>) => {
      search?.[Symbol.dispose]()
      await closing
      holding[Symbol.dispose]()
      if (this.#started.delete(worker)) ended?.()
    }
    const started: StartedWorker = {
      announced: worker.announced(),
      close: (drainMs, terms) => stop(worker.close(drainMs, terms)),
      abandon: () => stop(worker.abandon()),
    }
    this.#started.set(worker, { ...started, search })
    return started
  }

  /** A peer has said that it has jobs. */
  meet(keeper: AgentId): void {
    for (const { search } of this.#started.values()) search?.meet(keeper)
  }

  /** Jobs that are still running go back to their queues. */
  async close(): Promise<void> {
    this.#draining[Symbol.dispose]()
    await this.#closeAll(0, this.#parts.host.fabric.isCloseLimited)
  }

  async #closeAll(drainMs: number, isFixed: boolean): Promise<void> {
    this.#isClosed = true
    await Promise.all(
      Array.from(this.#started.values(), ({ close }) => close(drainMs, { isFixed })),
    )
  }
}

function metersOf({ metrics }: JobsHost): {
  readonly attempts: Counter
  readonly seconds: Histogram
} {
  const known = meters.get(metrics) ?? {
    attempts: metrics.counter({
      name: 'myelin_job_attempts',
      help: 'Attempts that the workers of this agent have ended.',
      labels: ['queue', 'outcome'],
    }),
    seconds: metrics.histogram({
      name: 'myelin_job_attempt_seconds',
      help: 'How long these attempts took.',
      unit: 'seconds',
      labels: ['queue'],
      buckets: [0.01, 0.1, 1, 10, 60, 600, 3600],
    }),
  }
  meters.set(metrics, known)
  return known
}
