// myelin request: sends one request and prints its answer.

import { MyelinError } from '@myelin/base'
import {
  agentOptions,
  customOption,
  defineCommand,
  payloadDetails,
  printable,
  readableNames,
  readPayload,
  timeoutOf,
  timeoutOption,
} from '@myelin/command'
import type { PathOptions } from '@myelin/fabric'
import type { ControlMethods } from '@myelin/node'
import type { AgentControl } from '../agent/agent-control.ts'
import { roomOnStdout } from '../messages/heard-message.ts'
import { answerDetails, printAnswer } from '../messages/print-answer.ts'
import { loadSenderSettings, openSenderControl } from '../messages/sender-control.ts'

export const request = defineCommand({
  name: 'request',
  summary: 'Send one request to a peer and print its answer.',
  details: [
    'TO is an agent id, a name or an address that ends in /p2p/<agent id>; the peer must be trusted.',
    ...payloadDetails,
    answerDetails,
    'A streamed answer is printed value by value, and the timeout limits all of it. Ctrl-C cancels the handler.',
  ],
  options: {
    path: {
      kind: 'text',
      value: 'PATH',
      values: ['auto', 'circuit'],
      describes: 'circuit moves the session with the peer to an onion route first.',
    },
    ...timeoutOption,
    ...customOption,
    ...agentOptions,
  },
  operands: {
    to: { describes: 'Agent id, name or address with /p2p/.' },
    type: { describes: 'Message type.', values: readableNames },
    payload: { describes: 'Text, JSON, or - for the standard input.', optional: true },
  },
  examples: ['myelin request bob echo hello', 'myelin request bob ping --timeout-ms 500'],
  run: async ({ operands, options, environment, output, signal }) => {
    const timeoutMs = timeoutOf(options)
    const { to, type } = operands
    const settings = await loadSenderSettings({ options, environment })
    const { messageBytesMax } = settings.configuration.limits
    const limits = { isCustom: options.custom, messageBytesMax }
    const payload = await readPayload(type, operands.payload, limits)
    const about = { request: { options, environment }, to, output, signal }
    await using control = await openSenderControl(settings, about)
    const message = { to, type, payload, isCustom: options.custom }
    // The daemon checks the path.
    const path = options.path as PathOptions['path']
    const params = { ...message, ...(timeoutMs && { timeoutMs }), ...(path && { path }) }
    const values = answersOf(control, params, signal)
    const waitText = `waiting for the answer of ${printable(to)}; press Ctrl-C to stop`
    let next = await output.waiting(values.next(), waitText)
    for (; next.done !== true; next = await values.next()) {
      printAnswer(output, next.value)
      await roomOnStdout()
    }
    return 0
  },
})

async function* answersOf(
  control: AgentControl,
  params: ControlMethods['request']['params'],
  signal: AbortSignal,
): AsyncGenerator<ControlMethods['request']['result']> {
  const values = await control.follow('request-stream', params, signal).catch((error: unknown) => {
    // A daemon of release 0.1 does not know the method. Nothing has been sent at this point.
    if (control.isDaemon && error instanceof MyelinError && error.kind === 'usage') return undefined
    throw error
  })
  yield* values ?? [await control.call('request', params, signal)]
}
