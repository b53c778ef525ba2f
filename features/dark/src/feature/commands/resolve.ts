// myelin dark resolve: whether a dark domain can be called.

import { agentOptions, defineCommand } from '@myelin/command'
import type { DarkMethods } from '../protocol.ts'

const faults: Readonly<Record<string, string>> = {
  descriptor_absent: 'no domain of this name is there now',
  descriptor_caller: 'the domain is private, and this address contains no key that it accepts',
}

export const darkResolve = defineCommand({
  name: 'dark resolve',
  summary: 'Look up an onion service (dark domain), without calling it.',
  options: { ...agentOptions },
  operands: { address: { describes: 'Address of the domain, which ends in .dark.' } },
  examples: ['myelin dark resolve ADDRESS.dark'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openDaemon<DarkMethods>(options)
    const found = await output.waiting(
      control.call('dark-resolve', { address: operands.address }, signal),
      'asking the members that keep it',
    )
    const { fault, points, workBits } = found
    output.result(found, function* () {
      if (fault !== undefined) yield faults[fault] ?? `its descriptor cannot be used (${fault})`
      else yield `the domain can be called through ${points} agents`
      if (workBits > 0) yield 'it is busy, so each call takes some work first'
    })
    return fault === undefined ? 0 : 1
  },
})
