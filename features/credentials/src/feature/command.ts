// myelin credential: gets the anonymous credential of today.

import { agentOptions, alignColumns, defineCommand } from '@myelin/command'
import type { CredentialMethods } from './control.ts'

export const credential = defineCommand({
  name: 'credential',
  summary: 'Get the anonymous credential of today from the authority, and show its key.',
  details: [
    'From then on the agent fetches that of each day in advance. Use it with "myelin request --anonymously".',
    'All members have to see the same key, which is also in the audit log of the authority.',
  ],
  options: { ...agentOptions },
  examples: ['myelin credential'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openAgent<CredentialMethods>(options)
    const held = await control.call('credential-fetch', {}, signal)
    output.result(held, () =>
      alignColumns([
        ['day', `${held.day}, until midnight UTC`],
        ['capabilities', held.capabilities.join(', ') || 'none'],
        ['key', held.key],
      ]),
    )
    return 0
  },
})
