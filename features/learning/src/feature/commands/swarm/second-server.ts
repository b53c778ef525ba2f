// myelin swarm second-server: runs the second server of a training, which gets one half of each update.

import { text as readAll } from 'node:stream/consumers'
import { type DefineCommand, defineCommand, usageError } from '@myelin/command'
import type { TrainingHost } from '../../host.ts'
import { orParentGone } from '../../swarm/parent.ts'

const define: DefineCommand<TrainingHost> = defineCommand

export const swarmSecondServer = define({
  name: 'swarm second-server',
  summary: 'Run the second server for secure aggregation with two servers.',
  details: [
    'Joins with a token of a coordinator that runs with --two-servers, and works until you stop it. It prints its agent id, which workers can insist on.',
    'The updates stay secret as long as the two servers do not work together, so let somebody else run this one.',
  ],
  options: {
    token: {
      kind: 'text',
      value: 'TOKEN',
      describes: 'Join token, or - to read it from the standard input.',
    },
    home: {
      kind: 'text',
      value: 'DIR',
      describes: 'Folder for its keys (default: a new agent at each start).',
    },
  },
  examples: ['myelin swarm second-server --token - --home ./second'],
  run: async ({ host, options, output, signal }) => {
    const token = options.token === '-' ? await readAll(process.stdin) : options.token
    if (token === undefined || token.trim() === '')
      throw usageError('the join token is missing; give --token TOKEN, or --token -')
    const [system, { runSecondServer }, identity] = await Promise.all([
      import('@myelin/base/system'),
      import('../../../index.ts'),
      import('@myelin/identity'),
    ])
    const logger = await host.stderrLogger()
    const home = options.home === undefined ? {} : { home: options.home }
    await using agent = await host.createAgent({ name: 'second-server', ...home, logger })
    const coordinator = await agent.join(token.trim(), { roles: ['coordinator'] })
    await runSecondServer({
      agent,
      coordinator,
      logger,
      signal: orParentGone(signal),
      signer: { publicKey: identity.publicKeyOf(agent.id), sign: agent.security.sign },
      clock: system.systemClock,
      random: system.systemRandom,
      onReady: () =>
        output.record({ event: 'ready', agent: agent.id }, () => `second server ${agent.id}`),
    })
    return 0
  },
})
