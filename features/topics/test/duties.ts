// Retained topics in the suite of duties (spec/duties.md).

import type { Machine, Use } from '@myelin/fixtures/duties'
import { createAgentForTask } from '@myelin/node'

const path = 'features/topics/test/sqlite.e2e.test.ts'
const topicsAt = async (at: Machine) => (await at.call('topic-list', {})).topics

export const uses: readonly Use[] = [
  {
    title: 'Retained topics',
    feature: 'topics',
    play: {
      scene: 'four',
      work: async (at, word) => {
        await at.call('topic-retain', { topic: word })
        await at.ok('publish', word, 'hello')
      },
      read: async (at) => (await topicsAt(at)).flatMap(({ topic, last }) => (last ? [topic] : [])),
    },
    duties: {
      restart: { says: 'Keeps its publications and cursors.' },
      second: {
        says: 'Commands use the running agent. A program is refused.',
        command: ['topic', 'list'],
        prints: /first/,
        program: async ({ ann }) => {
          await using agent = await createAgentForTask({ home: ann.home })
          await agent.topics.retain('second')
        },
        refusal: /another process has "topics"/,
      },
      health: {
        says: 'Shows gaps, dead letters, and readers that cannot reach their publisher.',
        shownBy: {
          path: 'features/topics/test/store-suite.ts',
          title: 'what the size has dropped is a gap with its exact count',
        },
      },
      backup: { says: 'Saves the publications and cursors.' },
      restore: {
        says: 'Its cursors continue far higher, and readers get a gap.',
        outcome: 'goes on',
      },
      members: { doesNotApply: 'A topic has no members.' },
      removal: {
        says: 'The rights of a reader are checked at each read.',
        shownBy: { path, title: 'a publisher gives a reader only what its roles let it receive' },
      },
      end: { says: 'Deletes its publications and cursors.' },
    },
  },
]
