// myelin ca approve: lets this member take part in what the founder of an authority has asked for.

import { agentOptions, defineCommand } from '@myelin/command'
import type { ThresholdMethods } from '../control.ts'
import { requestLines } from './request-lines.ts'

export const caApprove = defineCommand({
  name: 'ca approve',
  summary: 'Approve a request to the members of an authority.',
  details: [
    'Read the request with "myelin ca members" first. Do not rely on what its sender says about it.',
  ],
  options: {
    agent: {
      kind: 'text',
      value: 'ID',
      describes: 'Id of the only agent that may get the certificate (default: any agent).',
    },
    withdraw: {
      kind: 'flag',
      describes: 'Forget the request, or its approval. Certificates that exist stay valid.',
    },
    ...agentOptions,
  },
  operands: { id: { describes: 'The id that "myelin ca members" shows.' } },
  examples: ['myelin ca approve 6d1813a06b643b242391a44ee6904215'],
  run: async ({ operands: { id }, options, host, output, signal }) => {
    await using control = await host.openDaemon<ThresholdMethods>(options)
    if (options.withdraw) {
      await control.call('threshold-withdraw', { id }, signal)
      output.result({ id }, () => ['withdrawn'])
      return 0
    }
    const approved = await control.call('threshold-approve', { id, agent: options.agent }, signal)
    output.result(approved, () => ['approved', ...requestLines(approved)])
    return 0
  },
})
