// myelin bundle send: sends a message that waits until its recipient can be reached.

import type { AgentChoice, CommandHost, DefineCommand } from '@myelin/command'
import { agentOptions, defineCommand, numberOption, textOrInput } from '@myelin/command'
import type { BundleMethods } from '../protocol.ts'

const hour = 3_600_000
const lifetimeHoursMax = 30 * 24

export interface SendHost extends CommandHost {
  /** The setting `limits.messageBytesMax` of the agent. */
  messageBytesMax(choice: AgentChoice): Promise<number>
}

const define: DefineCommand<SendHost> = defineCommand

export const bundleSend = define({
  name: 'bundle send',
  summary: 'Send a bundle (delay-tolerant networking) to an agent that may be offline.',
  details: [
    'TO is an agent id or name, or the endpoint of any node in the bundle network. The command ends when the bundle is stored here. It leaves when this agent meets a node that can bring it closer. Set dtn.isOn to true in the configuration first.',
  ],
  options: {
    hours: {
      kind: 'text',
      value: 'N',
      describes: 'Discard it after this many hours (default 24).',
    },
    report: { kind: 'flag', describes: 'Request status reports about its delivery.' },
    ...agentOptions,
  },
  operands: {
    to: { describes: 'Agent id or name, or an endpoint such as dtn://gate/box or ipn:7.1.' },
    payload: { describes: 'Text, or - for the standard input.' },
  },
  examples: ['myelin bundle send bob hello', 'myelin bundle send ipn:7.1 - < picture.jpg'],
  run: async ({ operands, options, host, output, signal }) => {
    const hours = numberOption('hours', options.hours, { min: 1, max: lifetimeHoursMax }) ?? 24
    const messageBytesMax = await host.messageBytesMax(options)
    const payload = await textOrInput(operands.payload, messageBytesMax)
    await using control = await host.openAgent<BundleMethods>(options)
    const params = {
      to: operands.to,
      payload,
      lifetimeMs: hours * hour,
      isReported: options.report,
    }
    const sent = await control.call('bundle-send', params, signal)
    output.result(sent, () => [`stored for ${sent.destination}: ${sent.id}`])
    return 0
  },
})
