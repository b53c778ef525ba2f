// myelin onion status: the peers to which this agent talks through others.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { OnionMethods } from '../protocol.ts'

export const onionStatus = defineCommand({
  name: 'onion status',
  summary: 'Show the onion routes that this agent uses, and how many it carries.',
  options: { ...agentOptions },
  examples: ['myelin onion status'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openDaemon<OnionMethods>(options)
    const status = await control.call('onion-status', {}, signal)
    output.result(status, function* () {
      for (const { agent, name, isConnected } of status.peers)
        yield `${printable(name || agent)}: ${isConnected ? 'connected through others' : 'not connected'}`
      if (status.peers.length === 0)
        yield 'no connection is hidden; hide one with: myelin onion hide AGENT'
      yield `routes of others through this agent: ${status.routes}`
      if (status.place === undefined) return
      const { descriptors, points, introduced, refused } = status.place
      const refusals = Object.values(refused).reduce((sum, count) => sum + count, 0)
      yield `dark domains that wait here for callers: ${points}`
      yield `descriptors: ${descriptors}; calls announced: ${introduced}; wishes refused: ${refusals}`
    })
    return 0
  },
})
