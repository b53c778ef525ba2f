// The handle of a job in an attached program. Waits only read, so they go on after a restart of the agent.

import type { Contract } from '@myelin/base/contracts'
import type { ProgramDoor } from '@myelin/feature'
import type { JobStatus } from '../../backend.ts'
import { deadJob, hasCode, jobError, rewoundJob, unknownJob } from '../../errors.ts'
import { joinedPages } from '../../exported-job.ts'
import {
  type AnswerOptions,
  answerRules,
  type EventOptions,
  eventRules,
  type HistoryOptions,
  historyRules,
  type PartOptions,
  partRules,
} from '../../handle-options.ts'
import type { JobEvent, JobHandle, SignedResult } from '../../job.ts'
import type { WaitReference } from '../../journal-reader.ts'
import {
  checkOptions,
  type RetryOptions,
  retryRules,
  type WaitOptions,
  waitRules,
} from '../../options.ts'
import { parsedBy } from '../../queue-contracts.ts'
import { pause, Retrier } from '../../retrier.ts'
import type { HistoryEntry } from '../../steps/history.ts'
import { decodeValue, encodeValue } from '../../values.ts'
import type { JobMethods } from '../protocol.ts'
import { asJobError, callJobs, currentJob, withAllFields } from './job-calls.ts'

/** After a `timeoutMs`, the agent has this long to say what the job waits for. */
const explanationMs = 1000

export class AttachedJob<Result, Part> implements JobHandle<Result, Part> {
  readonly id: string
  readonly queue: string
  readonly #door: ProgramDoor<JobMethods>
  readonly #at: string | undefined
  readonly #contract: Contract | undefined
  #isCancelledHere = false
  /** A later job with the same idempotency key has the same id, and is not this one. */
  #isDeleted = false

  constructor(
    door: ProgramDoor<JobMethods>,
    job: { id: string; queue: string; at: string | undefined; contract?: Contract | undefined },
  ) {
    this.#door = door
    this.id = job.id
    this.queue = job.queue
    this.#at = job.at
    this.#contract = job.contract
  }

  async result(options: WaitOptions = {}): Promise<Result> {
    return (await this.signedResult(options)).value
  }

