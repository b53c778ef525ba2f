// myelin group send: sends a message to all members.

import { base64urlEncode } from '@myelin/base'
import { agentOptions, defineCommand, textOrInput } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

const messageBytesMax = 1024 * 1024

export const groupSend = defineCommand({
  name: 'group send',
  summary: 'Send a message to all members of a group.',
  options: {
    type: { kind: 'text', short: 't', value: 'TYPE', describes: 'Message type (default text).' },
    ...agentOptions,
  },
  operands: {
    group: { describes: 'Id or name of the group.' },
    payload: { describes: 'Text, or - for the standard input.' },
  },
  examples: ["myelin group send night-shift 'all quiet'"],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const payload = await textOrInput(operands.payload, messageBytesMax)
    const { group } = operands
    const params = { group, type: options.type ?? 'text', payload: base64urlEncode(payload) }
    const { id, members } = await control.call('group-send', params, signal)
    output.result({ id, members }, () => [
      `sent ${payload.length} bytes to ${members - 1} other members`,
    ])
    return 0
  },
})
