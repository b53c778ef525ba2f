// myelin vault clean: deletes what newer values have replaced.

import { agentOptions, defineCommand, durationOption } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'

const defaultMs = 30 * 86_400_000
const longestMs = 10 * 365 * 86_400_000

export const vaultClean = defineCommand({
  name: 'vault clean',
  summary: 'Delete old values that newer ones have replaced.',
  details: [
    '"myelin vault history" does not show them any more. If an owner cleans, it also erases deleted entries for all: no member passes the old values on, and each erases them too.',
  ],
  options: {
    'older-than': {
      kind: 'text',
      value: 'TIME',
      describes: 'Replaced before that (default: 30d). 0 erases all old values.',
    },
    ...agentOptions,
  },
  operands: { vault: { describes: 'Name or id of the vault.' } },
  examples: ['myelin vault clean project --older-than 7d'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const age = options['older-than']
    const olderThanMs = /^0(?:ms|[smhd])?$/.test(age ?? '')
      ? 0
      : (durationOption('older-than', age, longestMs) ?? defaultMs)
    const cleaned = await control.call('vault-clean', { ...operands, olderThanMs }, signal)
    output.result(cleaned, () => [
      `deleted the old values of ${cleaned.batches} batches, and ${cleaned.removed} batches as a whole`,
      ...(cleaned.kept
        ? [`old values stay in ${cleaned.kept} batches; sync with an owner, and clean there`]
        : []),
    ])
    return 0
  },
})
