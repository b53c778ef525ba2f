// myelin a2a token: gives an A2A client access, or takes it away.

import { CliError } from '@myelin/command'
import { defineA2a } from '../a2a-command.ts'

export const a2aToken = defineA2a({
  name: 'a2a token',
  summary: 'Create a token for a client of "myelin a2a serve".',
  details: [
    'Prints the token once; the home keeps only its digest. The client sends it in the header "Authorization: Bearer TOKEN". An earlier token of the client becomes invalid.',
  ],
  options: {
    revoke: { kind: 'flag', describes: 'Delete the token of this client instead.' },
    home: {
      kind: 'text',
      value: 'DIR',
      describes: 'Home of the agent (default: the one of this machine).',
    },
  },
  operands: { name: { describes: 'Name of the client. Assistants see it as its author.' } },
  examples: ['myelin a2a token planner', 'myelin a2a token planner --revoke'],
  run: async ({ options, operands: { name }, environment, host, output }) => {
    const { a2aHome } = await import('../a2a-home.ts')
    const { callerTokens } = await import('../caller-tokens.ts')
    const home = a2aHome(host, { home: options.home, environment })
    if (options.home !== undefined && !(await host.isAgentHome(home)))
      throw new CliError('CLI_HOME', `there is no agent in ${home}; name its home with --home`)
    if (options.revoke) {
      if (!callerTokens(home).revoke(name)) throw new CliError('CLI_INPUT', `${name} has no token`)
      output.result({ name, isRevoked: true }, () => [`${name} has no access any more`])
    } else {
      const token = callerTokens(home).issue(name)
      output.result({ name, token }, () => [token])
    }
    return 0
  },
})
