// myelin keys post-quantum: prints the fingerprint by which peers pin this agent.

import { agentOptions, defineCommand, usageError } from '@myelin/command'
import { openAgentControl } from '../../agent/agent-control.ts'
import { loadAgentSettings } from '../../agent/agent-home.ts'

export const keysPostQuantum = defineCommand({
  name: 'keys post-quantum',
  summary: 'Print the fingerprint of the post-quantum key that this agent proves in sessions.',
  details: ['Peers give it to "myelin trust add" with --post-quantum-key.'],
  options: agentOptions,
  examples: ['myelin keys post-quantum'],
  run: async ({ options, environment, output, signal }) => {
    const settings = await loadAgentSettings({ options, environment })
    if (settings.configuration.crypto.isFips)
      throw usageError(
        'FIPS mode has no post-quantum authentication, so this agent has no such key',
      )
    await using control = await openAgentControl(settings)
    const { ownPostQuantumKey: fingerprint } = await control.call('trust-list', {}, signal)
    if (fingerprint === undefined)
      throw usageError(
        'this agent has no post-quantum key; set keys.postQuantum to "ml-dsa-87", and start it again',
      )
    output.result({ fingerprint }, () => [fingerprint])
    return 0
  },
})
