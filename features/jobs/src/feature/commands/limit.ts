// myelin job limit: the rate limit of a queue.

import { defineCommand, numberOption, usageError } from '@myelin/command'
import { ratePeriodMsMax, ratePeriodMsMin, rateStartsMax } from '../../limits.ts'
import { checkQueue } from '../../options.ts'
import { rateText } from '../job-tables.ts'
import { changeQueue, placeOptions } from './job-agent.ts'

export const jobLimit = defineCommand({
  name: 'job limit',
  summary: 'Limit how many jobs of a queue start in a period.',
  details: [
    'The limit holds for all workers together, and outlasts restarts. Retries and wake-ups count too.',
  ],
  options: {
    starts: { kind: 'text', value: 'N', describes: 'Start at most so many jobs in any period.' },
    'period-ms': { kind: 'text', value: 'MS', describes: 'Length of that period (default: 1m).' },
    remove: { kind: 'flag', describes: 'Remove the limit.' },
    ...placeOptions,
  },
  operands: { queue: { describes: 'The name of the queue.' } },
  examples: [
    'myelin job limit shout --starts 60 --period-ms 1m',
    'myelin job limit shout --remove',
  ],
  run: async ({ operands: { queue }, options, host, output, signal }) => {
    checkQueue(queue)
    const starts = numberOption('starts', options.starts, { min: 1, max: rateStartsMax })
    const periodMs = numberOption('period-ms', options['period-ms'], {
      min: ratePeriodMsMin,
      max: ratePeriodMsMax,
    })
    if (options.remove ? (starts ?? periodMs) !== undefined : starts === undefined)
      throw usageError('give either --starts N, with or without --period-ms, or --remove')
    const limit = starts === undefined ? null : { starts, periodMs: periodMs ?? 60_000 }
    await changeQueue({ host, options, output, signal }, queue, (calls) =>
      calls.call('job-limit', { queue, limit, at: options.at }, signal),
    )
    output.result({ queue, rateLimit: limit }, () => [
      `"${queue}" has ${limit === null ? 'no rate limit' : rateText(limit)}`,
    ])
    return 0
  },
})
