// myelin claim take: claims a name.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { ClaimMethods } from '../protocol.ts'
import { claimOptions, waitOf } from './claim-options.ts'

export const claimTake = defineCommand({
  name: 'claim take',
  summary: 'Take a name that one agent can have at a time.',
  details: [
    'A name can stand for anything that one agent should do: a task, a role, a file. The exit code is 1 if another agent has it.',
  ],
  options: { ...claimOptions, ...agentOptions },
  operands: { name: { describes: 'The name.' } },
  examples: ['myelin claim take nightly-build'],
  run: async ({ operands, options, host, output, signal }) => {
    const wait = waitOf(options)
    await using control = await host.openAgent<ClaimMethods>(options)
    const params = { ...operands, ...wait }
    const taken = await control.call('claim-take', params, signal)
    const { isOwn, owner, ownerName } = taken
    output.result(taken, () => [
      isOwn ? `${printable(operands.name)} is yours` : `${printable(ownerName || owner)} has it`,
    ])
    return isOwn ? 0 : 1
  },
})
