// myelin job queues: the queues with their counts and workers.

import { agentNaming, defineCommand, storedLine } from '@myelin/command'
import { jobStates } from '../../backend.ts'
import { rateText, remarkOn } from '../job-tables.ts'
import { placeOptions, withJobs } from './job-agent.ts'

export const jobQueues = defineCommand({
  name: 'job queues',
  summary: 'List the queues, with their jobs by state and their workers.',
  details: ['Each worker is shown with the jobs that it runs, and how many it can.'],
  options: { ...placeOptions },
  examples: ['myelin job queues'],
  run: async ({ options, host, output, signal }) => {
    const { found, nameOf } = await withJobs({ host, options, signal }, async (calls) => ({
      found: await calls.call('job-queues', { at: options.at }, signal),
      nameOf: await agentNaming(calls, output),
    }))
    const rows = found.queues.map((one) => [
      storedLine(output, one.queue) +
        (one.isPaused ? ' (paused)' : '') +
        (one.rateLimit ? ` (${rateText(one.rateLimit)})` : ''),
      ...jobStates.map((state) => `${one[state]}`),
      one.workers
        .map(
          (worker) =>
            `${nameOf(worker.agent)} ${worker.running}/${worker.concurrency}${remarkOn(worker)}`,
        )
        .join(', ') || 'none',
    ])
    const titles = ['queue', ...jobStates, 'workers'].map((title) => title.toUpperCase())
    const fit = { whole: 'QUEUE', wrap: 'WORKERS', spare: ['CANCELLED', 'DELAYED'] }
    if (rows.length === 0 && !output.isJson)
      output.note('no jobs are kept here; workers of other agents appear with the first one')
    else output.result(found, () => output.table([titles, ...rows], fit))
    return 0
  },
})
