// myelin mix status: what this agent's mix has done, and which other mixes lose its loops.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { MixMethods } from '../protocol.ts'

export const mixStatus = defineCommand({
  name: 'mix status',
  summary: "Show this agent's part in the mixnet, and which mixes drop packets.",
  details: [
    'A loop is a packet that an agent sends to itself through three mixes. Mail avoids a mix through which too many are lost.',
  ],
  options: {
    probe: { kind: 'flag', describes: 'Send loops through the mixes first.' },
    ...agentOptions,
  },
  examples: ['myelin mix status', 'myelin mix status --probe'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openDaemon<MixMethods>(options)
    const status = await output.waiting(
      control.call('mix-status', { probes: options.probe }, signal),
      'waiting for loops',
    )
    output.result(status, function* () {
      const { forwarded, received, held, refused, mixes } = status
      yield `packets: ${forwarded} passed on, ${held} held back now, ${received} for this agent`
      const reasons = Object.entries(refused).map(([fault, count]) => `${count} ${fault}`)
      if (reasons.length > 0) yield `refused: ${reasons.join(', ')}`
      for (const { agent, name, loops, lost, isAvoided, layer } of mixes)
        yield `${printable(name || agent)}${layer ? `, layer ${layer}` : ''}: ${lost} of ${loops} loops lost${isAvoided ? '; mail avoids it' : ''}`
      if (mixes.length === 0)
        yield 'no other member of the mesh mixes packets, or mix.authorities have signed none'
    })
    return 0
  },
})
