// myelin job list: the newest jobs.

import { defineCommand, numberOption, type Output, storedLine, usageError } from '@myelin/command'
import { type JobStatus, jobStates } from '../../backend.ts'
import { namesText } from '../../job-names.ts'
import { listedDefault, listedMax, versionMax } from '../../limits.ts'
import { labelsOf } from './given-value.ts'
import { placeOptions, withJobs } from './job-agent.ts'
import { attemptText } from './job-output.ts'

export const jobList = defineCommand({
  name: 'job list',
  summary: 'List jobs, the newest first.',
  options: {
    queue: { kind: 'text', value: 'QUEUE', describes: 'Only the jobs of this queue.' },
    state: {
      kind: 'text',
      value: 'STATE',
      values: jobStates,
      describes: 'Only jobs in this state.',
    },
    search: {
      kind: 'text',
      value: 'TEXT',
      describes:
        'Only jobs with these words in their key or labels, or whose id begins or ends so. "*471*" matches parts of words.',
    },
    label: {
      kind: 'text',
      repeats: true,
      value: 'NAME=VALUE',
      describes: 'Only jobs with this label.',
    },
    'of-version': {
      kind: 'text',
      value: 'N',
      describes: 'Only jobs that have not ended, and need this version of their workflow.',
    },
    limit: { kind: 'text', value: 'N', describes: `At most so many (default: ${listedDefault}).` },
    before: { kind: 'text', value: 'JOB', describes: 'Only jobs that are older than this one.' },
    ...placeOptions,
  },
  examples: [
    'myelin job list',
    'myelin job list --search 4711',
    'myelin job list --queue shout --state dead --json',
  ],
  run: async ({ options, host, output, signal }) => {
    const { queue, before, at } = options
    const limit = numberOption('limit', options.limit, { min: 1, max: listedMax }) ?? listedDefault
    const state = jobStates.find((one) => one === options.state)
    if (state !== options.state) throw usageError(`--state must be one of ${jobStates.join(', ')}`)
    const version = numberOption('of-version', options['of-version'], { min: 1, max: versionMax })
    const query = { search: options.search, labels: labelsOf(options.label), version }
    const found = await withJobs({ host, options, signal }, (calls) =>
      calls.call('job-list', { queue, state, before, limit, at, ...query }, signal),
    )
    const { length } = found.jobs
    const isWhole = options.search !== undefined && !options.search.includes('*')
    const hint = isWhole ? "; for parts of words, put the search between two stars: '*471*'" : ''
    if (length === 0 && !output.isJson) output.note(`there are no such jobs${hint}`)
    else output.result(found, () => listLines(found.jobs, output))
    if (length === limit && !output.isJson)
      output.note(`there may be older ones; add --before ${found.jobs.at(-1)?.id}`)
    return 0
  },
})

/** Keys and labels have a column only if a job has them. A narrow terminal loses the labels before a key is cut. */
export function listLines(jobs: readonly JobStatus[], output: Output): readonly string[] {
  const hasKeys = jobs.some(({ idempotencyKey }) => idempotencyKey !== undefined)
  const hasLabels = jobs.some(({ labels }) => labels !== undefined)
  const names = (key: string, labels: string): readonly string[] => [
    ...(hasKeys ? [storedLine(output, key)] : []),
    ...(hasLabels ? [storedLine(output, labels)] : []),
  ]
  const rows = jobs.map((job) => [
    job.id,
    storedLine(output, job.queue),
    job.state + (job.schedule ? ' (schedule)' : job.sleep ? ' (asleep)' : ''),
    attemptText(job, '/'),
    new Date(job.createdMs).toISOString(),
    ...names(job.idempotencyKey ?? '', namesText({ labels: job.labels })),
    job.state === 'done' ? '' : storedLine(output, job.error ?? ''),
  ])
  const titles = [
    'JOB',
    'QUEUE',
    'STATE',
    'ATTEMPT',
    'SUBMITTED',
    ...names('KEY', 'LABELS'),
    'ERROR',
  ]
  const spare = ['SUBMITTED', 'ATTEMPT', ...(hasKeys ? ['LABELS'] : [])]
  return output.table([titles, ...rows], { whole: 'JOB', spare })
}
