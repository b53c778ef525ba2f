// myelin vault add: adds to a number.

import { agentOptions, defineCommand, requireExactNumber, usageError } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'
import { showVaultValue, vaultValueLine } from './vault-value.ts'

export const vaultAdd = defineCommand({
  name: 'vault add',
  summary: 'Add to a counter in a vault. Concurrent additions all count.',
  options: { ...agentOptions },
  operands: {
    vault: { describes: 'Name or id of the vault.' },
    key: { describes: 'Key of the entry.' },
    amount: { describes: '1 by default. Write a negative amount after "--".', optional: true },
  },
  examples: ['myelin vault add project visits', 'myelin vault add project budget -- -20'],
  run: async ({ operands, options, host, output, signal }) => {
    const { vault, key, amount = '1' } = operands
    if (amount.trim() === '' || !Number.isFinite(Number(amount)))
      throw usageError(`${JSON.stringify(amount)} is no number`)
    requireExactNumber(amount)
    await using control = await host.openAgent<VaultMethods>(options)
    await control.call('vault-add', { vault, key, amount: Number(amount) }, signal)
    const { value = '' } = await control.call('vault-export', { vault, key }, signal)
    const shown = showVaultValue(value)
    output.result({ key, ...shown }, () => [vaultValueLine(shown)])
    return 0
  },
})
