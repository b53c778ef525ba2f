// myelin claim release: gives up a name.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { ClaimMethods } from '../protocol.ts'
import { claimOptions, waitOf } from './claim-options.ts'

export const claimRelease = defineCommand({
  name: 'claim release',
  summary: 'Give up a name, so that another agent can take it.',
  options: { ...claimOptions, ...agentOptions },
  operands: { name: { describes: 'A name that this agent has.' } },
  examples: ['myelin claim release nightly-build'],
  run: async ({ operands, options, host, output, signal }) => {
    const wait = waitOf(options)
    await using control = await host.openAgent<ClaimMethods>(options)
    const params = { ...operands, ...wait }
    const released = await control.call('claim-release', params, signal)
    output.result(released, () => [`${printable(released.name)} is free`])
    return 0
  },
})
