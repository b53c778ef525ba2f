// myelin job answer: a signed answer to one wait of a job.

import { defineCommand, tellingStop } from '@myelin/command'
import { answerTyped } from '../typed-answer.ts'
import { asOption, inputOf, inputOperand } from './given-value.ts'
import { jobOperand, placeOptions, withJobs } from './job-agent.ts'

export const jobAnswer = defineCommand({
  name: 'job answer',
  summary: 'Answer one wait of a job, and sign its question.',
  details: [
    '"myelin job show" lists the open waits with their questions and digests.',
    'It fails if the wait has ended or has an answer already. The worker decides later whether your agent may answer.',
    'An INPUT that is JSON is passed as such, and any other as text. A choice is always text.',
  ],
  options: {
    digest: {
      kind: 'text',
      value: 'DIGEST',
      describes: 'The digest of the question that you have read. A wait with a question needs it.',
    },
    by: { kind: 'text', value: 'NAME', describes: 'The person who answers, for the history.' },
    as: asOption,
    ...placeOptions,
  },
  operands: {
    job: jobOperand,
    wait: { describes: 'Name of the wait.' },
    input: inputOperand,
  },
  examples: ['myelin job answer 019b5e3c8f00a1b2c3d4e5f60718293a approval yes'],
  run: async (context) => {
    const { operands, options, host, output } = context
    const { job: id, wait } = operands
    // Until `signal` is read, Ctrl-C ends the wait for the input.
    const value = await inputOf(operands.input, options.as)
    const { signal } = context
    const asked = { id, at: options.at, wait, digest: options.digest, by: options.by }
    const word = options.as === undefined && operands.input !== '-' ? operands.input : undefined
    await withJobs({ host, options, signal }, (calls) =>
      answerTyped({ value, word }, (value) =>
        tellingStop(
          calls.call('job-answer', { ...asked, value }, signal),
          'the answer may have been stored',
        ),
      ),
    )
    output.result({ id, wait }, () => [`stored the answer for ${id}`])
    return 0
  },
})
