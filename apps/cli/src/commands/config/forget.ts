// myelin config forget: withdraws requirements that only the home still remembers.

import { agentOptions, defineCommand } from '@myelin/command'
import { findAgentHome } from '../../agent/agent-home.ts'

export const configForget = defineCommand({
  name: 'config forget',
  summary: 'Withdraw a requirement that the home remembers.',
  details: [
    'A home remembers what a file, a variable, an option or a program has required, and applies it to every start that does not mention it. "myelin config show" lists these settings.',
    'A running agent keeps them until it starts again.',
  ],
  options: { home: agentOptions.home, config: agentOptions.config },
  operands: { setting: { describes: 'A setting, or a whole group of them.', repeats: true } },
  examples: ['myelin config forget access.policyFile', 'myelin config forget certificates audit'],
  run: async ({ operands, options, environment, output }) => {
    const { HomeRequirements } = await import('@myelin/agent/requirements')
    const request = { options: { ...options, set: [] }, environment, mustBeSure: true }
    const { home } = await findAgentHome(request)
    const forgotten = await (await HomeRequirements.read(home)).forget(operands.setting)
    output.result({ home, forgotten }, () => [
      `from its next start, the agent no longer requires ${forgotten.join(', ')}`,
    ])
    return 0
  },
})
