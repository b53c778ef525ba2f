// myelin vault hand-over: passes on the ownership of a vault.

import { agentOptions, defineCommand } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'

export const vaultHandOver = defineCommand({
  name: 'vault hand-over',
  summary: 'Make another agent an owner of a vault in place of this one.',
  details: [
    'The agent has to be a reader that has joined, and has to be reachable. This agent can go on reading and writing. To add an owner instead, use "myelin vault share --may own".',
  ],
  options: { ...agentOptions },
  operands: {
    vault: { describes: 'Name or id of the vault.' },
    agent: { describes: 'Name or id of the new owner.' },
  },
  examples: ['myelin vault hand-over project bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const { vault, agent } = operands
    const asking = control.call('vault-hand-over', operands, signal)
    const result = await output.waiting(asking, 'waiting for the members')
    output.result({ vault, ...result }, () => [
      `${agent} owns ${vault}, and this agent may read and write it`,
    ])
    return 0
  },
})
