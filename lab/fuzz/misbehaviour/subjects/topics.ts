// The agent retains a topic, which Ben reads. Faulty peers send changed questions of readers.

import assert from 'node:assert/strict'
import { encodeQuestion } from '../../../../features/topics/src/page-codec.ts'
import { inTheEnd, type OpenSubject, some } from '../subject.ts'

export const openTopics: OpenSubject = async (scene) => {
  const { ben } = scene.cast
  await scene.agent.topics.retain('kept/*')
  for (const start of ['oldest', 'now', { cursor: 1, timeMs: 1 }] as const)
    scene.wiretap.add('topic-read', encodeQuestion({ topic: 'kept/*', start, mayWait: false }))
  const check = () =>
    inTheEnd('a retained topic', async () => {
      const { cursor = 0 } = await scene.agent.topics.publish('kept/news', some)
      const terms = { from: scene.agent.id, name: `${cursor}`, after: cursor - 1 }
      using reader = await ben.topics.inbox('kept/*', terms)
      const taken = await reader.next({ timeoutMs: 5000 })
      assert.deepEqual([taken?.cursor, taken?.gap], [cursor, undefined])
    })
  return { generators: [], check }
}
