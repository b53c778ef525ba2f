// myelin job cancel and myelin job retry, for some jobs or for whole queues.

import { defineCommand, type RunContext, tellingStop, usageError } from '@myelin/command'
import type { JobStatus } from '../../backend.ts'
import { checkId } from '../../options.ts'
import { withoutAgent } from './following.ts'
import { type JobCalls, placeOptions, withJobs } from './job-agent.ts'

type Step = 'cancel' | 'retry'

const past = { cancel: 'cancelled', retry: 'retried' } as const
const operands = { job: { describes: 'Ids of jobs.', optional: true, repeats: true } } as const

function optionsFor(jobs: string) {
  return {
    queue: { kind: 'text', value: 'QUEUE', describes: `All ${jobs} in this queue.` },
    all: { kind: 'flag', describes: 'The same in every queue.' },
    ...placeOptions,
  } as const
}

export const jobCancel = defineCommand({
  name: 'job cancel',
  summary: 'Cancel jobs, and abort their handlers.',
  details: ['The exit code is 1 if a job that you name is done or dead, and so stays as it is.'],
  options: optionsFor('unfinished jobs'),
  operands,
  examples: [
    'myelin job cancel 019b5e3c8f00a1b2c3d4e5f60718293a',
    'myelin job cancel --queue shout',
  ],
  run: (context) => change('cancel', context),
})

export const jobRetry = defineCommand({
  name: 'job retry',
  summary: 'Give dead or cancelled jobs all their attempts again.',
  details: [
    'The exit code is 1 if a job that you name is in another state, and so stays as it is.',
    '--queue and --all leave out the children of handlers; a retry of their parent starts them again.',
  ],
  options: {
    from: {
      kind: 'text',
      value: 'NAME',
      describes: 'Run this step or wait again, and all that were stored after it.',
    },
    ...optionsFor('dead jobs'),
  },
  operands,
  examples: ['myelin job retry 019b5e3c8f00a1b2c3d4e5f60718293a', 'myelin job retry --queue shout'],
  run: (context) => change('retry', context, context.options.from),
})

async function change(
  step: Step,
  {
    operands: { job: ids },
    options,
    host,
    output,
    signal,
  }: RunContext<ReturnType<typeof optionsFor>, typeof operands>,
  from?: string,
): Promise<number> {
  const { queue, all, at } = options
  if ([ids.length > 0, queue !== undefined, all].filter(Boolean).length !== 1)
    throw usageError('name either jobs, or --queue QUEUE, or --all')
  if (from !== undefined && ids.length === 0) throw usageError('--from needs the ids of jobs')
  for (const id of ids) checkId(id)
  return await withJobs({ host, options, signal }, async (calls) => {
    const isAsleep = !calls.isDaemon && (await calls.call('job-place', { at }, signal)).isOwn
    const changing =
      ids.length > 0
        ? changeEach(calls, { step, ids: [...new Set(ids)], at, from, signal })
        : calls.call('job-change-all', { step, queue, at }, signal)
    const { changed, unchanged = [] }: Changes = await tellingStop(
      changing,
      `some jobs may have been ${past[step]}`,
    )
    output.result({ [past[step]]: changed, unchanged }, () => [
      `${past[step]} ${changed} ${changed === 1 ? 'job' : 'jobs'}`,
    ])
    for (const { id, state } of unchanged) output.note(`the job ${id} is ${state}, and stays so`)
    if (step === 'retry' && changed > 0 && isAsleep && !output.isJson)
      output.note(`they run when the agent does: ${withoutAgent}`)
    return unchanged.length === 0 ? 0 : 1
  })
}

interface Changes {
  readonly changed: number
  readonly unchanged?: readonly Pick<JobStatus, 'id' | 'state'>[]
}

async function changeEach(
  calls: JobCalls,
  {
    step,
    ids,
    at,
    from,
    signal,
  }: {
    step: Step
    ids: readonly string[]
    at: string | undefined
    from: string | undefined
    signal: AbortSignal
  },
): Promise<Changes> {
  const jobs = await statusesOf(calls, ids, { at, signal })
  const unchanged: Pick<JobStatus, 'id' | 'state'>[] = []
  for (const { id, state: before } of jobs) {
    const isDue = step === 'cancel' || before === 'dead' || before === 'cancelled'
    const state = isDue
      ? (await calls.call(`job-${step}`, { id, at, ...(from !== undefined && { from }) }, signal))
          .state
      : before
    if (!isDue || (step === 'cancel' && (state === 'done' || state === 'dead')))
      unchanged.push({ id, state })
  }
  return { changed: jobs.length - unchanged.length, unchanged }
}

/** Call it first, so that an unknown job is found before any is changed. */
export async function statusesOf(
  calls: JobCalls,
  ids: Iterable<string>,
  { at, signal }: { at: string | undefined; signal: AbortSignal },
): Promise<readonly JobStatus[]> {
  const jobs: JobStatus[] = []
  for (const id of ids) jobs.push(await calls.call('job-status', { id, at }, signal))
  return jobs
}
