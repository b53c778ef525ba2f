// myelin trust list: lists the agents that may have a session with this one.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import { openAgentControl } from '../../agent/agent-control.ts'
import { loadAgentSettings } from '../../agent/agent-home.ts'

export const trustList = defineCommand({
  name: 'trust list',
  summary: 'List the trusted agents. All others are refused.',
  options: agentOptions,
  examples: ['myelin trust list'],
  run: async ({ options, environment, output, signal }) => {
    const settings = await loadAgentSettings({ options, environment })
    await using control = await openAgentControl(settings)
    const { entries, otherPins } = await control.call('trust-list', {}, signal)
    const trusted = entries.map(({ addedMs, ...entry }) => ({
      ...entry,
      name: entry.name ?? entry.ownName,
      added: new Date(addedMs).toISOString(),
    }))
    output.result({ trusted, otherPins }, function* () {
      for (const { agent, key, source } of otherPins ?? [])
        yield `${agent}: post-quantum key ${key} (${source})`
      if (trusted.length === 0) {
        yield 'no agent is trusted; trust one with "myelin trust add AGENT", or invite one with "myelin invite"'
        return
      }
      const rows = trusted.map(({ agent, name = '-', roles, source, added }) => [
        agent,
        printable(name),
        roles.join(','),
        source,
        added,
      ])
      yield* output.table([['AGENT', 'NAME', 'ROLES', 'BY', 'SINCE'], ...rows], { spare: ['BY'] })
      for (const { agent, name, postQuantum: pin } of trusted)
        if (pin) yield `${printable(name ?? agent)}: post-quantum key ${pin.key} (${pin.source})`
    })
    return 0
  },
})
