// What the reader of a retained topic and its publisher tell each other.

import assert from 'node:assert/strict'
import { AgentKeys } from '@myelin/identity'
import { type FuzzTarget, SeededRandom } from '@myelin/testkit'
import {
  decodeAnswer,
  decodeQuestion,
  encodeAnswer,
  encodeQuestion,
} from '../../../features/topics/src/page-codec.ts'
import { boundsWith, texts } from './bounds.ts'

const from = AgentKeys.generate(new SeededRandom('topics')).agent
const end = { cursor: 7, timeMs: 1_700_000_000_000 }
const items = [{ reason: 'dropped', count: 6 } as const, { ...end, from, body: new Uint8Array(40) }]

export const topicTargets: readonly FuzzTarget[] = [
  {
    name: 'topic-question',
    bounds: boundsWith(),
    samples: () =>
      [end, 'oldest' as const].map((start) =>
        encodeQuestion({ topic: 'a/*', start, mayWait: true }),
      ),
    tokens: texts('*', '/'),
    decode: (input) => {
      const question = decodeQuestion(input)
      if (!question.ok) return undefined
      assert.deepEqual(decodeQuestion(encodeQuestion(question.value)), question)
      return input.length
    },
  },
  {
    name: 'topic-page',
    bounds: boundsWith(),
    samples: () => [encodeAnswer({ items, end, hasMore: true }), encodeAnswer('unknown')],
    decode: (input) => {
      const answer = decodeAnswer(input, from)
      if (!answer.ok) return undefined
      assert.ok(encodeAnswer(answer.value).length <= input.length)
      return input.length
    },
  },
]
