// myelin dark list: the dark domains of this agent.

import { agentOptions, defineCommand, printable, printableReason } from '@myelin/command'
import type { DarkMethods } from '../protocol.ts'

export const darkList = defineCommand({
  name: 'dark list',
  summary: 'List the onion services of this agent, and whether they are reachable.',
  options: { ...agentOptions },
  examples: ['myelin dark list'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openDaemon<DarkMethods>(options)
    const found = await control.call('dark-list', {}, signal)
    output.result(found, function* () {
      for (const { name, reason } of found.closed ?? [])
        yield `${printable(name)} is closed: ${printableReason(reason)}`
      if (found.domains.length === 0) {
        if (found.closed === undefined)
          yield 'this agent has no dark domain; create one with: myelin dark create NAME'
        return
      }
      const rows = found.domains.map((domain) => [
        printable(domain.name),
        domain.points > 0 ? 'open' : 'unreachable',
        domain.isPrivate ? printable(domain.callers.join(', ')) || 'nobody' : 'all',
        `${domain.answered}`,
        `${domain.refused}`,
        domain.address,
      ])
      yield* output.table([['NAME', 'STATE', 'FOR', 'CALLS', 'REFUSED', 'ADDRESS'], ...rows])
      for (const { name, fault } of found.domains)
        if (fault !== undefined)
          yield `${printable(name)} cannot be called: ${printableReason(fault)}`
    })
    return 0
  },
})
