// Serves a queue of jobs as an A2A agent. Each task is one job: the id of the task is its
// idempotency key, and a job that is known to be stored is never submitted again.

import { TaskState } from '@a2a-js/sdk'
import { TaskNotCancelableError, UnsupportedOperationError } from '@a2a-js/sdk/errors'
import { describeError, MyelinError, sleep, withoutCauses } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { conversationOf, namesOf } from './conversation.ts'
import { jobInputOf, partOf, repeats } from './job-parts.ts'
import { jobRetryMs } from './limits.ts'
import { textPart } from './part-text.ts'
import { type OutputEvent, TaskOutput } from './task-output.ts'
import type { A2aWorker, TaskHandle } from './turn.ts'

/** After these, the job may still go on. */
const absences = ['JOB_CLOSED', 'NODE_DAEMON_ABSENT']

export interface JobWorkerOptions extends SharedOptions {
  /** Makes the input of each job an `A2aConversation`, with the earlier turns of its context. */
  readonly withHistory?: boolean | undefined
}

/** The options of `agent.jobs.submit` that all jobs of an A2A agent get. */
interface SharedOptions {
  readonly at?: string | undefined
  readonly priority?: number | undefined
  readonly attempts?: number | undefined
  readonly backoffMs?: number | undefined
  readonly timeLimitMs?: number | undefined
  readonly keepMs?: number | undefined
}

/** What `jobWorker` gives to each job. */
export interface ServedJobNames {
  readonly idempotencyKey: string
  readonly labels: Readonly<Record<string, string>>
}

/** What `jobWorker` uses of `agent.jobs`. */
export interface ServedJobs {
  submit(queue: string, input: unknown, options: SharedOptions & ServedJobNames): Promise<ServedJob>
  get(id: string, options: Pick<JobWorkerOptions, 'at'>): Promise<ServedJob>
}

export interface ServedJob {
  readonly id: string
  events(options: { after: string | undefined; signal: AbortSignal }): AsyncIterable<OutputEvent>
  result(options: { signal: AbortSignal }): Promise<unknown>
  cancel(): Promise<boolean>
}

const jobWorkerRules: OptionRules<JobWorkerOptions> = {
  at: is.text,
  priority: is.number,
  attempts: is.number,
  backoffMs: is.number,
  timeLimitMs: is.number,
  keepMs: is.number,
  withHistory: is.flag,
}

/**
 * Makes each message a job in a queue of `agent.jobs`. Its parts stream as the artifact `output`,
 * and its result is the artifact `result`. A task goes on after a restart of a server with a home.
 * Each job has the labels `a2a-client` and `a2a-conversation`.
 */
export function jobWorker(
  jobs: ServedJobs,
  queue: string,
  options: JobWorkerOptions = {},
): A2aWorker {
  checkOptions('jobWorker', options, jobWorkerRules)
  const { withHistory = false, ...shared } = options
  const running = new Map<string, TaskHandle>()
  const jobOf = async (handle: TaskHandle): Promise<ServedJob> => {
    const { id, book, task } = handle
    const known = book.database.marked(`job ${id}`)?.value
    if (known !== undefined) return await jobs.get(known, { at: options.at })
    const input = withHistory
      ? fixedConversation(handle)
      : jobInputOf(task?.history[0]?.parts ?? [])
    const { client, conversation } = namesOf(handle)
    const labels = { 'a2a-client': client, 'a2a-conversation': conversation }
    const job = await jobs.submit(queue, input, { ...shared, idempotencyKey: `a2a ${id}`, labels })
    if (!book.database.isOpen) return job
    book.database.mark(`job ${id}`, { task: id, value: job.id })
    if (withHistory) book.database.mark(`input ${id}`, { task: id, value: '' })
    return job
  }
  const run = async (task: TaskHandle): Promise<void> => {
    running.set(task.id, task)
    try {
      await follow(task, () => jobOf(task))
    } finally {
      if (running.get(task.id) === task) running.delete(task.id)
    }
  }
  return {
    check: (_message, task) => {
      if (task !== undefined)
        throw new UnsupportedOperationError('a job takes one message; begin another task')
    },
    receive: async (turn) => {
      turn.book.database.mark(`queue ${turn.id}`, { task: turn.id, value: queue })
      turn.begin()
      await run(turn)
    },
    resume: (task) => {
      if (task.book.database.marked(`queue ${task.id}`)?.value !== queue)
        return task.fail('the server was restarted with another agent at this address')
      // It rejects only if not even the failure can be stored. The next start tries again.
      run(task).catch(() => {})
    },
    cancel: async ({ id }) => {
      const task = running.get(id)
      if (task !== undefined && !(await (await jobOf(task)).cancel()))
        throw new TaskNotCancelableError(`the job of the task ${id} has ended`)
    },
  }
}

/** A job that is submitted again must have the same input, even if other turns have ended since. */
function fixedConversation(task: TaskHandle): unknown {
  const { id, book } = task
  const stored = book.database.marked(`input ${id}`)?.value
  const value = stored || JSON.stringify(conversationOf(task))
  if (!stored) book.database.mark(`input ${id}`, { task: id, value })
  return JSON.parse(value)
}

/** Resolves when the task or the server has ended. */
async function follow(task: TaskHandle, open: () => Promise<ServedJob>): Promise<void> {
  const { clock, closing: signal } = task.book
  using output = new TaskOutput(task, 'output')
  let job: ServedJob | undefined
  while (!signal.aborted)
    try {
      job = await open()
      say(task)
      for await (const event of job.events({ after: output.cursor, signal })) output.take(event)
      output.store(true)
      const result = await job.result({ signal })
      if (result !== undefined && result !== null && !repeats(partOf(result), output.parts))
        task.artifact({ artifactId: 'result', name: 'result', parts: [partOf(result)] })
      return task.complete()
    } catch (error) {
      if (signal.aborted) return
      const { code = '', kind = '' } = error instanceof MyelinError ? error : {}
      if (absences.includes(code) || (kind === 'recoverable' && code !== 'JOB_FULL')) {
        say(task, 'the queue cannot be reached at the moment; the task goes on when it can')
        await sleep(clock, jobRetryMs, signal).catch(() => {})
        continue
      }
      if (code === 'JOB_CANCELLED' || code === 'JOB_DEAD') output.store(true)
      // The job would go on without a reader.
      else await job?.cancel().catch(() => {})
      if (code === 'JOB_CANCELLED') return task.state(TaskState.TASK_STATE_CANCELED)
      return task.fail(withoutCauses(describeError(error)))
    }
}

/** Says that the task works, unless it says the same already. */
function say(task: TaskHandle, note?: string): void {
  const { state, message } = task.task?.status ?? {}
  if (state === TaskState.TASK_STATE_WORKING && message?.parts[0]?.content?.value === note) return
  task.state(TaskState.TASK_STATE_WORKING, note === undefined ? [] : [textPart(note)])
}
