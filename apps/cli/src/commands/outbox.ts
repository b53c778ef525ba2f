// myelin outbox: lists mail that its recipients have not confirmed.

import { agentOptions, defineCommand, printable, printableReason } from '@myelin/command'
import { openAgentControl } from '../agent/agent-control.ts'
import { loadAgentSettings, upCommand } from '../agent/agent-home.ts'

export const outbox = defineCommand({
  name: 'outbox',
  summary: 'List the mail that has not arrived yet, and why it waits.',
  details: [
    'While "myelin up" runs, mail leaves as soon as its recipient can be reached. Signed receipts for other agents are also mail.',
  ],
  options: {
    cancel: {
      kind: 'text',
      value: 'AGENT',
      describes: 'Make dead letters of all mail that waits for this agent.',
    },
    ...agentOptions,
  },
  examples: ['myelin outbox', 'myelin outbox --json', 'myelin outbox --cancel bob'],
  run: async ({ options, environment, output, signal }) => {
    const settings = await loadAgentSettings({ options, environment })
    await using control = await openAgentControl(settings)
    if (options.cancel !== undefined) {
      const { count } = await control.call('outbox-cancel', { to: options.cancel }, signal)
      output.result({ count }, () => [`cancelled: ${count}; see: myelin dead-letters`])
      return 0
    }
    const { recipients } = await control.call('outbox', {}, signal)
    output.result({ recipients }, function* () {
      if (recipients.length === 0) {
        yield 'no mail is waiting'
        return
      }
      yield* output.table(
        [
          ['TO', 'AGENT', 'MAILS', 'BYTES', 'REASON'],
          ...recipients.map(({ agent, name, messages, bytes, reason }) => [
            name === '' ? '-' : printable(name),
            agent,
            String(messages),
            String(bytes),
            printableReason(reason),
          ]),
        ],
        { wrap: 'REASON' },
      )
      if (!control.isDaemon)
        yield `This agent is not running. To send the mail, start it with: ${upCommand(settings)}`
    })
    return 0
  },
})
