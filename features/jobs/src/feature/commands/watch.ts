// myelin job watch: prints the parts and the result of a job.

import { defineCommand, timeoutOf, usageError } from '@myelin/command'
import { exitDetails, followJob, waitOption } from './following.ts'
import { jobOperand, placeOptions } from './job-agent.ts'

export const jobWatch = defineCommand({
  name: 'job watch',
  summary: 'Print the parts of a job as they come, and then its result.',
  details: [
    'Texts and bytes are written as they are, and other values as lines of JSON. A result that only repeats the parts is left out. With --json, each part is a line with a cursor, and the last line is the signed result or the error.',
    exitDetails,
  ],
  options: {
    wait: { kind: 'flag', describes: 'Print only the result.' },
    after: { kind: 'text', value: 'CURSOR', describes: 'Go on behind this part; needs --json.' },
    ...waitOption,
    ...placeOptions,
  },
  operands: { job: jobOperand },
  examples: ['myelin job watch 019b5e3c8f00a1b2c3d4e5f60718293a'],
  run: async ({ operands, options, host, output, environment, signal }) => {
    const { at, after, wait } = options
    if (after !== undefined && (wait || !output.isJson))
      throw usageError('--after needs --json, and no --wait')
    const terms = { id: operands.job, at, after, hasParts: !wait, timeoutMs: timeoutOf(options) }
    return await followJob({ host, options, output, environment, signal, ...terms })
  },
})
