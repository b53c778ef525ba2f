// myelin claim budget: opens a budget, or changes its total.

import { agentOptions, defineCommand, numberOperand } from '@myelin/command'
import type { ClaimMethods } from '../protocol.ts'
import { claimOptions, waitOf } from './claim-options.ts'

export const claimBudget = defineCommand({
  name: 'claim budget',
  summary: 'Open a budget from which all members can spend, or change its total.',
  details: ['The unit is up to you: cents, GPU minutes, requests. Only you can change the total.'],
  options: { ...claimOptions, ...agentOptions },
  operands: {
    name: { describes: 'Name of the budget.' },
    total: { describes: 'How much can be spent in all, as a whole number.' },
  },
  examples: ['myelin claim budget gpu-minutes 600'],
  run: async ({ operands, options, host, output, signal }) => {
    const total = numberOperand('total', operands.total, { min: 0, max: Number.MAX_SAFE_INTEGER })
    const wait = waitOf(options)
    await using control = await host.openAgent<ClaimMethods>(options)
    const params = { name: operands.name, total, ...wait }
    const budget = await control.call('claim-budget', params, signal)
    output.result(budget, () => [`${budget.total - budget.spent} of ${budget.total} left`])
    return 0
  },
})
