// myelin vault prove: writes a proof of an entry that others can check without the vault.

import { agentOptions, defineCommand } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'

export const vaultProve = defineCommand({
  name: 'vault prove',
  summary: 'Prove who has written an entry, to someone who does not have the vault.',
  details: [
    'Prints the proof, which "myelin vault verify" checks. It shows the last change of the entry, and nothing else.',
  ],
  options: { ...agentOptions },
  operands: {
    vault: { describes: 'Name or id of the vault.' },
    key: { describes: 'Key of the entry.' },
  },
  examples: ['myelin vault prove project task/1 > proof.json'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const proof = await control.call('vault-prove', operands, signal)
    output.result(proof, () => [JSON.stringify(proof)])
    return 0
  },
})
