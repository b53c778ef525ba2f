// myelin job submit: stores a job, and may wait for it.

import {
  defineCommand,
  numberOption,
  tellingStop,
  timeoutOf,
  usageError,
  valueForms,
} from '@myelin/command'
import { isEnd } from '../../backend.ts'
import { describeWait } from '../../describe-wait.ts'
import * as limits from '../../limits.ts'
import { tracePattern } from '../../options.ts'
import { exitDetails, followJob, waitOption, withoutAgent } from './following.ts'
import { inputOf, labelsOf } from './given-value.ts'
import { inTurn, placeOptions, type Reaching, runningAgent, withJobs } from './job-agent.ts'

const text = <Value extends string>(value: Value, describes: string) =>
  ({ kind: 'text', value, describes }) as const

export const jobSubmit = defineCommand({
  name: 'job submit',
  summary: 'Put a job into a queue, and print its id.',
  details: [
    'An INPUT that is JSON is passed as such, and any other as text. The standard input is passed exactly, as text or bytes, unless you add --as json.',
    'If the agent is not running, the job is stored, and runs when "myelin up" or "myelin work" does.',
    `With --wait or --watch, the command goes on as "myelin job watch" does. ${exitDetails}`,
  ],
  options: {
    wait: { kind: 'flag', describes: 'Wait for the end, and print the result instead of the id.' },
    watch: { kind: 'flag', describes: 'The same, with the parts as they come.' },
    as: { ...text('FORM', 'Pass the input as text, json or bytes.'), values: valueForms },
    priority: text('N', 'Higher ones run first (default: 0).'),
    attempts: text('N', 'How often its handler may fail (default: 5).'),
    'delay-ms': text('MS', 'Begin after this time, such as 10m.'),
    'backoff-ms': text('MS', 'Delay after the first failure, which then doubles (default: 1s).'),
    'time-limit-ms': text('MS', 'End an attempt after this time (default: never).'),
    'keep-ms': text('MS', 'Keep the job so long after its end (default: the setting jobs.keepMs).'),
    'idempotency-key': text('KEY', 'Submitting again with this key gives the same job.'),
    label: {
      kind: 'text',
      repeats: true,
      value: 'NAME=VALUE',
      describes: 'A label by which searches find the job.',
    },
    affinity: text('KEY', 'Jobs with this key go to the same worker.'),
    'ordering-key': text('KEY', 'Jobs with this key run one at a time, in order.'),
    cron: text(
      'TIMES',
      'Start a copy at these times, until the job is deleted. It needs --idempotency-key.',
    ),
    'time-zone': text('ZONE', 'Time zone of --cron, such as Europe/Berlin (default: UTC).'),
    ...waitOption,
    ...placeOptions,
  },
  operands: {
    queue: { describes: 'Name of the queue.' },
    input: { describes: 'Text or JSON, or "-" for the standard input.', optional: true },
  },
  examples: [
    'myelin job submit shout hello --watch',
    `myelin job submit resize '{"width":640}' --priority 5 --time-limit-ms 10m`,
    'myelin job submit compress - --wait < notes.md',
  ],
  run: async (context) => {
    const { operands, options, host, output, environment } = context
    const { at } = options
    const [isWaiting, timeoutMs] = [options.wait || options.watch, timeoutOf(options)]
    if (isWaiting && options.cron !== undefined)
      throw usageError('a schedule has no result to wait for; leave out --wait and --watch')
    const span = (name: 'delay-ms' | 'backoff-ms' | 'time-limit-ms' | 'keep-ms', min = 0) =>
      numberOption(name, options[name], { min, max: limits.spanMsMax })
    const order = {
      queue: operands.queue,
      at,
      affinity: options.affinity,
      orderingKey: options['ordering-key'],
      cron: options.cron,
      timeZone: options['time-zone'],
      priority: priorityOf(options.priority),
      attempts: numberOption('attempts', options.attempts, { min: 1, max: limits.attemptsMax }),
      delayMs: span('delay-ms'),
      backoffMs: span('backoff-ms'),
      timeLimitMs: span('time-limit-ms', 1),
      keepMs: span('keep-ms', limits.keepMsMin),
      idempotencyKey: options['idempotency-key'],
      labels: labelsOf(options.label),
      trace: tracePattern.exec(environment.TRACEPARENT ?? '')?.[0],
      timeoutMs,
      // Until `signal` is read, Ctrl-C ends the wait for the input.
      input: await inputOf(operands.input, options.as),
    }
    const reaching = { host, options, signal: context.signal }
    const { id, status, isAsleep } = await withJobs(reaching, async (calls) => {
      const { isOwn } = await calls.call('job-place', { at }, reaching.signal)
      const submitting = calls.call('job-submit', order, reaching.signal)
      const { id } = await tellingStop(submitting, 'the job may have been stored')
      // The job is stored, whatever happens now.
      const asked = { id, at, timeoutMs: 1000 }
      const status = await calls.call('job-status', asked).catch(() => undefined)
      return { id, status, isAsleep: isOwn && !calls.isDaemon }
    })
    const isAgentRunning = !isAsleep || (await tellNewAgent(reaching, id))
    const { state, workers } = status ?? {}
    const submitted = { id, queue: order.queue, state, workers, isAgentRunning }
    if (isWaiting) {
      if (output.isJson) output.record({ kind: 'submitted', ...submitted }, () => '')
      const hasParts = options.watch
      return await followJob({ ...reaching, output, environment, id, at, hasParts, timeoutMs })
    }
    output.result(submitted, () => [id])
    if (output.isJson || state === undefined) return 0
    if (status?.schedule !== undefined && !isEnd(state)) output.note(describeWait(status))
    if (isEnd(state)) {
      if (order.idempotencyKey !== undefined) output.note(`the job of this key is ${state}`)
    } else if (status?.isPaused)
      output.note(`stored; the queue is paused until: myelin job resume ${order.queue}`)
    else if (!isAgentRunning) output.note(`stored; it runs when the agent does: ${withoutAgent}`)
    else if (workers === 0) output.note(`stored; no worker serves "${order.queue}" at the moment`)
    return 0
  },
})

function priorityOf(written: string | undefined): number | undefined {
  if (written === undefined) return undefined
  const max = limits.priorityMax
  if (/^-?\d+$/.test(written) && Math.abs(Number(written)) <= max) return Number(written) || 0
  throw usageError(`--priority must be a whole number from -${max} to ${max}`)
}

/** An agent that has started meanwhile could not open the file, or has not seen it. Resolves with false if none has. */
async function tellNewAgent(reaching: Reaching, id: string): Promise<boolean> {
  await using calls = await runningAgent(reaching).catch(() => undefined)
  if (calls === undefined) return false
  await inTurn(reaching.signal, () => calls.call('job-status', { id })).catch(() => {})
  return true
}
