// myelin bundle receive: takes the oldest bundle that has arrived for this agent.

import { base64urlEncode, utf8Decode } from '@myelin/base'
import { agentOptions, defineCommand, printable, timeoutOf, timeoutOption } from '@myelin/command'
import type { BundleMethods } from '../protocol.ts'

export const bundleReceive = defineCommand({
  name: 'bundle receive',
  summary: 'Take the oldest bundle for this agent, or wait for one.',
  options: {
    service: {
      kind: 'text',
      value: 'NAME',
      describes: 'Service name of the endpoint (default box).',
    },
    ...timeoutOption,
    ...agentOptions,
  },
  examples: ['myelin bundle receive', 'myelin bundle receive --service telemetry --json'],
  run: async ({ options, host, output, signal }) => {
    const timeoutMs = timeoutOf(options)
    await using control = await host.openAgent<BundleMethods>(options)
    const { service } = options
    const params = { ...(service && { service }), ...(timeoutMs && { timeoutMs }) }
    const received = await output.waiting(
      control.call('bundle-receive', params, signal),
      'waiting for a bundle; you can stop with Ctrl-C, and later bundles are kept',
    )
    const bytes = received.payload
    const payload = base64urlEncode(bytes)
    const text = utf8Decode(bytes)
    output.result({ ...received, payload }, () => [
      `from ${printable(received.source)}, ${bytes.length} bytes:`,
      text === undefined ? payload : printable(text),
    ])
    return 0
  },
})
