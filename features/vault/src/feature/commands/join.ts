// myelin vault join: gets a copy of a vault that another agent has shared.

import { agentOptions, defineCommand, printable, timeoutOf, timeoutOption } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'
import { founderOption } from './founder-option.ts'
import { lackLine } from './lack-line.ts'

export const vaultJoin = defineCommand({
  name: 'vault join',
  summary: 'Get a copy of a vault that another agent has shared with this one.',
  details: [
    'Any trusted agent can share a vault with any name. Give the id or --from to be sure whose vault you get. If another vault has the name, it keeps it, and this one is opened by its id.',
  ],
  options: { ...founderOption, ...timeoutOption, ...agentOptions },
  operands: { vault: { describes: 'Name or id of the vault.' } },
  examples: ['myelin vault join project --from alice'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const timeoutMs = timeoutOf(options)
    const params = {
      vault: operands.vault,
      ...(options.from !== undefined && { from: options.from }),
      ...(timeoutMs !== undefined && { timeoutMs }),
    }
    const joined = await output.waiting(
      control.call('vault-join', params, signal),
      'waiting until another agent shares it, or shares it again, and for its content',
    )
    output.result(joined, () => [
      joined.isAwaitingContent
        ? `joined ${printable(joined.name)}, founded by ${joined.founder}, but ${lackLine(joined.name, joined)}`
        : `this agent has a copy of ${printable(joined.name)}, founded by ${joined.founder}`,
    ])
    if (joined.holdsName === false)
      output.note(`the name does not mean this vault here; use its id, ${joined.id}`)
    return 0
  },
})
