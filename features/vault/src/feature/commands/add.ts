// myelin vault add: adds to a number.

import { agentOptions, defineCommand, requireExactNumber, usageError } from '@myelin/command'
import { decodeStored } from '../../batches/value-codec.ts'
import type { VaultMethods } from '../protocol.ts'
import { showDecoded, vaultValueLine } from './vault-value.ts'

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
    const params = { vault, key, amount: Number(amount), hasSum: true }
    const { sum } = await control.call('vault-add', params, signal)
    const shown = showDecoded(sum && decodeStored(sum))
    output.result({ key, ...shown }, () => [vaultValueLine(shown)])
    return 0
  },
})
