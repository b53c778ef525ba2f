// The handle of a job. It holds no state of the job, so any number of handles can exist, in any process.

import type { AgentId } from '@myelin/identity'
import type { JobEnd, JobStatus, Page, PageReader, Position } from './backend.ts'
import { describeWait } from './describe-wait.ts'
import {
  cancelledJob,
  deadJob,
  hasCode,
  JobError,
  jobError,
  rewoundJob,
  unknownJob,
} from './errors.ts'
import {
  type AnswerOptions,
  answerRules,
  cursorPattern,
  digestRule,
  type EventOptions,
  eventRules,
  type HistoryOptions,
  historyRules,
  type PartOptions,
  partRules,
} from './handle-options.ts'
import { deleteJob } from './job-deletion.ts'
import type { JobParts } from './job-parts.ts'
import { JournalReader, type WaitReference } from './journal-reader.ts'
import {
  check,
  checkOptions,
  type RetryOptions,
  retryRules,
  stepName,
  type WaitOptions,
  waitRules,
} from './options.ts'
import { parsedBy } from './queue-contracts.ts'
import { checkResult } from './result-proof.ts'
import type { HistoryEntry } from './steps/history.ts'
import { signMessage } from './steps/signed-message.ts'
import { decodeValue, encodeValue } from './values.ts'

/** `cursor` can be stored. `events({ after: cursor })` goes on right behind the event. */
export type JobEvent<Part = unknown> =
  | { readonly kind: 'part'; readonly index: number; readonly value: Part; readonly cursor: string }
  /** A later attempt has yielded something else: keep the first `index` parts, and drop the others. */
  | { readonly kind: 'rewind'; readonly index: number; readonly cursor: string }

/** A result whose signature has been checked. */
export interface SignedResult<Result = unknown> {
  readonly value: Result
  readonly worker: AgentId
  /** Anyone can check it with `verifyJobResult`. */
  readonly proof: Uint8Array
}

/** The handle of a job, in the process of its agent or in an attached program. `Job` describes each member. */
export interface JobHandle<Result = unknown, Part = unknown>
  extends Pick<Job<Result, Part>, keyof Job> {}

/** How long a wait that has timed out asks why, in ms. */
const explanationMs = 500

/** A submitted job. `for await` reads its parts. */
export class Job<Result = unknown, Part = unknown> implements AsyncIterable<Part> {
  readonly id: string
  readonly queue: string
  readonly #parts: JobParts
  /** A result never changes. */
  #done: JobEnd | undefined
  /** A later job with the same idempotency key has the same id, and is not this one. */
  #isDeleted = false
  #cancelling: Promise<boolean> | undefined

  constructor(parts: JobParts) {
    this.id = parts.id
    this.queue = parts.queue
    this.#parts = parts
  }

  /**
   * Waits until the job has ended, also while its keeper is away, and returns its result.
   *
   * It rejects with `JOB_DEAD` or `JOB_CANCELLED` if there is none, with `JOB_TIMEOUT` after
   * `timeoutMs`, and with `JOB_UNKNOWN` if the job has expired or was deleted.
   *
   * @example
   * const answer = await job.result({ timeoutMs: 60_000 })
   */
  async result(options: WaitOptions = {}): Promise<Result> {
    return (await this.signedResult(options)).value
  }

