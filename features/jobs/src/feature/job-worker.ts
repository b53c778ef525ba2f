// What `agent.jobs.work` returns at once, while the feature may still be loading.

import { drainMsDefault } from '../limits.ts'
import { checkOptions, span } from '../options.ts'
import type { WorkTerms } from '../work-terms.ts'
import type { Jobs } from './agent-jobs.ts'

/** Disposing of it is `close()`. */
export interface JobWorker extends AsyncDisposable {
  /** Rejects if the worker cannot start. With a `version`, it resolves when lower ones get no new jobs, unless the keeper is away. */
  readonly ready: Promise<void>
  /**
   * Stops taking jobs, and waits for the running ones; a workflow begins no further step. Those that still run after `drainMs`, by
   * default 10 s, are aborted and handed to other workers at no cost in attempts.
   *
   * It rejects with `JOB_INPUT` for a malformed option.
   *
   * @example
   * process.once('SIGTERM', () => worker.close({ drainMs: 30_000 }))
   */
  close(options?: { readonly drainMs?: number | undefined }): Promise<void>
}

export function startWorker(open: () => Promise<Jobs>, given: WorkTerms): JobWorker {
  const starting = open().then((jobs) =>
    jobs.startWorker(given.queue, given.handler, given.options, { contract: given.contract }),
  )
  const ready = starting.then(({ announced }) => announced)
  return jobWorker(ready, async (drainMs) => {
    const started = await starting.catch(() => undefined)
    await started?.close(drainMs ?? drainMsDefault, { isFixed: drainMs !== undefined })
  })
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
