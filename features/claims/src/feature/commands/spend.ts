// myelin claim spend: spends from a budget.

import { agentOptions, defineCommand, numberOperand } from '@myelin/command'
import type { ClaimMethods } from '../protocol.ts'
import { claimOptions, waitOf } from './claim-options.ts'

export const claimSpend = defineCommand({
  name: 'claim spend',
  summary: 'Spend from a budget, if enough is left.',
  details: ['The exit code is 1 if too little is left. Nothing is spent then.'],
  options: {
    on: { kind: 'text', value: 'WHAT', describes: 'What it is for, which the other members see.' },
    ...claimOptions,
    ...agentOptions,
  },
  operands: {
    name: { describes: 'Name of the budget.' },
    amount: { describes: 'A whole number.' },
  },
  examples: ['myelin claim spend gpu-minutes 45 --on "nightly build"'],
  run: async ({ operands, options, host, output, signal }) => {
    const amount = numberOperand('amount', operands.amount, {
      min: 1,
      max: Number.MAX_SAFE_INTEGER,
    })
    const wait = waitOf(options)
    await using control = await host.openAgent<ClaimMethods>(options)
    const params = {
      name: operands.name,
      amount,
      ...(options.on !== undefined && { note: options.on }),
      ...wait,
    }
    const spent = await control.call('claim-spend', params, signal)
    const left = `${spent.total - spent.spent} of ${spent.total} left`
    output.result(spent, () => [spent.isSpent ? `spent ${amount}, ${left}` : `not spent: ${left}`])
    return spent.isSpent ? 0 : 1
  },
})
