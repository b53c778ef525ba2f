// myelin vault history: who has changed an entry, and when.

import { agentOptions, defineCommand } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'
import { changeCells, changeColumns, decodeChange, shownChange } from './change-rows.ts'

export const vaultHistory = defineCommand({
  name: 'vault history',
  summary: 'Show who has changed an entry of a vault, and when.',
  options: { ...agentOptions },
  operands: {
    vault: { describes: 'Name or id of the vault.' },
    key: { describes: 'Key of the entry.' },
  },
  examples: ['myelin vault history project task/1'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const history = await control.follow('vault-history', { ...operands, isExact: true }, signal)
    const changes = await Array.fromAsync(history, decodeChange)
    output.result({ changes: changes.map(shownChange) }, () =>
      output.table([changeColumns, ...changes.map((change) => changeCells(output, change))]),
    )
    return 0
  },
})
