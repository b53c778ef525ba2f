// myelin job delete: some jobs, or all that fit a filter.

import { defineCommand, durationOption, tellingStop, usageError } from '@myelin/command'
import type { JobInState } from '../../backend.ts'
import { spanMsMax } from '../../limits.ts'
import { checkId, deletableStates } from '../../options.ts'
import { statusesOf } from './change.ts'
import { type JobCalls, placeOptions, withJobs } from './job-agent.ts'

export const jobDelete = defineCommand({
  name: 'job delete',
  summary: 'Delete jobs with their inputs and results.',
  details: [
    'A filter without --state deletes only jobs that have ended. A running job is never deleted; if you name one, the exit code is 1.',
  ],
  options: {
    queue: { kind: 'text', value: 'QUEUE', describes: 'Only the jobs of this queue.' },
    state: {
      kind: 'text',
      value: 'STATE',
      values: deletableStates,
      describes: 'Only jobs in this state.',
    },
    'older-than': {
      kind: 'text',
      value: 'DURATION',
      describes: 'Only jobs that ended, or else were submitted, this long ago, such as 12h.',
    },
    all: { kind: 'flag', describes: 'All jobs that have ended, in every queue.' },
    ...placeOptions,
  },
  operands: { job: { describes: 'Ids of jobs.', optional: true, repeats: true } },
  examples: [
    'myelin job delete 019b5e3c8f00a1b2c3d4e5f60718293a',
    'myelin job delete --queue shout --state done --older-than 1d',
  ],
  run: async ({ operands: { job: ids }, options, host, output, signal }) => {
    const { queue, all, at } = options
    const state = deletableStates.find((one) => one === options.state)
    if (state !== options.state)
      throw usageError(`--state must be one of ${deletableStates.join(', ')}`)
    const ageMs = durationOption('older-than', options['older-than'], spanMsMax)
    const hasFilter = (queue ?? state ?? ageMs) !== undefined
    if ([ids.length > 0, hasFilter, all].filter(Boolean).length !== 1)
      throw usageError('name either jobs, or any of --queue, --state and --older-than, or --all')
    for (const id of ids) checkId(id)
    const { deleted, unchanged = [] } = await withJobs({ host, options, signal }, (calls) =>
      tellingStop<Deletions>(
        ids.length > 0
          ? deleteEach(calls, new Set(ids), { at, signal })
          : calls.call('job-delete', { queue, state, olderThanMs: ageMs ?? 0, at }, signal),
        'some jobs may have been deleted',
      ),
    )
    output.result({ deleted, unchanged }, () => [
      `deleted ${deleted} ${deleted === 1 ? 'job' : 'jobs'}`,
    ])
    if (deleted === 0 && ids.length === 0 && state === undefined && !output.isJson)
      output.note(
        'only jobs that have ended are deleted, unless you name a --state such as waiting',
      )
    for (const { id } of unchanged)
      output.note(`the job ${id} is running; stop it first with: myelin job cancel ${id}`)
    return unchanged.length === 0 ? 0 : 1
  },
})

interface Deletions {
  readonly deleted: number
  readonly unchanged?: readonly JobInState[]
}

async function deleteEach(
  calls: JobCalls,
  ids: ReadonlySet<string>,
  { at, signal }: { at: string | undefined; signal: AbortSignal },
): Promise<Deletions> {
  const unchanged: JobInState[] = []
  for (const { id, state } of await statusesOf(calls, ids, { at, signal }))
    if (state === 'running') unchanged.push({ id, state })
    else await calls.call('job-delete', { id, at }, signal)
  return { deleted: ids.size - unchanged.length, unchanged }
}
