// myelin job pause and myelin job resume.

import { defineCommand, type RunContext } from '@myelin/command'
import { checkQueue } from '../../options.ts'
import { placeOptions, withJobs } from './job-agent.ts'

const operands = { queue: { describes: 'The name of the queue.' } } as const

export const jobPause = defineCommand({
  name: 'job pause',
  summary: 'Stop a queue from starting jobs.',
  details: ['The queue still accepts jobs, and running ones finish. The pause outlasts restarts.'],
  options: placeOptions,
  operands,
  examples: ['myelin job pause shout'],
  run: (context) => setPaused('pause', context),
})

export const jobResume = defineCommand({
  name: 'job resume',
  summary: 'Let a paused queue start jobs again.',
  options: placeOptions,
  operands,
  examples: ['myelin job resume shout'],
  run: (context) => setPaused('resume', context),
})

async function setPaused(
  step: 'pause' | 'resume',
  {
    operands: { queue },
    options,
    host,
    output,
    signal,
  }: RunContext<typeof placeOptions, typeof operands>,
): Promise<number> {
  checkQueue(queue)
  const { at } = options
  const isKnown = await withJobs({ host, options, signal }, async (calls) => {
    const { queues } = await calls.call('job-queues', { at }, signal)
    await calls.call(`job-${step}`, { queue, at }, signal)
    return queues.some((one) => one.queue === queue)
  })
  output.result({ queue, isPaused: step === 'pause' }, () => [`${step}d "${queue}"`])
  if (!isKnown)
    output.note(`no jobs or workers of "${queue}" are kept here; check the name, and --at`)
  return 0
}
