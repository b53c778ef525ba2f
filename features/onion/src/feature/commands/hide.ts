// myelin onion hide, myelin onion unhide: hides from others that this agent talks to a peer.

import { agentOptions, defineCommand } from '@myelin/command'
import type { OnionMethods } from '../protocol.ts'

const operands = { agent: { describes: 'Name or id of the agent.' } }

export const onionHide = defineCommand({
  name: 'onion hide',
  summary: 'Talk to an agent only by onion routing, which hides who talks to whom.',
  details: [
    'Everything goes through three other members of the mesh. Each of them knows only the agents before and after it. It lasts, also across restarts, until "myelin onion unhide".',
  ],
  options: { ...agentOptions },
  operands,
  examples: ['myelin onion hide bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openDaemon<OnionMethods>(options)
    const params = { agent: operands.agent, isHidden: true }
    const hidden = await output.waiting(
      control.call('onion-hide', params, signal),
      'looking for a route through other agents',
    )
    output.result(hidden, () => [`this agent talks to ${operands.agent} through others now`])
    return 0
  },
})

export const onionUnhide = defineCommand({
  name: 'onion unhide',
  summary: 'Allow direct connections to another agent again.',
  options: { ...agentOptions },
  operands,
  examples: ['myelin onion unhide bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openDaemon<OnionMethods>(options)
    const params = { agent: operands.agent, isHidden: false }
    const shown = await control.call('onion-hide', params, signal)
    output.result(shown, () => [`direct connections to ${operands.agent} are allowed`])
    return 0
  },
})
