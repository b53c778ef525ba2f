// myelin job show: the state of one job.

import { base64urlEncode, describeError, utf8Decode } from '@myelin/base'
import {
  agentNaming,
  alignColumns,
  defineCommand,
  payloadLine,
  printableReason,
  showValue,
  storedLine,
} from '@myelin/command'
import { isEnd, type JobStatus } from '../../backend.ts'
import { describeWait } from '../../describe-wait.ts'
import { namesText } from '../../job-names.ts'
import type { HistoryEntry } from '../../steps/history.ts'
import type { AboutJob } from '../protocol.ts'
import { withoutAgent } from './following.ts'
import { historyLines, shownEntry } from './history-lines.ts'
import { codeOf, harmless, type JobCalls, jobOperand, placeOptions, withJobs } from './job-agent.ts'
import { attemptText, bytesOf, shown } from './job-output.ts'

/** Characters of a reason or a result that a terminal gets. */
const lengthMax = 2000

export const jobShow = defineCommand({
  name: 'job show',
  summary: 'Show the state of a job, its steps and waits, and its result or its last error.',
  details: ['"myelin job watch --wait" writes the result exactly.'],
  options: {
    all: { kind: 'flag', describes: 'List all steps and waits, and not only the last.' },
    ...placeOptions,
  },
  operands: { job: jobOperand },
  examples: ['myelin job show 019b5e3c8f00a1b2c3d4e5f60718293a --json'],
  run: async ({ operands, options, host, output, signal }) => {
    const asked = { id: operands.job, at: options.at }
    let refusal: unknown
    const refused = (error: unknown): undefined => {
      if (output.isJson || codeOf(error) !== 'JOB_FORBIDDEN') throw error
      refusal = error
    }
    const unread = (error: unknown): undefined => {
      signal.throwIfAborted()
      output.note(printableReason(`its steps cannot be read: ${describeError(error)}`))
    }
    const { job, history, signed, isAsleep, nameOf, waiting } = await withJobs(
      { host, options, signal },
      async (calls) => {
        const job = await calls.call('job-status', asked, signal)
        return {
          job,
          history: await historyOf(calls, asked).catch(unread),
          signed:
            job.state === 'done'
              ? await calls.call('job-result', asked, signal).catch(refused)
              : undefined,
          waiting:
            job.sleep?.children && !output.isJson ? await stuckJobs(calls, asked.at, signal) : [],
          isAsleep: !calls.isDaemon && (await calls.call('job-place', { at: asked.at })).isOwn,
          nameOf: await agentNaming(calls, output),
        }
      },
    )
    const result = signed && {
      ...shown(signed.value),
      worker: signed.worker,
      proof: base64urlEncode(signed.proof),
    }
    output.result({ ...job, result, history: history?.map(shownEntry) }, () => {
      const time = (ms: number | undefined) => (ms === undefined ? ms : new Date(ms).toISOString())
      const count = (times: number) => (times > 0 ? `${times}` : undefined)
      const hasOwnReason = job.isBlocked || (job.sleep ?? job.schedule) !== undefined
      const reason = hasOwnReason ? `${describeWait(job)}, and ` : ''
      const why = isAsleep
        ? `${reason}the agent is not running; ${withoutAgent}`
        : describeWait(job)
      const stuck = waiting.find((one) => one.parent === job.id)
      const facts = {
        job: job.id,
        queue: job.queue,
        key: job.idempotencyKey,
        labels: namesText({ labels: job.labels }),
        version: job.version?.toString(),
        state: isEnd(job.state) ? job.state : `${job.state}: ${why}`,
        attempt: attemptText(job, ' of '),
        failures: count(job.failures),
        losses: count(job.losses),
        handovers: count(job.handovers),
        priority: `${job.priority}`,
        parts: `${job.parts}`,
        steps: count(job.steps),
        schedule: job.schedule && `${job.schedule.cron} (${job.schedule.timeZone})`,
        parent: job.parent,
        child: stuck && `${stuck.id} waits: ${describeWait(stuck)}`,
        submitter: nameOf(job.submitter),
        worker: job.worker && nameOf(job.worker),
        submitted: time(job.createdMs),
        started: time(job.startedMs),
        due: time(job.dueMs),
        ended: time(job.endedMs),
        expires: time(job.expiresMs),
        trace: job.trace,
        error: job.error,
        result: signed && resultText(signed.value),
      }
      const rows = alignColumns(
        Object.entries(facts).flatMap(([name, fact]) =>
          fact ? [[name, storedLine(output, fact, lengthMax)]] : [],
        ),
      )
      const stack = job.stack === undefined ? [] : ['', ...job.stack.split('\n')]
      const steps = historyLines(history ?? [], { output, showsAll: options.all === true, nameOf })
      return [...rows, ...steps, ...stack.map((line) => storedLine(output, line, lengthMax))]
    })
    if (refusal !== undefined) throw harmless(refusal)
    return 0
  },
})

async function historyOf(calls: JobCalls, asked: AboutJob): Promise<readonly HistoryEntry[]> {
  const history: HistoryEntry[] = []
  for await (const { entries } of await calls.follow('job-history', asked)) history.push(...entries)
  return history
}

/** The newest jobs of each queue that starts none. */
async function stuckJobs(
  calls: JobCalls,
  at: string | undefined,
  signal: AbortSignal,
): Promise<readonly JobStatus[]> {
  const { queues } = await calls.call('job-queues', { at }, signal)
  const stuck: JobStatus[] = []
  for (const { queue, waiting, workers, isPaused } of queues)
    if (waiting > 0 && (isPaused || workers.length === 0))
      stuck.push(...(await calls.call('job-list', { at, queue, state: 'waiting' }, signal)).jobs)
  return stuck
}

function resultText(value: unknown): string {
  return utf8Decode(bytesOf(value))?.replace(/\n$/, '') ?? payloadLine(showValue(value))
}
