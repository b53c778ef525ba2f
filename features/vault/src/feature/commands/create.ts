// myelin vault create: creates a vault.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import { soleOwnerText } from '../names.ts'
import type { VaultMethods } from '../protocol.ts'

export const vaultCreate = defineCommand({
  name: 'vault create',
  summary: 'Create a vault: a replicated key-value store (a CRDT) that works offline.',
  options: { ...agentOptions },
  operands: { vault: { describes: 'Name of the vault.' } },
  examples: ['myelin vault create project'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const created = await control.call('vault-create', { vault: operands.vault }, signal)
    const name = printable(created.name)
    output.result(created, () => [
      `created ${name}; share it with: myelin vault share ${name} AGENT`,
      `${soleOwnerText}; add an owner with: myelin vault share ${name} AGENT --may own`,
    ])
    return 0
  },
})
