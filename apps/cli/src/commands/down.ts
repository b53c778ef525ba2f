// myelin down: stops a running agent in an orderly way.

import { describeError } from '@myelin/base'
import { agentOptions, defineCommand, printable, usageError } from '@myelin/command'
import { userAgents } from '@myelin/node'
import { loadAgentSettings } from '../agent/agent-home.ts'
import { type Stopped, stopAgent } from '../running/stop-agent.ts'

export const down = defineCommand({
  name: 'down',
  summary: 'Stop the agent, and wait until it has ended.',
  details: [
    'The agent has shutdown.drainMs to finish its work. Unless that is set, it also sends queued messages for as long as they move. The exit code is 0 if it is not running afterwards, also if it was not running before.',
    'Coding agents start the background agent again when they need it, and a service starts again with the machine; see "myelin connect --undo" and "myelin service uninstall". An agent that belongs to a program is not stopped.',
  ],
  options: {
    all: {
      kind: 'flag',
      describes: 'Stop all agents in your data folder: those of --mesh, and the background agent.',
    },
    ...agentOptions,
  },
  examples: ['myelin down', 'myelin down --home ./alice', 'myelin down --all'],
  run: async ({ options, environment, output, signal }) => {
    if (options.all && options.home !== undefined)
      throw usageError('--all and --home exclude each other; give one of them')
    if (!options.all) {
      const request = { options, environment, mustBeSure: true } as const
      const { home } = await loadAgentSettings(request)
      const stopped = await output.waiting(stopAgent(home, signal), 'waiting for the agent to end')
      output.result(stopped, () => [lineOf(stopped)])
      return 0
    }
    const all = await Promise.allSettled(userAgents().map(({ path }) => stopAgent(path, signal)))
    const agents = all.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
    const failures = all.flatMap((one) =>
      one.status === 'rejected' ? [describeError(one.reason)] : [],
    )
    const lines = [
      ...agents.filter(({ wasRunning }) => wasRunning).map(lineOf),
      ...failures.map((failure) => `not stopped: ${failure}`),
    ]
    output.result({ agents, failures }, () =>
      lines.length > 0 ? lines : ['no agent in your data folder is running'],
    )
    return failures.length === 0 ? 0 : 1
  },
})

function lineOf({ home, wasRunning, name = '', pid }: Stopped): string {
  return wasRunning
    ? `stopped ${printable(name)} (process ${pid}) in ${home}`
    : `the agent in ${home} is not running`
}
