// myelin topic retain: stores what the agent publishes under a topic.

import {
  agentOptions,
  defineCommand,
  durationOption,
  numberOption,
  printable,
} from '@myelin/command'
import { bytesMaxMin, keepMsMax } from '../../limits.ts'
import type { TopicMethods } from '../protocol.ts'

export const topicRetain = defineCommand({
  name: 'topic retain',
  summary: 'Store what this agent publishes under a topic, so that readers can resume.',
  details: [
    'At either limit, the oldest publications are deleted. Run it again to change the limits.',
  ],
  options: {
    keep: {
      kind: 'text',
      value: 'TIME',
      describes: 'How long a publication is kept (default: 7d).',
    },
    'bytes-max': { kind: 'text', value: 'N', describes: 'Size of the topic (default: 256 MiB).' },
    ...agentOptions,
  },
  operands: { topic: { describes: "A topic, or a prefix such as 'news/*'." } },
  examples: ["myelin topic retain 'news/*' --keep 30d"],
  run: async ({ operands: { topic }, options, host, output, signal }) => {
    const keepMs = durationOption('keep', options.keep, keepMsMax)
    const bytesMax = numberOption('bytes-max', options['bytes-max'], {
      min: bytesMaxMin,
      max: 10 ** 12 - 1,
    })
    await using agent = await host.openAgent<TopicMethods>(options)
    await agent.call('topic-retain', { topic, keepMs, bytesMax }, signal)
    output.result({ topic }, () => [`${printable(topic)} is retained`])
    return 0
  },
})
