// What `agent.jobs.work` returns at once, while the feature may still be loading.

import { jobError } from '../errors.ts'
import type { JobHandler } from '../handler.ts'
import { drainMsDefault } from '../limits.ts'
import { checkOptions, checkQueue, span, type WorkOptions, workRules } from '../options.ts'
import type { Jobs } from './agent-jobs.ts'

/** Disposing of it is `close()`. */
export interface JobWorker extends AsyncDisposable {
  /** Rejects if the worker cannot start. It does not wait for a keeper. */
  readonly ready: Promise<void>
  /**
   * Stops taking jobs, and waits for the running ones. Those that still run after `drainMs`, by
   * default 10 s, are aborted and handed to other workers at no cost in attempts.
   *
   * It rejects with `JOB_INPUT` for a malformed option.
   *
   * @example
   * process.once('SIGTERM', () => worker.close({ drainMs: 30_000 }))
   */
  close(options?: { readonly drainMs?: number | undefined }): Promise<void>
}

export interface WorkTerms {
  readonly queue: string
  readonly handler: JobHandler
  readonly options: WorkOptions
}

/** Throws `JOB_INPUT`. */
export function startWorker(open: () => Promise<Jobs>, given: WorkTerms): JobWorker {
  checkWork(given)
  const starting = open().then((jobs) =>
    jobs.startWorker(given.queue, given.handler, given.options),
  )
  const ready = starting.then(() => {})
  return jobWorker(ready, async (drainMs) => {
    const started = await starting.catch(() => undefined)
    await started?.close(drainMs ?? drainMsDefault, { isFixed: drainMs !== undefined })
  })
}

/** Throws `JOB_INPUT`. */
export function checkWork({ queue, handler, options }: WorkTerms): void {
  checkQueue(queue)
  checkOptions('jobs.work', options, workRules)
  if (options.legacySteps && options.cleansUp)
    throw jobError('JOB_INPUT', 'a worker with legacySteps cannot have cleansUp')
  if (typeof handler !== 'function') throw jobError('JOB_INPUT', 'the handler must be a function')
}

export function jobWorker(
  ready: Promise<void>,
  drain: (drainMs: number | undefined) => Promise<void>,
): JobWorker {
  const close: JobWorker['close'] = async (terms = {}) => {
    checkOptions('worker.close', terms, { drainMs: span })
    await drain(terms.drainMs)
  }
  return { ready, close, [Symbol.asyncDispose]: () => close() }
}
