// myelin vault forget: deletes the copy of this agent.

import { agentOptions, defineCommand } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'

export const vaultForget = defineCommand({
  name: 'vault forget',
  summary: 'Delete the copy that this agent has of a vault. Other copies stay.',
  options: { ...agentOptions },
  operands: { vault: { describes: 'Name or id of the vault.' } },
  examples: ['myelin vault forget project'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    await control.call('vault-forget', operands, signal)
    output.result(operands, () => [`deleted the copy of ${operands.vault}`])
    return 0
  },
})
