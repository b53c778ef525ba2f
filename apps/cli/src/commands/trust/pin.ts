// myelin trust pin: sets the post-quantum key of a peer, and leaves its trust as it is.

import { agentOptions, defineCommand } from '@myelin/command'
import { openTrustControl } from '../../agent/agent-control.ts'
import { loadAgentSettings } from '../../agent/agent-home.ts'

export const trustPin = defineCommand({
  name: 'trust pin',
  summary: 'Set or forget the post-quantum key that an agent has to prove.',
  details: [
    'This gives the agent no trust and no role, so it also suits one that a certificate admits.',
  ],
  options: agentOptions,
  operands: {
    agent: { describes: 'Name or agent id.' },
    key: { describes: 'The fingerprint from "myelin keys post-quantum", or "none".' },
  },
  examples: ['myelin trust pin bob none'],
  run: async ({ operands, options, environment, output, signal }) => {
    const settings = await loadAgentSettings({ options, environment })
    await using control = await openTrustControl(settings)
    const { agent, postQuantum } = await control.call('trust-pin', operands, signal)
    output.result({ agent, postQuantum: postQuantum ?? null }, () => [
      postQuantum
        ? `${agent} has to prove the post-quantum key ${postQuantum.key}`
        : `${agent} has no pinned key now`,
    ])
    return 0
  },
})
