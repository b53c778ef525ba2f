// myelin anycast: sends one request to any worker of a pool, and prints its answer.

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
import type { AnycastOptions } from '@myelin/node'
import { openDaemonControl } from '../agent/agent-control.ts'
import { loadAgentSettings } from '../agent/agent-home.ts'
import { answerDetails, printAnswer } from '../messages/print-answer.ts'

export const anycast = defineCommand({
  name: 'anycast',
  summary: 'Send one request to any agent that serves a topic, and print its answer.',
  details: [
    'Your agent must be running in a mesh. "myelin services" lists the topics. If an agent cannot take the request, another one is asked.',
    ...payloadDetails,
    answerDetails,
  ],
  options: {
    balance: {
      kind: 'text',
      value: 'STRATEGY',
      values: ['nearest', 'in-turn', 'least-busy', 'two-choices', 'consistent-hash'],
      describes: 'How the agent is chosen (default: nearest).',
    },
    key: {
      kind: 'text',
      value: 'KEY',
      describes: 'Requests with the same key go to the same agent.',
    },
    repeatable: {
      kind: 'flag',
      describes: 'Ask another agent also if the first is lost while it works on the request.',
    },
    ...timeoutOption,
    ...customOption,
    ...agentOptions,
  },
  operands: {
    topic: { describes: 'Topic of the pool.' },
    type: { describes: 'Message type.', values: readableNames },
    payload: { describes: 'Text, JSON, or - for the standard input.', optional: true },
  },
  examples: [
    'myelin anycast workers echo hello',
    'myelin anycast workers summarise - --custom --key user-7',
  ],
  run: async ({ operands, options, environment, output, signal }) => {
    const timeoutMs = timeoutOf(options)
    const { topic, type } = operands
    const { key, custom: isCustom, repeatable: isRepeatable } = options
    const settings = await loadAgentSettings({ options, environment })
    const { messageBytesMax } = settings.configuration.limits
    const payload = await readPayload(type, operands.payload, { isCustom, messageBytesMax })
    await using control = await openDaemonControl(settings)
    // The daemon checks the strategy.
    const balance = options.balance as AnycastOptions['balance']
    const pool = { balance, key, isRepeatable }
    const params = { to: topic, type, payload, isCustom, pool, timeoutMs }
    const answer = await output.waiting(
      control.call('request', params, signal),
      `waiting for an answer from ${printable(topic)}; press Ctrl-C to stop`,
    )
    printAnswer(output, answer)
    return 0
  },
})
