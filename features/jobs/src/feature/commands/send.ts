// myelin job send: a signed message for a job, such as an approval.

import { defineCommand, printableReason, tellingStop } from '@myelin/command'
import { describeWait } from '../../describe-wait.ts'
import { asOption, inputOf, inputOperand } from './given-value.ts'
import { jobOperand, placeOptions, withJobs } from './job-agent.ts'

export const jobSend = defineCommand({
  name: 'job send',
  summary: 'Send a signed message to a job, such as an approval.',
  details: [
    'The job keeps the message until its handler asks for that type. "myelin job show" says what a job waits for.',
    'Success means that the message is stored. The worker decides later whether your agent may answer.',
    'An INPUT that is JSON is passed as such, and any other as text.',
  ],
  options: {
    as: asOption,
    ...placeOptions,
  },
  operands: {
    job: jobOperand,
    type: { describes: 'Type of the message.' },
    input: inputOperand,
  },
  examples: ['myelin job send 019b5e3c8f00a1b2c3d4e5f60718293a approval yes'],
  run: async (context) => {
    const { operands, options, host, output } = context
    const { job: id, type } = operands
    // Until `signal` is read, Ctrl-C ends the wait for the input.
    const value = await inputOf(operands.input, options.as)
    const { signal } = context
    const before = await withJobs({ host, options, signal }, async (calls) => {
      const status = await calls.call('job-status', { id, at: options.at }, signal)
      const sending = calls.call('job-send', { id, at: options.at, type, value }, signal)
      await tellingStop(sending, 'the message may have been stored')
      return status
    })
    output.result({ id, type }, () => [`sent to ${id}`])
    if (before.sleep?.messages.includes(type) === false)
      output.note(printableReason(`the job keeps it for later, since ${describeWait(before)}`))
    else if (before.sleep !== undefined && before.error !== undefined)
      output.note(printableReason(`it may not count, since ${before.error}`))
    return 0
  },
})
