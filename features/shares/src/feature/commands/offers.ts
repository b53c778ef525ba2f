// myelin offers: lists what one peer offers to this agent.

import { agentOptions, printable, printableReason } from '@myelin/command'
import type { ShareMethods } from '../methods.ts'
import { asCaller, define } from './agent-calls.ts'

export const offers = define({
  name: 'offers',
  summary: 'List the tool servers, ports, types and queues that a peer offers you.',
  details: [
    'Use the kind mcp with "myelin mcp use", port with "myelin port use", files with "myelin file send", type with "myelin request" and queue with "myelin job submit --at". The peer writes the descriptions.',
    'With --json, the result has peer and offers (kind, name, description).',
  ],
  options: agentOptions,
  operands: { agent: { describes: 'The peer.' } },
  examples: ['myelin offers alice'],
  run: async ({ host, operands, options, output, signal }) => {
    await using agent = await host.openAgent<ShareMethods>(asCaller(options))
    const asking = agent.call('share-offers', { peer: operands.agent }, signal)
    const found = await output.waiting(asking, 'asking the peer')
    const rows = found.offers.map(({ kind, name, description = '' }) => [
      printable(kind),
      printable(name),
      printableReason(description),
    ])
    output.result(found, () =>
      rows.length === 0
        ? ['the peer offers you nothing']
        : output.table([['KIND', 'NAME', 'DESCRIPTION'], ...rows]),
    )
    return 0
  },
})
