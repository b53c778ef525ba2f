// myelin group listen: prints the messages of a group, which the running agent has received.

import { base64urlDecode } from '@myelin/base'
import {
  agentNaming,
  agentOptions,
  defineCommand,
  numberOption,
  payloadLine,
  printable,
  showValue,
} from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

/** How long one call to the agent waits for a message. */
const turnMs = 30_000
const countMax = 999_999_999_999

export const groupListen = defineCommand({
  name: 'group listen',
  summary: 'Print the messages of a group as they arrive.',
  details: ['Messages wait until they are read. Each message is printed once.'],
  options: {
    count: { kind: 'text', value: 'N', describes: 'Stop after this many messages.' },
    ...agentOptions,
  },
  operands: { group: { describes: 'Id or name of the group.' } },
  examples: ['myelin group listen night-shift', 'myelin group listen night-shift --count 1 --json'],
  run: async ({ operands, options, host, output, signal }) => {
    const count = numberOption('count', options.count, { min: 1, max: countMax })
    await using control = await host.openDaemon<GroupMethods>(options)
    if (output.isTerminal && !output.isJson)
      output.note('waiting for messages; you can stop with Ctrl-C, and later messages are kept')
    for (let left = count ?? Number.POSITIVE_INFINITY; left > 0 && !signal.aborted; ) {
      const params = { group: operands.group, timeoutMs: turnMs }
      const { message } = await control.call('group-next', params, signal)
      if (message === undefined) continue
      left -= 1
      const { from, type, sentMs } = message
      const shown = showValue(base64urlDecode(message.payload))
      const timestamp = new Date(sentMs).toISOString()
      // The members are asked for with each message, because they change.
      const nameOf = await agentNaming(control, output)
      const text = () => `${printable(type)}: ${printable(payloadLine(shown))}`
      output.record({ from, type, timestamp, ...shown }, () =>
        output.isTerminal ? `${nameOf(from)} ${text()}` : `${timestamp} ${from} ${text()}`,
      )
    }
    return 0
  },
})
