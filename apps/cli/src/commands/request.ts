// myelin request: sends one request and prints its answer.

import {
  agentOptions,
  customOption,
  type DefineCommand,
  defineCommand,
  type Output,
  payloadDetails,
  printable,
  readableNames,
  readPayload,
  timeoutOf,
  timeoutOption,
  usageError,
} from '@myelin/command'
import type { PathOptions } from '@myelin/fabric'
import type { ControlMethods } from '@myelin/node'
import type { CliHost } from '../host.ts'
import { roomOnStdout } from '../messages/heard-message.ts'
import { openSender } from '../messages/open-sender.ts'
import { answerDetails, printAnswer } from '../messages/print-answer.ts'

const define: DefineCommand<CliHost> = defineCommand

export const request = define({
  name: 'request',
  summary: 'Send one request to a peer and print its answer.',
  details: [
    'TO is an agent id, a name or an address that ends in /p2p/<agent id>; the peer must be trusted.',
    ...payloadDetails,
    answerDetails,
    'A streamed answer is printed value by value, and the timeout limits all of it. Without one, a handler at a live peer counts as progress, unless you ask anonymously. Ctrl-C cancels the handler.',
  ],
  options: {
    path: {
      kind: 'text',
      value: 'PATH',
      values: ['auto', 'circuit'],
      describes: 'circuit moves the session with the peer to an onion route first.',
    },
    anonymously: {
      kind: 'flag',
      describes: 'Ask over an onion route, with a credential instead of a name.',
    },
    show: {
      kind: 'text',
      value: 'CAPABILITY',
      repeats: true,
      describes: 'A capability to prove with --anonymously.',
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
  run: async ({ operands, options, environment, host, output, signal }) => {
    const timeoutMs = timeoutOf(options)
    const { to, type } = operands
    const { anonymously, show } = options
    if (anonymously !== show.length > 0)
      throw usageError('--anonymously and --show go together: --anonymously --show weight-sync')
    if (anonymously) {
      // An agent that joined the mesh for this one call would give itself away.
      await using daemon = await host.openDaemon<ControlMethods>(options)
      const messageBytesMax = await host.messageBytesMax(options)
      const isCustom = options.custom
      const payload = await readPayload(type, operands.payload, { isCustom, messageBytesMax })
      const params = { to, type, payload, isCustom, show, timeoutMs }
      return await print(daemon.follow('request-anonymously', params, signal), to, output)
    }
    const about = { request: { options, environment }, to, output, signal }
    const sender = await openSender(about, {
      type,
      written: operands.payload,
      isCustom: options.custom,
    })
    await using control = sender.control
    const message = { to, type, payload: sender.payload, isCustom: options.custom }
    // The daemon checks the path.
    const path = options.path as PathOptions['path']
    const params = { ...message, ...(timeoutMs && { timeoutMs }), ...(path && { path }) }
    const answers = control.follow('request-stream', params, signal)
    return await print(answers, to, output)
  },
})

type Answer = ControlMethods['request']['result']

async function print(
  answers: Promise<AsyncIterator<Answer>>,
  to: string,
  output: Output,
): Promise<number> {
  const waitText = `waiting for the answer of ${printable(to)}; press Ctrl-C to stop`
  let next = await output.waiting(
    answers.then((values) => values.next()),
    waitText,
  )
  const values = await answers
  const flush = () => process.stdout.uncork()
  try {
    for (; next.done !== true; next = await values.next()) {
      // Values that have arrived together share a system call.
      if (process.stdout.writableCorked === 0) {
        process.stdout.cork()
        process.nextTick(flush)
      }
      printAnswer(output, next.value)
      await roomOnStdout()
    }
  } finally {
    flush()
  }
  return 0
}
