// myelin publish: sends one message to all subscribers of a topic.

import { setTimeout as delay } from 'node:timers/promises'
import { MyelinError, shellWord } from '@myelin/base'
import {
  agentNaming,
  agentOptions,
  customOption,
  defineCommand,
  payloadDetails,
  printable,
  printableReason,
  readableNames,
  readPayload,
  timeoutOf,
  timeoutOption,
} from '@myelin/command'
import { openCallerControl } from '../agent/agent-control.ts'
import { loadAgentSettings } from '../agent/agent-home.ts'

/** How long an agent that starts for this command gets to meet the members of its mesh. */
const meetingMs = 4000

export const publish = defineCommand({
  name: 'publish',
  summary: 'Send a message to all subscribers of a topic.',
  details: [
    'The message reaches trusted peers that are running and subscribe to TOPIC or to a prefix of it; see "myelin subscribe". The command fails if none receives it.',
    ...payloadDetails,
  ],
  options: {
    type: {
      kind: 'text',
      short: 't',
      value: 'TYPE',
      values: readableNames,
      describes: 'Message type (default data).',
    },
    ...timeoutOption,
    ...customOption,
    ...agentOptions,
  },
  operands: {
    topic: { describes: 'Topic, such as news/ai.' },
    payload: { describes: 'Text, JSON, or - for the standard input.', optional: true },
  },
  examples: [
    'myelin publish news/ai "a new paper"',
    'myelin publish work/status \'{"state":"ready"}\' --type status-update',
  ],
  run: async ({ operands, options, environment, output, signal }) => {
    const timeoutMs = timeoutOf(options)
    const { topic } = operands
    const { type = 'data' } = options
    const settings = await loadAgentSettings({ options, environment })
    const { messageBytesMax } = settings.configuration.limits
    const limits = { isCustom: options.custom, messageBytesMax }
    const payload = await readPayload(type, operands.payload, limits)
    await using control = await openCallerControl(settings, () => delay(meetingMs, 0, { signal }))
    const publication = { topic, type, payload, isCustom: options.custom }
    const published = control.call(
      'publish',
      { ...publication, ...(timeoutMs && { timeoutMs }) },
      signal,
    )
    const outcome = await output
      .waiting(published, 'waiting for trusted peers to receive it; press Ctrl-C to stop')
      .catch((error: unknown) => {
        throw unheard(error, topic)
      })
    const nameOf = await agentNaming(control, output)
    output.result({ topic, type, ...outcome }, () => [
      ...(outcome.cursor === undefined ? [] : [`stored under the cursor ${outcome.cursor}`]),
      `subscribers of ${printable(topic)} that received it: ${outcome.delivered}`,
      ...outcome.failed.map(
        ({ agent, reason }) => `not received by ${nameOf(agent)}: ${printableReason(reason)}`,
      ),
    ])
    const isLost = outcome.delivered === 0 && outcome.cursor === undefined
    return isLost && outcome.failed.length > 0 ? 1 : 0
  },
})

/** The error of the fabric suggests an API option. Here the message suggests a command instead. */
function unheard(error: unknown, topic: string): unknown {
  if (!(error instanceof MyelinError) || error.code !== 'FABRIC_NO_SUBSCRIBER') return error
  const fault = error.data?.problem ?? error.message
  const mend = `start a subscriber first: myelin subscribe ${shellWord(topic)}`
  return new MyelinError(error.code, `${fault}; ${mend}`, { kind: error.kind, cause: error })
}
