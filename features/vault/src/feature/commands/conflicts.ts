// myelin vault conflicts: the changes that do not show, although no writer has replaced them knowingly.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'
import { changeCells, changeColumns, decodeChange, shownChange } from './change-rows.ts'

export const vaultConflicts = defineCommand({
  name: 'vault conflicts',
  summary: 'Show the changes that have lost against concurrent ones, or were dropped.',
  details: [
    'A "concurrent" change is listed until a writer that has it sets or deletes the entry. A "revoked" one was dropped when the rights of its writer ended; "myelin vault recover" lets it count again.',
  ],
  options: {
    prefix: { kind: 'text', value: 'PREFIX', describes: 'Only entries below this prefix.' },
    ...agentOptions,
  },
  operands: { vault: { describes: 'Name or id of the vault.' } },
  examples: ['myelin vault conflicts project --prefix task/'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const params = { ...operands, prefix: options.prefix, isExact: true }
    const found = await control.follow('vault-conflicts', params, signal)
    const conflicts = await Array.fromAsync(found, (one) => ({
      ...decodeChange(one),
      reason: one.reason,
    }))
    const rows = () =>
      conflicts.map((one) => [printable(one.key), one.reason, ...changeCells(output, one)])
    output.result({ conflicts: conflicts.map(shownChange) }, () =>
      conflicts.length === 0
        ? ['no conflicts']
        : output.table([['KEY', 'REASON', ...changeColumns], ...rows()]),
    )
    return 0
  },
})
