// myelin topic forget: deletes a retained topic, or the cursor of a reader.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { TopicMethods } from '../protocol.ts'

export const topicForget = defineCommand({
  name: 'topic forget',
  summary: 'Delete a retained topic, or the cursor of one of its readers.',
  options: {
    reader: {
      kind: 'text',
      value: 'NAME',
      describes: 'Delete only the cursor and the dead letters of this reader.',
    },
    ...agentOptions,
  },
  operands: { topic: { describes: 'The topic or prefix, as "myelin topic list" shows it.' } },
  examples: ["myelin topic forget 'news/*'", "myelin topic forget 'news/*' --reader default"],
  run: async ({ operands: { topic }, options, host, output, signal }) => {
    const { reader } = options
    await using agent = await host.openAgent<TopicMethods>(options)
    await agent.call('topic-forget', { topic, reader }, signal)
    const what = reader === undefined ? topic : `the reader ${reader} of ${topic}`
    output.result({ topic, reader }, () => [`forgot ${printable(what)}`])
    return 0
  },
})
