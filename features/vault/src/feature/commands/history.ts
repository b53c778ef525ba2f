// myelin vault history: who has changed an entry, and when.

import { agentOptions, defineCommand, printable, storedLine } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'
import { showVaultValue, vaultValueLine } from './vault-value.ts'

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
    const { changes } = await control.call('vault-history', operands, signal)
    const shown = changes.map(({ value, ...change }) => {
      return { ...change, ...(value !== undefined && showVaultValue(value)) }
    })
    output.result({ changes: shown }, function* () {
      const rows = changes.map(({ kind, value, by, byName, atMs }) => [
        new Date(atMs).toISOString(),
        printable(byName || by),
        kind,
        value === undefined ? '' : storedLine(output, vaultValueLine(showVaultValue(value))),
      ])
      yield* output.table([['TIME', 'AGENT', 'CHANGE', 'VALUE'], ...rows])
    })
    return 0
  },
})
