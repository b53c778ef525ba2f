// myelin vault decline: deletes the offer of a vault.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'
import { founderOption } from './founder-option.ts'

export const vaultDecline = defineCommand({
  name: 'vault decline',
  summary: 'Refuse a vault that another agent has shared with this one.',
  options: { ...founderOption, ...agentOptions },
  operands: { vault: { describes: 'Name or id of the offered vault.' } },
  examples: ['myelin vault decline project --from bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const params = { ...operands, ...(options.from !== undefined && { from: options.from }) }
    const offer = await control.call('vault-decline', params, signal)
    output.result(offer, () => [
      `declined ${printable(offer.name)} of ${printable(offer.fromName || offer.from)}`,
    ])
    return 0
  },
})
