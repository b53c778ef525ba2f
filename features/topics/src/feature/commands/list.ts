// myelin topic list: the retained topics of an agent, and its readers.

import { agentNaming, agentOptions, defineCommand, printable } from '@myelin/command'
import type { TopicMethods } from '../protocol.ts'

export const topicList = defineCommand({
  name: 'topic list',
  summary: 'List the topics that this agent retains, and the cursors of its readers.',
  details: [
    'With --json, the result has topics (topic, bytesMax, keepMs, first, last, bytes) and readers (topic, name, from, cursor, missed, deadLetters, deadLettersDropped).',
  ],
  options: agentOptions,
  examples: ['myelin topic list'],
  run: async ({ options, host, output, signal }) => {
    await using agent = await host.openAgent<TopicMethods>(options)
    const list = await agent.call('topic-list', {}, signal)
    const nameOf = await agentNaming(agent, output)
    const topics = list.topics.map(({ topic, first = '', last = '', bytes, bytesMax, keepMs }) => [
      printable(topic),
      `${first}`,
      `${last}`,
      `${bytes ?? '?'} of ${bytesMax}`,
      `${Number((keepMs / 3_600_000).toFixed(3))}`,
    ])
    const readers = list.readers.map(({ topic, name, from, cursor, missed, ...dead }) => [
      printable(name),
      printable(topic),
      from === undefined ? 'any' : nameOf(from),
      ...[cursor, missed].map(String),
      `${dead.deadLetters}${dead.deadLettersDropped > 0 ? ` (${dead.deadLettersDropped} dropped)` : ''}`,
    ])
    const table = (head: string[], rows: string[][]) =>
      rows.length === 0 ? [] : ['', ...output.table([head, ...rows])]
    const lines = [
      ...table(['TOPIC', 'FIRST', 'LAST', 'BYTES', 'HOURS KEPT'], topics),
      ...table(['READER', 'TOPIC', 'FROM', 'CURSOR', 'MISSED', 'DEAD LETTERS'], readers),
    ].slice(1)
    const none = 'no topic is retained or read; begin with "myelin topic retain TOPIC"'
    output.result(list, () => (lines.length > 0 ? lines : [none]))
    return 0
  },
})
