// myelin vault resume: lets a restored copy give its members changes again.

import { agentOptions, defineCommand } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'

export const vaultResume = defineCommand({
  name: 'vault resume',
  summary: 'Let a restored copy give its members changes again.',
  details: [
    'A restored copy does not know who was revoked after the backup, so it holds back until it has caught up. Check the members in "myelin vault list" before you end that wait.',
  ],
  options: { ...agentOptions },
  operands: { vault: { describes: 'Name or id of the vault.' } },
  examples: ['myelin vault resume project'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const { wasHeld } = await control.call('vault-resume', operands, signal)
    output.result({ ...operands, wasHeld }, () => [
      `${operands.vault} ${wasHeld ? 'gives its members changes again' : 'did not hold back'}`,
    ])
    return 0
  },
})
