// myelin mix audit: checks that another agent does not choose how long it holds back packets.

import { agentOptions, defineCommand } from '@myelin/command'
import type { MixMethods } from '../protocol.ts'

export const mixAudit = defineCommand({
  name: 'mix audit',
  summary: 'Check that a mix does not choose how long it holds packets.',
  details: [
    'The other agent needs the setting mix.drawsDelays. Sends it some packets that come back, compares their times with its proofs, and exits with 1 if they differ.',
  ],
  options: { ...agentOptions },
  operands: { agent: { describes: 'Name or id of the agent.' } },
  examples: ['myelin mix audit bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openDaemon<MixMethods>(options)
    const result = await output.waiting(
      control.call('mix-audit', { agent: operands.agent }, signal),
      'waiting for packets that come back',
    )
    const { isKept, packets, lost, meanMs, lateMs, earlyMs } = result
    output.result(result, () => [
      `${operands.agent} ${isKept ? 'holds packets back as drawn' : 'does not keep to what it draws'}`,
      `${packets} packets, ${lost} lost; mean delay ${meanMs} ms; on the way for ${Math.round(lateMs)} ms, and up to ${Math.round(earlyMs)} ms too early`,
    ])
    return isKept ? 0 : 1
  },
})
