// myelin job pause and myelin job resume.

import { defineCommand, type RunContext } from '@myelin/command'
import { checkQueue } from '../../options.ts'
import { changeQueue, placeOptions } from './job-agent.ts'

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
  await changeQueue({ host, options, output, signal }, queue, (calls) =>
    calls.call(`job-${step}`, { queue, at }, signal),
  )
  output.result({ queue, isPaused: step === 'pause' }, () => [`${step}d "${queue}"`])
  return 0
}
