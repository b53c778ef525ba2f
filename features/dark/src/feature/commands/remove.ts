// myelin dark remove: deletes a dark domain with its key.

import { agentOptions, defineCommand } from '@myelin/command'
import type { DarkMethods } from '../protocol.ts'

export const darkRemove = defineCommand({
  name: 'dark remove',
  summary: 'Delete an onion service with its key and its mail, permanently.',
  options: { ...agentOptions },
  operands: { name: { describes: 'Name of the domain.' } },
  examples: ['myelin dark remove shop'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openDaemon<DarkMethods>(options)
    const removed = await control.call('dark-remove', { name: operands.name }, signal)
    output.result(removed, () => [`removed ${removed.address}`])
    return 0
  },
})
