// myelin vault sync: exchanges changes with the members, and says which of them were reached.

import { agentOptions, defineCommand, timeoutOf, timeoutOption, usageError } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'

export const vaultSync = defineCommand({
  name: 'vault sync',
  summary: 'Exchange changes with the members of a vault that can be reached.',
  details: [
    'It ends when this copy has what the reachable members have, and they have what it had. With --copies, it waits on until enough members have the changes, and fails after the timeout.',
  ],
  options: {
    copies: {
      kind: 'text',
      value: 'N|all',
      describes: 'Wait until so many other members have the changes of this copy.',
    },
    ...timeoutOption,
    ...agentOptions,
  },
  operands: { vault: { describes: 'Name or id of the vault.' } },
  examples: ['myelin vault sync project', 'myelin vault sync project --copies all'],
  run: async ({ operands, options, host, output, signal }) => {
    const goal = goalOf(options.copies)
    const timeoutMs = timeoutOf(options)
    await using control = await host.openAgent<VaultMethods>(options)
    const synced = await output.waiting(
      control.call('vault-sync', { ...operands, ...goal, timeoutMs }, signal),
      'waiting for the members',
    )
    const { reached, unreached } = synced
    output.result(synced, () => [
      `in sync with ${reached.length} of ${reached.length + unreached.length} other members`,
      ...unreached.map((agent) => `not reached: ${agent}`),
    ])
    return 0
  },
})

function goalOf(copies: string | undefined): Omit<VaultMethods['vault-sync']['params'], 'vault'> {
  if (copies === undefined) return {}
  if (copies === 'all') return { isForAll: true, isLimited: true }
  if (/^\d{1,9}$/.test(copies)) return { copies: Number(copies), isLimited: true }
  throw usageError('--copies takes a number of members, or "all"')
}
