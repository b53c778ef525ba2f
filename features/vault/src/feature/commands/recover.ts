// myelin vault recover: lets dropped changes count again.

import { agentOptions, defineCommand } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'

export const vaultRecover = defineCommand({
  name: 'vault recover',
  summary: 'Let the changes of an agent count that were dropped when its rights ended.',
  details: [
    'Only an owner can do this. It covers the changes that this agent and the reachable members have, and gives the agent no right back. See them first with "myelin vault conflicts".',
  ],
  options: { ...agentOptions },
  operands: {
    vault: { describes: 'Name or id of the vault.' },
    agent: { describes: 'Name or id of their writer.' },
  },
  examples: ['myelin vault recover project bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const { vault, agent } = operands
    const asking = control.call('vault-recover', operands, signal)
    const result = await output.waiting(asking, 'waiting for the members')
    output.result({ vault, ...result }, () => [
      `recovered ${result.changes} of the changes of ${agent} in ${vault}`,
    ])
    return 0
  },
})