  /**
   * Waits for the result, and returns it with the worker that has signed it and the proof.
   *
   * It rejects as `result` does, and with `JOB_PROTOCOL` if the signature is wrong.
   *
   * @example
   * const { value, worker, proof } = await job.signedResult()
   */
  async signedResult(options: WaitOptions = {}): Promise<SignedResult<Result>> {
    checkOptions('job.result', options, waitRules)
    try {
      let end = this.#done
      while (end === undefined) end = (await this.#read(undefined, options)).end
      const { result, worker, proof } = this.#check(end)
      const { decode = decodeValue, contract } = this.#parts
      const stored = decode('result', result)
      const value = contract === undefined ? stored : await parsedBy(contract, ['output', stored])
      return { value: value as Result, worker, proof: proof.slice() }
    } catch (error) {
      throw hasCode(error, 'JOB_TIMEOUT') ? await this.#explain(error, options) : error
    }
  }

  /**
   * Yields each part of the output once, from the first, until the job ends.
   *
   * It throws what `result` would. Without `onRewind`, it throws `JOB_REWOUND` if a later attempt
   * replaces parts that it has yielded.
   *
   * @example
   * for await (const part of job.parts({ onRewind: (count) => text.splice(count) })) text.push(part)
   */
  async *parts(options: PartOptions = {}): AsyncGenerator<Part, void> {
    checkOptions('job.parts', options, partRules)
    const { signal, onRewind } = options
    for await (const { page, read } of this.#pages({ fence: 0, index: 0 }, signal)) {
      const { index } = page.from
      if (index < read && onRewind === undefined) throw rewoundJob(this.id, index)
      if (index < read) onRewind?.(index)
      for (const part of page.parts) {
        signal?.throwIfAborted()
        yield decodeValue('part', part) as Part
      }
    }
  }

  /**
   * Yields the parts and rewinds of the job with cursors, so that a reader can continue after its
   * own restart.
   *
   * It throws what `result` would, and `JOB_INPUT` for a malformed cursor.
   *
   * @example
   * for await (const event of job.events({ after: cursor })) cursor = event.cursor
   */
  async *events(options: EventOptions = {}): AsyncGenerator<JobEvent<Part>, void> {
    for await (const events of Job.storedEvents(this, options))
      for (const event of events) {
        options.signal?.throwIfAborted()
        if (event.kind === 'rewind') yield event
        else yield { ...event, value: decodeValue('part', event.value) as Part }
      }
  }

  /** The events of each page together, with their values as they are stored. */
  static async *storedEvents(
    job: Job,
    options: EventOptions,
  ): AsyncGenerator<readonly JobEvent<Uint8Array>[], void> {
    checkOptions('job.events', options, eventRules)
    const [, fence = 0, index = 0] = cursorPattern.exec(options.after ?? '') ?? []
    const start = { fence: Number(fence), index: Number(index) }
    for await (const { page, read } of job.#pages(start, options.signal)) {
      const cursorAt = (at: number) => `${page.from.fence}.${at}`
      let at = page.from.index
      const events: JobEvent<Uint8Array>[] = []
      if (at < read) events.push({ kind: 'rewind', index: at, cursor: cursorAt(at) })
      for (const value of page.parts) {
        events.push({ kind: 'part', index: at, value, cursor: cursorAt(at + 1) })
        at += 1
      }
      if (events.length > 0) yield events
    }
  }

  /** The input with which a job was submitted. @internal */
  static async storedInput(job: Job): Promise<unknown> {
    const { id, backend, retrier } = job.#parts
    const input = await retrier.call(backend, () => backend.input({ id, isWhole: true }), {})
    return input && decodeValue('input', input)
  }

  [Symbol.asyncIterator](): AsyncGenerator<Part, void> {
    return this.parts()
  }

  /**
   * Returns the state of the job, its attempts and its last error.
   *
   * It rejects with `JOB_UNKNOWN` if the job has expired or was deleted, and with `JOB_UNREACHABLE`
   * if the keeper does not answer within `timeoutMs`, by default 30 s.
   *
   * @example
   * const { state, error, stack } = await job.status()
   */
  async status(options: WaitOptions = {}): Promise<JobStatus> {
    return await this.#call('status', options)
  }

  /**
   * Signs a message for the job's `receive`, and resolves when it is stored. It is kept until the
   * handler asks for it.
   *
   * It rejects with `JOB_CONFLICT` if the job has ended, with `JOB_FULL` after 1,000 messages, and
   * otherwise as `status` does.
   *
   * @example
   * await job.send('approval', 'yes')
   */
  async send(type: string, value?: unknown, options: WaitOptions = {}): Promise<void> {
    check('the type of a message', stepName, type)
    checkOptions('job.send', options, waitRules)
    const { id, backend, retrier, signer } = this.#parts
    if (this.#isDeleted) throw unknownJob(id)
    const content = { type, value: encodeValue('message', value) }
    const task = this.#parts.task ?? (await retrier.call(backend, () => backend.task(id), options))
    const message = await signMessage({ id, task }, content, signer)
    await retrier.call(backend, () => backend.send(message), {
      ...options,
      doubt: '; the message may have been stored',
    })
  }

  /**
   * Returns the steps, waits and children of the job with their times and errors, and who has answered.
   *
   * It rejects as `status` does.
   *
   * @example
   * for (const { name, state, from } of await job.history()) console.log(name, state, from)
   */
  async history(options: HistoryOptions = {}): Promise<readonly HistoryEntry[]> {
    checkOptions('job.history', options, historyRules)
    return await this.#reader(options).history(options.withResults === true)
  }

  /**
   * Returns the job with its input and its steps as a text, which `replayJob` takes in a test.
   *
   * It rejects with `JOB_FORBIDDEN` if this agent may not read the input, and otherwise as `status` does.
   *
   * @example
   * await writeFile('refund.json', await job.export())
   */
  async export(options: WaitOptions = {}): Promise<string> {
    checkOptions('job.export', options, waitRules)
    return await this.#reader(options).export()
  }

  /**
   * Returns the waits of the job that still need a message, with their questions.
   *
   * It rejects as `status` does.
   *
   * @example
   * const [wait] = await job.waits()
   */
  async waits(options: WaitOptions = {}): Promise<readonly HistoryEntry[]> {
    checkOptions('job.waits', options, waitRules)
    return await this.#reader(options).waits()
  }

  /**
   * Signs an answer to one open wait and its question, and resolves when it is stored. Pass a wait
   * of `waits`, so that you answer what you have read. A name serves for one without a question.
   *
   * It rejects with `JOB_CONFLICT` if the wait is not open, has an answer or asks something else,
   * with `JOB_FORBIDDEN` if it names other senders, and otherwise as `send` does.
   *
   * @example
   * await job.answer(wait, 'yes')
   */
  async answer(
    wait: string | WaitReference,
    value?: unknown,
    options: AnswerOptions = {},
  ): Promise<void> {
    const { name, digest } =
      typeof wait === 'object' && wait !== null ? wait : { name: wait, digest: undefined }
    check('the name of a wait', stepName, name)
    if (digest !== undefined) check('"digest"', digestRule, digest)
    checkOptions('job.answer', options, answerRules)
    await this.#reader(options).answer({ name, digest }, encodeValue('message', value), options.by)
  }

  /**
   * Cancels the job and aborts its handler. Loops over this handle then end without an error. It
   * resolves with false if the job is already done or dead. A job that cleans up ends after that.
   *
   * It rejects as `status` does.
   *
   * @example
   * if (!(await job.cancel())) console.log('it had already ended')
   */
  cancel(options: WaitOptions = {}): Promise<boolean> {
    const cancelling = this.#call('cancel', options).then(
      ({ state }) => state !== 'done' && state !== 'dead',
    )
    this.#cancelling = cancelling
    return cancelling.then((isCancelled) => isCancelled)
  }

  /**
   * Gives a dead or cancelled job all its attempts again. The job keeps its checkpoint, and its
   * steps before `from`.
   *
   * It rejects with `JOB_CONFLICT` if the job is done, still cleans up or has no such step, and otherwise as `status` does.
   *
   * @example
   * await job.retry()
   */
  async retry(options: RetryOptions = {}): Promise<void> {
    checkOptions('job.retry', options, retryRules)
    this.#cancelling = undefined
    if ((await this.#reader(options).retry(options.from)).state !== 'done') return
    throw jobError('JOB_CONFLICT', `the job ${this.id} is done; submit a new one`)
  }

  /**
   * Deletes the job with its input, parts and result, and frees its idempotency key.
   *
   * It rejects with `JOB_CONFLICT` if the job is running, and otherwise as `status` does.
   *
   * @example
   * await job.delete()
   */
  async delete(options: WaitOptions = {}): Promise<void> {
    checkOptions('job.delete', options, waitRules)
    if (this.#isDeleted) throw unknownJob(this.id)
    await deleteJob(this.#parts, options)
    this.#isDeleted = true
  }

  #reader(options: WaitOptions): JournalReader {
    if (this.#isDeleted) throw unknownJob(this.id)
    return new JournalReader(this.#parts, options)
  }

  /** `read` is the number of parts that the reader had before the page. */
  async *#pages(
    start: Position,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<{ page: Page; read: number }, void> {
    using reader = this.#parts.backend.openReader?.()
    for (let from = start; ; ) {
      const page = await this.#read(from, { signal }, reader)
      if (page.from.index > from.index)
        throw jobError('JOB_PROTOCOL', `the keeper has left out parts of the job ${this.id}`)
      yield { page, read: from.index }
      from = { fence: page.from.fence, index: page.from.index + page.parts.length }
      if (page.end === undefined) continue
      if (page.end.state !== 'cancelled' || this.#cancelling === undefined) this.#check(page.end)
      return
    }
  }

  async #read(
    from: Position | undefined,
    options: WaitOptions,
    reader?: PageReader,
  ): Promise<Page> {
    const { id, backend, retrier } = this.#parts
    if (this.#isDeleted) throw unknownJob(id)
    using _ = this.#parts.waiting?.()
    return await retrier.wait((signal) => (reader ?? backend).read({ id, from }, signal), options)
  }

  async #call(method: 'status' | 'cancel', options: WaitOptions): Promise<JobStatus> {
    checkOptions(`job.${method}`, options, waitRules)
    const { id, backend, retrier } = this.#parts
    if (this.#isDeleted) throw unknownJob(id)
    return await retrier.call(backend, () => backend[method](id), options)
  }

  #check(end: JobEnd): { result: Uint8Array; worker: AgentId; proof: Uint8Array } {
    const { id, task } = this.#parts
    if (end.state === 'cancelled') throw cancelledJob(id)
    if (end.state === 'dead') throw deadJob(id, end.error)
    const { result = new Uint8Array(0), proof = result } = end
    const proven = checkResult(proof, { id, task, result })
    if (!proven.ok) {
      const message = `the result of the job ${id} is not what a worker has signed (${proven.fault}); its keeper is faulty`
      throw jobError('JOB_PROTOCOL', message)
    }
    this.#done = end
    return { result, proof, worker: proven.value.worker }
  }

  async #explain(late: JobError, { timeoutMs }: WaitOptions): Promise<JobError> {
    const why =
      late.cause instanceof JobError
        ? late.cause.message
        : await this.status({ timeoutMs: explanationMs }).then(
            describeWait,
            () => 'its keeper is silent',
          )
    return jobError('JOB_TIMEOUT', `the job ${this.id} has not ended in ${timeoutMs} ms: ${why}`)
  }
}
