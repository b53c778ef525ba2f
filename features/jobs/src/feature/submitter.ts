// Submits jobs and finds them again, for an agent of Node.js and for a page. `Jobs` describes the calls.

import type { Clock, Tracer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { JobOrder, JobStatus, QueueBackend } from '../backend.ts'
import { Job } from '../job.ts'
import { termsOf } from '../job-order.ts'
import type { JobParts } from '../job-parts.ts'
import { keyedJobId, newJobId } from '../job-rules.ts'
import { listJobs, type ManagedBackend } from '../keeper/queue-operations.ts'
import {
  callRules,
  checkId,
  checkOptions,
  checkQueue,
  type ListOptions,
  listRules,
  type PlaceOptions,
  type SubmitOptions,
  submitRules,
  type WaitOptions,
} from '../options.ts'
import { declaredBy, type Queue, queueParts } from '../queue-contracts.ts'
import { taskDigest } from '../result-proof.ts'
import type { Retrier } from '../retrier.ts'
import { inSendSpan } from '../spans.ts'
import type { MessageSigner } from '../steps/signed-message.ts'

export interface SubmitterParts {
  readonly self: AgentId
  readonly clock: Clock
  readonly retrier: Retrier
  readonly signer: MessageSigner
  readonly tracer?: Tracer
  /** For jobs that do not say how long they are kept. */
  keepMs(): number
  /** `queue` is given if a job is about to be submitted to it. */
  backendOf(options: PlaceOptions & WaitOptions, queue?: string): Promise<ManagedBackend>
  /** Called when a wait for news of a job begins. The result is disposed when it ends. */
  waiting?(queue: string): Disposable | undefined
}

export class Submitter {
  readonly #parts: SubmitterParts

  constructor(parts: SubmitterParts) {
    this.#parts = parts
  }

  async submit(given: Queue, input?: unknown, options: SubmitOptions = {}): Promise<Job> {
    const { retrier, tracer, backendOf } = this.#parts
    const { queue, contract } = queueParts(given)
    let order = this.#orderOf(queue, input, options)
    // The id for a key depends on the jobs and the rights at the backend.
    const known = order.idempotencyKey === undefined ? order.id : undefined
    if (contract !== undefined)
      order = { ...order, input: await declaredBy(contract, ['input', order.input]) }
    const backend = await backendOf(options, queue)
    const doubt = known
      ? `; the job ${known} may have been stored, so repeat it only with an idempotencyKey`
      : '; the job may have been stored, so repeat it with the same idempotencyKey'
    const send = (trace: string | undefined): Promise<string> =>
      retrier.call(backend, () => backend.submit({ ...order, trace }), { ...options, doubt })
    const parent = options.trace
    const id = await (tracer
      ? inSendSpan(tracer, { queue, id: known, parent }, send)
      : send(parent))
    const task = taskDigest(queue, order.input)
    return new Job({ ...this.partsAt(backend, { id, queue }), task, contract })
  }

  async get(id: string, options: PlaceOptions & WaitOptions = {}): Promise<Job> {
    checkId(id)
    checkOptions('jobs.get', options, callRules)
    const backend = await this.#parts.backendOf(options)
    const { queue } = await this.#parts.retrier.call(backend, () => backend.status(id), options)
    return new Job(this.partsAt(backend, { id, queue }))
  }

  async list(options: ListOptions = {}): Promise<readonly JobStatus[]> {
    checkOptions('jobs.list', options, listRules)
    const backend = await this.#parts.backendOf(options)
    return await this.#parts.retrier.call(backend, () => listJobs(backend, options), options)
  }

  partsAt(backend: QueueBackend, { id, queue }: Pick<JobParts, 'id' | 'queue'>): JobParts {
    const { retrier, signer } = this.#parts
    const waiting = (): Disposable | undefined => this.#parts.waiting?.(queue)
    return { id, queue, task: undefined, backend, retrier, waiting, signer }
  }

  #orderOf(queue: string, input: unknown, options: SubmitOptions): JobOrder {
    checkQueue(queue)
    checkOptions('jobs.submit', options, submitRules)
    const { self, clock, signer, keepMs } = this.#parts
    const { idempotencyKey: key } = options
    return {
      ...termsOf(queue, input, options),
      id:
        key === undefined ? newJobId(clock.wallMs(), signer.random) : keyedJobId(self, queue, key),
      keepMs: options.keepMs ?? keepMs(),
    }
  }
}
