// myelin vault revoke: ends the permission of an agent.

import { agentOptions, defineCommand } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'

export const vaultRevoke = defineCommand({
  name: 'vault revoke',
  summary: 'End what another agent may do in a vault.',
  details: [
    'Its changes stay if this agent or a reachable member has them. Others count nowhere, unless you run "myelin vault recover", and later data is encrypted with a new key. What the agent has read before, it still has.',
  ],
  options: { ...agentOptions },
  operands: {
    vault: { describes: 'Name or id of the vault.' },
    agent: { describes: 'Name or id of the agent.' },
  },
  examples: ['myelin vault revoke project bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const { vault, agent } = operands
    const revoked = await control.call('vault-permit', { vault, agent, rights: [] }, signal)
    output.result({ vault, ...revoked }, () => [
      revoked.hadRights === false
        ? `${agent} had no right in ${vault}`
        : `${agent} may no longer use ${vault}`,
    ])
    return 0
  },
})
