// myelin join: joins a swarm with a token.

import {
  agentOptions,
  copiedText,
  defineCommand,
  printable,
  timeoutOf,
  timeoutOption,
} from '@myelin/command'
import { openAgentControl } from '../agent/agent-control.ts'
import { loadAgentSettings, upCommand } from '../agent/agent-home.ts'

/** Room for a token in UTF-16, and for characters that were copied with it. */
const tokenBytesMax = 32_768

export const join = defineCommand({
  name: 'join',
  summary: 'Join another agent with its join token.',
  details: [
    'This agent and the one that created the token trust each other from then on. If this agent is running, it stays connected; otherwise it connects at the next "myelin up".',
    'Other users of this machine can see a token on the command line, so prefer - and the standard input.',
  ],
  options: {
    role: {
      kind: 'text',
      short: 'r',
      value: 'ROLE',
      repeats: true,
      describes:
        'Role of the inviting agent here, which says what it may do (default: peer, or the counterpart of the role in the token).',
    },
    ...timeoutOption,
    ...agentOptions,
  },
  operands: { token: { describes: 'The token, or - for the standard input.' } },
  examples: ['myelin join - < token', 'myelin join myelin-join-AcP…'],
  run: async ({ operands, options, environment, output, signal }) => {
    const timeoutMs = timeoutOf(options)
    const settings = await loadAgentSettings({ options, environment })
    if (operands.token === '-' && process.stdin.isTTY)
      output.note('paste the token, then press Enter and Ctrl-D')
    const token = (await copiedText(operands.token, tokenBytesMax)).trim()
    await using control = await openAgentControl(settings)
    const params = {
      token,
      ...(options.role.length > 0 && { roles: [...options.role] }),
      ...(timeoutMs && { timeoutMs }),
    }
    const { agent, name, roles, remoteAddress, security } = await control.call(
      'join',
      params,
      signal,
    )
    output.result({ agent, name, roles, remoteAddress, security }, () => [
      `joined ${name === '' ? '' : `${printable(name)} `}${agent}`,
      `at ${remoteAddress}, ${security}, trusted here as ${roles.join(', ')}`,
      ...(control.isDaemon
        ? []
        : [`this agent is not running; start it with "${upCommand(settings)}" to stay connected`]),
    ])
    return 0
  },
})
