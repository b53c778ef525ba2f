// Another agent as a tool of the AI SDK: each call is a job in one of its queues.

import { sleep } from '@myelin/base'
import type { Contract } from '@myelin/base/contracts'
import { checkOptions, is } from '@myelin/base/options'
import { systemClock } from '@myelin/base/system'
import type { Job, SubmitOptions } from '@myelin/jobs'
import { type FlexibleSchema, jsonSchema, type Tool, tool } from 'ai'
import type { CallOptions } from './steps/tool-steps.ts'

export interface JobToolOptions
  extends Pick<SubmitOptions, 'at' | 'attempts' | 'labels' | 'priority' | 'timeLimitMs'> {
  /** Tells the model what the tool is for. */
  readonly description: string
}

type Handle = Pick<Job, 'cancel' | 'parts' | 'result'>

/** An own agent, or an attached one. */
interface Submitter {
  readonly jobs: { submit(queue: never, input: unknown, options: SubmitOptions): Promise<Handle> }
}

/** Each preliminary result has all output so far, so a longer one is followed by a longer pause. */
const pace = { pauseMsMin: 50, charactersPerMs: 20 } as const

const oneText = jsonSchema<{ input: string }>(
  {
    type: 'object',
    properties: { input: { type: 'string' } },
    required: ['input'],
    additionalProperties: false,
  },
  {
    validate: (value) =>
      typeof Object(value).input === 'string'
        ? { success: true, value: value as { input: string } }
        : { success: false, error: new TypeError('"input" must be a text') },
  },
)

/**
 * Makes a tool that submits a job, shows its parts as preliminary results, and gives its result. The model passes
 * one text, or the input of a contract. An abort cancels the job. Under `durable`, a later attempt finds the same job.
 *
 * A job that is dead or cancelled is an error of the tool.
 *
 * @example
 * const review = jobTool(agent, 'review', { description: 'Ask the reviewer.' })
 */
export function jobTool(agent: Submitter, queue: string | Contract, options: JobToolOptions): Tool {
  checkOptions('jobTool', options, {
    description: is.text,
    at: is.text,
    attempts: is.number,
    labels: is.object,
    priority: is.number,
    timeLimitMs: is.number,
  })
  const { description, ...terms } = options
  const schema = typeof queue === 'string' ? undefined : queue.input
  return tool({
    description,
    inputSchema: (schema ?? oneText) as FlexibleSchema<{ input: unknown }>,
    async *execute(given, { abortSignal: signal, stepKey }: CallOptions) {
      signal?.throwIfAborted()
      const job = await agent.jobs.submit(queue as never, schema ? given : given.input, {
        ...terms,
        ...(stepKey !== undefined && { idempotencyKey: stepKey }),
      })
      const cancel = (): void => {
        // After any other end of its run, the enclosing job may go on, and finds the remote one by its key.
        if (signal?.aborted && !/^JOB_(?!CANCELLED$)/.test(signal.reason?.code))
          job.cancel().catch(() => {})
      }
      signal?.addEventListener('abort', cancel)
      cancel()
      try {
        yield* outputOf(job, signal)
        yield await job.result({ signal })
      } finally {
        signal?.removeEventListener('abort', cancel)
      }
    },
  })
}

/** Yields all parts so far, as one text if they are texts, until the job has ended. */
async function* outputOf(job: Handle, signal: AbortSignal | undefined): AsyncGenerator<unknown> {
  const parts: unknown[] = []
  const ended = new AbortController()
  let news = Promise.withResolvers<void>()
  const read = async (): Promise<void> => {
    for await (const part of job.parts({ signal, onRewind: (count) => void parts.splice(count) })) {
      parts.push(part)
      news.resolve()
    }
  }
  // The result has the error.
  const end = (): void => {
    ended.abort()
    news.resolve()
  }
  read().then(end, end)
  for (await news.promise; !ended.signal.aborted; await news.promise) {
    news = Promise.withResolvers()
    const output = parts.every((part) => typeof part === 'string') ? parts.join('') : [...parts]
    yield output
    const length = typeof output === 'string' ? output.length : 100 * output.length
    const pauseMs = Math.max(pace.pauseMsMin, length / pace.charactersPerMs)
    await sleep(systemClock, pauseMs, ended.signal).catch(() => {})
  }
}
