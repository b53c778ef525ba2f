// myelin vault check: looks for damage in the copy of this agent, and repairs it.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'
import { lackLine } from './lack-line.ts'

const keyMissing =
  'the key of some entries is missing; the founder and other readers are asked for it, so try again'

export const vaultCheck = defineCommand({
  name: 'vault check',
  summary: 'Check the local copy of a vault for tampering, and repair it.',
  details: [
    'Every change in a vault is signed by its writer. Damaged ones are fetched from connected agents that have a copy. The exit code is 1 if some are still missing, or the key of some entries is.',
    'Also names agents that have sent or signed something wrong.',
  ],
  options: { ...agentOptions },
  operands: { vault: { describes: 'Name or id of the vault.' } },
  examples: ['myelin vault check project'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const check = await control.call('vault-check', operands, signal)
    const { batches, damaged, isWhole, isRepaired, lacksKey, suspects } = check
    output.result(check, () => [
      check.isAwaitingContent
        ? `${batches === 0 ? 'empty' : 'INCOMPLETE'}: ${lackLine(operands.vault, check)}`
        : isWhole
          ? `${check.lack || lacksKey ? 'INCOMPLETE' : 'intact'}: ${batches} batches`
          : isRepaired
            ? `repaired: ${damaged} of ${batches} batches were damaged`
            : `DAMAGED: ${damaged} of ${batches} batches; connect to an agent that has a copy and try again`,
      ...(lacksKey ? [keyMissing] : []),
      ...(check.lack === 'batches' ? [`${lackLine(operands.vault, check)}`] : []),
      ...suspects.flatMap(({ agent, name, faults, isIgnored }) => {
        const who = printable(name || agent)
        const lines = Object.entries(faults).map(([fault, count]) => `${who}: ${count} × ${fault}`)
        return isIgnored ? [...lines, `${who} is not heard at present`] : lines
      }),
    ])
    return (isWhole || isRepaired) && !lacksKey ? 0 : 1
  },
})
