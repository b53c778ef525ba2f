import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  decodePublication,
  decodeSubscriptions,
  encodePublication,
  encodeSubscriptions,
} from '../src/topics/publication-codec.ts'
import { isTopicPattern, TopicTable } from '../src/topics/topic.ts'

const plain = { noNullPrototype: true }
const segment = fc.constantFrom('a', 'b', 'news', 'x-1')
const topic = fc.array(segment, { minLength: 1, maxLength: 4 }).map((parts) => parts.join('/'))
const pattern = fc.oneof(
  topic,
  topic.map((name) => `${name}/*`),
  fc.constant('*'),
)

test('publications and subscriptions survive the wire', async () => {
  const type = fc.constantFrom('data', 'status-update')
  const publication = fc.record({ topic, type, payload: fc.uint8Array() }, plain)
  await fc.assert(
    fc.property(publication, (frame) => {
      assert.deepEqual(decodePublication(encodePublication(frame)), { ok: true, value: frame })
    }),
  )
  const subscriptions = fc.record(
    {
      kind: fc.constantFrom('whole' as const, 'added' as const, 'removed' as const),
      epoch: fc.constant('0011223344556677'),
      version: fc.maxSafeNat(),
      patterns: fc.array(pattern),
    },
    plain,
  )
  await fc.assert(
    fc.property(subscriptions, (frame) => {
      assert.deepEqual(decodeSubscriptions(encodeSubscriptions(frame)), { ok: true, value: frame })
    }),
  )
})

test('any bytes of a peer are decoded or refused, never thrown at', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 80 }), (bytes) => {
      decodePublication(bytes)
      const frame = decodeSubscriptions(bytes)
      if (frame.ok) assert.ok(frame.value.patterns.every(isTopicPattern))
    }),
    { numRuns: 2000 },
  )
})

test('the table finds whom a plain comparison of all patterns finds, each once', async () => {
  const listeners = fc.array(fc.tuple(pattern, fc.nat({ max: 5 })))
  await fc.assert(
    fc.property(listeners, listeners, topic, (added, removed, name) => {
      const table = new TopicTable<number>()
      const model = new Map<string, [string, number]>()
      for (const entry of added) {
        table.add(...entry)
        model.set(entry.join(' '), entry)
      }
      for (const entry of removed) {
        table.remove(...entry)
        model.delete(entry.join(' '))
      }
      const fits = ([wanted]: [string, number]) =>
        wanted === name || (wanted.endsWith('*') && name.startsWith(wanted.slice(0, -1)))
      const expected = new Set([...model.values()].filter(fits).map(([, listener]) => listener))
      assert.deepEqual([...table.of(name)].toSorted(), [...expected].toSorted())
      assert.equal(table.size, new Set([...model.values()].map(([wanted]) => wanted)).size)
    }),
  )
})
