// myelin job export: a job with its input and its steps, for a test that replays it.

import { defineCommand } from '@myelin/command'
import { joinedPages } from '../../exported-job.ts'
import { jobOperand, placeOptions, withJobs } from './job-agent.ts'

export const jobExport = defineCommand({
  name: 'job export',
  summary:
    'Print a job with its input and its steps, so that a test can replay it against new code.',
  details: [
    'The output has the input, all results of steps and all messages. Protect it as you do those.',
  ],
  options: placeOptions,
  operands: { job: jobOperand },
  examples: ['myelin job export 019b5e3c8f00a1b2c3d4e5f60718293a > refund.json'],
  run: async ({ operands, options, host, output, signal }) => {
    const exported = await withJobs({ host, options, signal }, async (calls) =>
      joinedPages(await calls.follow('job-export', { id: operands.job, at: options.at })),
    )
    output.result(JSON.parse(exported), () => [exported])
    return 0
  },
})
