// The methods of retained topics. Programs read them with the door's operation `read`. Pure.

import { about, anyText, count, listOf, optional, record } from '@myelin/base/check'
import {
  agentId,
  type MethodDeclarations,
  type MethodsOf,
  shortText,
} from '@myelin/feature/methods'

const topic = about('A topic, or a prefix such as `news/*`.', shortText)
const retention = record(
  {
    topic: anyText,
    bytesMax: count,
    keepMs: count,
    first: about('The cursor of the oldest publication.', optional(count)),
    last: about('The cursor of the newest publication.', optional(count)),
    bytes: optional(count),
  },
  'RetainedTopic',
)
const reader = record(
  {
    topic: anyText,
    name: anyText,
    from: optional(agentId),
    cursor: about('It has ended all publications up to this cursor.', count),
    missed: about('The publications in all its gaps.', count),
    deadLetters: count,
    deadLettersDropped: about('The dead letters that had to make room for newer ones.', count),
  },
  'TopicReaderInfo',
)

export const topicMethods = {
  'topic-retain': {
    describes:
      'Stores from now on what this agent publishes under a topic or a prefix, within limits of size and age.',
    caller: 'whole',
    params: { topic, bytesMax: optional(count), keepMs: optional(count) },
    member: { name: 'retain', args: ['topic'] },
  },
  'topic-list': {
    describes: 'Lists the topics that this agent retains, and the readers whose cursors it stores.',
    caller: 'whole',
    params: {},
    result: record({ topics: listOf(retention), readers: listOf(reader) }),
    member: { name: 'retained' },
  },
  'topic-forget': {
    describes:
      'Stops retaining a topic and deletes it. With `reader`, it deletes only the cursors and dead letters of that name.',
    caller: 'whole',
    params: { topic, reader: optional(shortText) },
    member: { name: 'forget', args: ['topic'] },
  },
} as const satisfies MethodDeclarations

export type TopicMethods = MethodsOf<typeof topicMethods>