  async signedResult(options: WaitOptions = {}): Promise<SignedResult<Result>> {
    checkOptions('job.result', options, waitRules)
    const { clock } = this.#door
    const { timeoutMs } = options
    const endMs = clock.monotonicMs() + (timeoutMs ?? 0)
    const ask = (signal: AbortSignal | undefined) => {
      const leftMs = timeoutMs && Math.max(0, Math.ceil(endMs - clock.monotonicMs()))
      const params = { parent: currentJob.getStore(), isExact: true }
      return this.#call('job-result', { signal, timeoutMs: leftMs, ...params })
    }
    const limit = timeoutMs === undefined ? {} : { timeoutMs: timeoutMs + explanationMs }
    const signed = await new Retrier(clock)
      .wait(ask, { ...options, ...limit })
      .catch(async (error: unknown) => Promise.reject(await this.#inFull(error, options.signal)))
    const stored = decodeValue('result', signed.value as Uint8Array)
    const value = this.#contract ? await parsedBy(this.#contract, ['output', stored]) : stored
    return { ...signed, value: value as Result }
  }

  async *parts(options: PartOptions = {}): AsyncGenerator<Part, void> {
    checkOptions('job.parts', options, partRules)
    for await (const event of this.events({ signal: options.signal }))
      if (event.kind === 'part') yield event.value
      else if (options.onRewind === undefined) throw rewoundJob(this.id, event.index)
      else options.onRewind(event.index)
  }

  async *events(options: EventOptions = {}): AsyncGenerator<JobEvent<Part>, void> {
    checkOptions('job.events', options, eventRules)
    const left = new AbortController()
    const signal = AbortSignal.any([left.signal, ...(options.signal ? [options.signal] : [])])
    using _ = { [Symbol.dispose]: () => left.abort() }
    for (let { after } = options, round = 1; ; round += 1) {
      try {
        const params = { ...this.#named(), after, parent: currentJob.getStore(), isExact: true }
        const methods = await this.#door.reach(signal)
        for await (const { events } of await methods.follow('job-events', params, signal))
          for (const event of events) {
            signal.throwIfAborted()
            after = event.cursor
            if (event.kind === 'rewind') yield event
            else yield { ...event, value: decodeValue('part', event.value as Uint8Array) as Part }
          }
        return
      } catch (thrown) {
        const error = asJobError(this.#door, thrown)
        if (hasCode(error, 'JOB_CANCELLED') && this.#isCancelledHere) return
        if (signal.aborted || !hasCode(error, 'JOB_UNREACHABLE'))
          throw await this.#inFull(error, signal)
        await pause(this.#door.clock, round, signal)
      }
    }
  }

  [Symbol.asyncIterator](): AsyncGenerator<Part, void> {
    return this.parts()
  }

  async status(options: WaitOptions = {}): Promise<JobStatus> {
    checkOptions('job.status', options, waitRules)
    return withAllFields(await this.#call('job-status', { ...options }))
  }

  async send(type: string, value?: unknown, options: WaitOptions = {}): Promise<void> {
    checkOptions('job.send', options, waitRules)
    await this.#call('job-send', {
      ...options,
      type,
      value: encodeValue('message', value),
      isExact: true,
    })
  }

  async history(options: HistoryOptions = {}): Promise<readonly HistoryEntry[]> {
    checkOptions('job.history', options, historyRules)
    const { signal = new AbortController().signal, ...asked } = options
    const params = { ...asked, ...this.#named(), isExact: true }
    try {
      const methods = await this.#door.reach(signal)
      const history: HistoryEntry[] = []
      for await (const { entries } of await methods.follow('job-history', params, signal))
        history.push(...entries.map(decodeEntry))
      return history
    } catch (error) {
      throw asJobError(this.#door, error)
    }
  }

  async export(options: WaitOptions = {}): Promise<string> {
    checkOptions('job.export', options, waitRules)
    const { signal = new AbortController().signal, ...asked } = options
    try {
      const methods = await this.#door.reach(signal)
      return await joinedPages(
        await methods.follow('job-export', { ...asked, ...this.#named() }, signal),
      )
    } catch (error) {
      throw asJobError(this.#door, error)
    }
  }

  async waits(options: WaitOptions = {}): Promise<readonly HistoryEntry[]> {
    checkOptions('job.waits', options, waitRules)
    const { waits } = await this.#call('job-waits', { ...options, isExact: true })
    return waits.map(decodeEntry)
  }

  async answer(
    wait: string | WaitReference,
    given?: unknown,
    options: AnswerOptions = {},
  ): Promise<void> {
    checkOptions('job.answer', options, answerRules)
    const named = typeof wait === 'string' ? { wait } : { wait: wait.name, digest: wait.digest }
    const value = encodeValue('message', given)
    await this.#call('job-answer', { ...options, ...named, value, isExact: true })
  }

  async cancel(options: WaitOptions = {}): Promise<boolean> {
    checkOptions('job.cancel', options, waitRules)
    this.#isCancelledHere = true
    const { state } = await this.#call('job-cancel', { ...options })
    return state !== 'done' && state !== 'dead'
  }

  async retry(options: RetryOptions = {}): Promise<void> {
    checkOptions('job.retry', options, retryRules)
    this.#isCancelledHere = false
    if ((await this.#call('job-retry', { ...options })).state === 'done')
      throw jobError('JOB_CONFLICT', `the job ${this.id} is done; submit a new one`)
  }

  async delete(options: WaitOptions = {}): Promise<void> {
    checkOptions('job.delete', options, waitRules)
    await this.#call('job-delete', { ...options })
    this.#isDeleted = true
  }

  /** The door shortens the message of an error, and the cause of a failed child comes last in it. */
  async #inFull(error: unknown, signal: AbortSignal | undefined): Promise<unknown> {
    if (!hasCode(error, 'JOB_DEAD')) return error
    const status = await this.status({ signal, timeoutMs: explanationMs }).catch(() => undefined)
    return status?.state === 'dead' ? deadJob(this.id, status.error) : error
  }

  #call<Method extends keyof JobMethods>(
    method: Method,
    params: Omit<JobMethods[Method]['params'], 'id' | 'at'> & WaitOptions,
  ) {
    return callJobs(this.#door, method, { ...params, ...this.#named() } as never)
  }

  #named(): { readonly id: string; readonly at: string | undefined } {
    if (this.#isDeleted) throw unknownJob(this.id)
    return { id: this.id, at: this.#at }
  }
}

function decodeEntry(entry: HistoryEntry): HistoryEntry {
  const { question, value } = entry
  return {
    ...entry,
    ...(question instanceof Uint8Array && { question: decodeValue('question', question) }),
    ...(value instanceof Uint8Array && { value: decodeValue('step result', value) }),
  }
}
