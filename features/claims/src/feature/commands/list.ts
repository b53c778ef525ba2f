// myelin claim list: who has which name, and what is left of the budgets.

import { agentOptions, defineCommand, printable, storedLine } from '@myelin/command'
import type { ClaimMethods } from '../protocol.ts'

export const claimList = defineCommand({
  name: 'claim list',
  summary: 'Show who has which name, what is left of the budgets, and the members.',
  options: { ...agentOptions },
  examples: ['myelin claim list'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openAgent<ClaimMethods>(options)
    const claims = await control.call('claim-list', {}, signal)
    output.result(claims, function* () {
      const { members, liars, open, holdings } = claims
      const names = members.map(({ name, agent }) => printable(name || agent))
      yield `members: ${names.join(', ')}`
      for (const liar of liars) yield `${liar} has lied, and gets nothing more`
      if (open > 0) yield `${open} undecided`
      const taken = holdings.filter(({ owner }) => owner !== undefined)
      const rows = taken.map((holding) => [
        storedLine(output, holding.name),
        printable(holding.ownerName || (holding.owner ?? '')),
        holding.kind === 'budget' ? `${holding.total - holding.spent} of ${holding.total}` : '',
        holding.kind === 'budget' ? storedLine(output, holding.note) : '',
      ])
      if (rows.length > 0)
        yield* output.table([['NAME', 'OWNER', 'LEFT', 'LAST SPENT ON'], ...rows])
    })
    return 0
  },
})
