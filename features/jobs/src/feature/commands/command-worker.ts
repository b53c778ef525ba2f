// The work of `myelin work` over one connection to its agent.

import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { systemClock } from '@myelin/base/system'
import { type Output, printableReason } from '@myelin/command'
import { failureText } from '../program-failure.ts'
import type { JobMethods } from '../protocol.ts'
import type { GivenJob } from '../worker-protocol.ts'
import { type CommandTerms, runCommand } from './command-run.ts'
import { inTurn, type JobCalls } from './job-agent.ts'

export interface CommandWorkerTerms extends CommandTerms {
  readonly asked: JobMethods['job-work']['params'] & { readonly leaseMs: number }
  readonly drainMs: number
  readonly retryAfterMs: number | undefined
  readonly output: Output
  /** Begins the drain. */
  readonly signal: AbortSignal
}

/** Calls with output and results in progress. Further ones wait here, so that the heartbeat does not queue behind them. */
const callsMax = 24
/** The signal that stops a service may reach a command so long before its worker, in ms. */
const signalLagMs = 1000
/** Before a drain is cut short, the agent has this time to sign the last results, in ms. */
const lastResultsMs = 250

export class CommandWorker {
  readonly #calls: JobCalls
  readonly #terms: CommandWorkerTerms
  readonly #runs = new Map<
    number,
    { readonly stop: AbortController; readonly over: Promise<void> }
  >()
  readonly #waiting: (() => void)[] = []
  #free = callsMax
  /** Runs whose commands the stop of the service has ended. They wait for the end of the drain. */
  #interrupted = 0
  #drain: ((drainMs: number) => void) | undefined

  constructor(calls: JobCalls, terms: CommandWorkerTerms) {
    this.#calls = calls
    this.#terms = terms
  }

  /** Resolves after the drain, and rejects if the agent has gone. Either way, no command runs any more. */
  async run(): Promise<void> {
    const { asked, signal } = this.#terms
    using opened = new DisposableStack()
    try {
      const channel = await inTurn(signal, async () => {
        // A file that a command has created while the agent started is opened by this.
        if ((await this.#calls.call('job-place', { at: asked.at })).isOwn)
          await this.#calls.call('job-queues', { at: asked.at })
        return await this.#calls.follow('job-work', asked)
      })
      for await (const news of channel)
        if (news.kind === 'ready') this.#begin(news.worker, opened)
        else if (news.kind === 'job') this.#take(news)
        else if (news.kind === 'abort') this.#runs.get(news.run)?.stop.abort(news.message)
    } finally {
      for (const { stop } of this.#runs.values()) stop.abort('the agent has stopped')
      await Promise.all(Array.from(this.#runs.values(), ({ over }) => over))
    }
  }

  #begin(worker: number, opened: DisposableStack): void {
    const { asked, drainMs, output, signal } = this.#terms
    // The channel fails too if one of these does.
    const beat = () => {
      if (opened.disposed) return
      void this.#calls.call('job-beat', { worker }).catch(() => {})
      systemClock.setTimer(asked.leaseMs / 10, beat)
    }
    beat()
    this.#drain = (ms) =>
      void this.#calls.call('job-drain', { worker, drainMs: ms }).catch(() => {})
    const drain = () => {
      this.#drain?.(drainMs)
      if (this.#runs.size > 0)
        output.note(`finishing the jobs that run (${this.#runs.size}); a second signal aborts them`)
    }
    signal.addEventListener('abort', drain)
    opened.defer(() => signal.removeEventListener('abort', drain))
    if (signal.aborted) drain()
    const { queue, concurrency } = asked
    this.#tell(
      { event: 'working', queue, concurrency },
      `working on "${queue}", ${concurrency} at a time`,
    )
  }

  #take(job: GivenJob): void {
    const { id, run, attempt } = job
    const stop = new AbortController()
    const work = async () => {
      this.#tell({ event: 'started', id, attempt }, `${id} started, attempt ${attempt}`)
      const send = (parts: readonly unknown[]) =>
        this.#limited(() => this.#calls.call('job-yield', { run, parts }, stop.signal))
      let isInterrupted = false
      const interrupted = () => (isInterrupted = true)
      const ending = await runCommand(this.#terms, { job, signal: stop.signal, send, interrupted })
      if (isInterrupted) await this.#handOverIfStopping(stop.signal)
      if ('error' in ending && ending.isTemporary) await this.#retryLater(run, stop)
      const told = 'error' in ending ? { error: failureText(ending.error, ending.stack) } : ending
      const finishing = this.#limited(() => this.#calls.call('job-finish', { run, ...told }))
      const refused = await finishing.then(
        () => undefined,
        (error: Error) => error.message,
      )
      const reason = stop.signal.reason ?? ('error' in ending ? ending.error : refused)
      const event = stop.signal.aborted ? 'aborted' : reason === undefined ? 'finished' : 'failed'
      this.#tell({ event, id, attempt, reason }, `${id} ${event}${reason ? `: ${reason}` : ''}`)
    }
    const over = work().finally(() => {
      this.#runs.delete(run)
      this.#shortenDrain()
    })
    this.#runs.set(run, { stop, over })
  }

  async #retryLater(run: number, stop: AbortController): Promise<void> {
    const { retryAfterMs: delayMs, output } = this.#terms
    if (delayMs === undefined) return
    await this.#limited(() => this.#calls.call('job-step', { run, action: 'retry', delayMs })).then(
      () => stop.abort('the job has gone to sleep'),
      (error: Error) => output.note(printableReason(`the job cannot sleep: ${error.message}`)),
    )
  }

  /** The job is not at fault then, so it is left to the close of the worker, which aborts it. */
  async #handOverIfStopping(aborted: AbortSignal): Promise<void> {
    const { signal } = this.#terms
    await delay(signalLagMs, undefined, { signal }).catch(() => {})
    if (!signal.aborted || aborted.aborted) return
    this.#interrupted += 1
    this.#shortenDrain()
    await once(aborted, 'abort')
    this.#interrupted -= 1
  }

  #shortenDrain(): void {
    if (this.#interrupted === 0 || this.#interrupted < this.#runs.size) return
    this.#drain?.(lastResultsMs)
    this.#drain = undefined
  }

  async #limited(call: () => Promise<unknown>): Promise<void> {
    if (this.#free > 0) this.#free -= 1
    else await new Promise<void>((resolve) => this.#waiting.push(resolve))
    try {
      await call()
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#free += 1
      else next()
    }
  }

  #tell(record: object, line: string): void {
    const { output } = this.#terms
    if (output.isJson) output.record(record, () => '')
    else output.note(printableReason(line))
  }
}
