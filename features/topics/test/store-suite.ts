// What a retained topic does in every store.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { payloadsOf, publish, take, topicScene } from './topic-scene.ts'

export function storeSuite(url?: string, skip: string | false = false): void {
  const options = { skip, timeout: 60_000 }

  test('a reader resumes after a restart of either side', options, async (t) => {
    let { ann, bob, boot } = await topicScene(t, url)
    await ann.topics.retain('news/*')
    assert.deepEqual(await publish(ann, 'news/ai', 1, 2), [
      { delivered: 0, failed: [], cursor: 1 },
      { delivered: 0, failed: [], cursor: 2 },
    ])
    const [first] = await take(await bob.topics.inbox('news/*', { from: 'ann' }), 1)
    const { topic, type, payload, from, cursor, attempts, gap } = first ?? assert.fail()
    assert.deepEqual(
      [topic, type, payload, from, cursor, attempts, gap],
      ['news/ai', 'json', 1, ann.id, 1, 0, undefined],
    )
    await bob.close()
    await publish(ann, 'news/ml', 3)
    bob = await boot('bob')
    const reader = await bob.topics.inbox('news/*', { from: ann.id })
    assert.deepEqual(payloadsOf(await take(reader, 2)), [2, 3])
    await ann.close()
    ann = await boot('ann')
    assert.equal((await publish(ann, 'news/ai', 4))[0]?.cursor, 4)
    assert.deepEqual(payloadsOf(await take(reader, 1)), [4])
    assert.equal(await reader.next({ timeoutMs: 100 }), undefined)
  })

  test('a reader gets its topic only, and begins where it asks', options, async (t) => {
    const { ann, bob } = await topicScene(t, url)
    await ann.topics.retain('news/*')
    await publish(ann, 'news/ai', 'a')
    await publish(ann, 'news/ml', 'b')
    const open = (topic: string, name: string, after?: number | 'now') =>
      bob.topics.inbox(topic, { from: ann.id, name, after })
    const readers = [await open('news/ai', 'one'), await open('news/*', 'second', 1)]
    const late = await open('news/*', 'late', 'now')
    await publish(ann, 'news/ai', 'c')
    const taken = await Promise.all([...readers.map((one) => take(one, 2)), take(late, 1)])
    assert.deepEqual(taken.map(payloadsOf), [['a', 'c'], ['b', 'c'], ['c']])
    assert.ok(taken.flat().every(({ gap }) => gap === undefined))
  })

  test('the list shows how far a reader is behind', options, async (t) => {
    const { ann, bob } = await topicScene(t, url)
    await ann.topics.retain('news')
    await publish(ann, 'news', 1, 2, 3, 4)
    using reader = await bob.topics.inbox('news', { from: ann.id })
    const cursor = async () => (await bob.topics.retained()).readers[0]?.cursor
    await take(reader, 1)
    const stuck = await reader.next()
    await take(reader, 2)
    assert.equal(await cursor(), 1)
    await stuck?.refuse()
    assert.equal(await cursor(), 4)
    const [{ first, last, bytes = 0 } = {}] = (await ann.topics.retained()).topics
    assert.deepEqual([first, last, bytes > 0], [1, 4, true])
  })

  test('many publications in flight keep their order', options, async (t) => {
    const { ann, bob } = await topicScene(t, url)
    await ann.topics.retain('log')
    const numbers = Array.from({ length: 1500 }, (_, at) => at)
    await publish(ann, 'log', ...numbers)
    const read = []
    for await (const { payload } of await bob.topics.inbox('log', { from: ann.id }))
      if (read.push(payload) === numbers.length) break
    assert.deepEqual(read, numbers)
  })

  test('large and small publications in flight keep their order', options, async (t) => {
    const { ann, bob } = await topicScene(t, url)
    await ann.topics.retain('drafts')
    const drafts = Array.from({ length: 40 }, (_, at) => `${at} `.padEnd(at % 2 ? 40_000 : 0))
    await publish(ann, 'drafts', ...drafts)
    const taken = await take(await bob.topics.inbox('drafts', { from: ann.id }), drafts.length)
    const numbers = payloadsOf(taken).map(Number)
    assert.deepEqual(numbers, [...drafts.keys()])
  })

  test('what the size has dropped is a gap with its exact count', options, async (t) => {
    const { ann, bob } = await topicScene(t, url)
    await ann.topics.retain('news', { bytesMax: 4096 })
    await publish(ann, 'news', 'first')
    {
      using reader = await bob.topics.inbox('news', { from: ann.id })
      await take(reader, 1)
    }
    for (let count = 0; count < 20; count += 1) await publish(ann, 'news', 'x'.repeat(500))
    const [next] = await take(await bob.topics.inbox('news', { from: ann.id }), 1)
    const count = (next?.cursor ?? 0) - 2
    assert.ok(count >= 12 && count < 20, `${count} are dropped`)
    assert.deepEqual(next?.gap, { reason: 'dropped', count })
    assert.equal((await bob.topics.retained()).readers[0]?.missed, count)
    assert.ok((await bob.health()).lines.some(({ check }) => check === 'gap'))
    await assert.rejects(publish(ann, 'news', 'x'.repeat(5000)), { code: 'TOPIC_INPUT' })
  })

  test('what has expired is not handed out, and is a gap', options, async (t) => {
    const { ann, bob } = await topicScene(t, url)
    await ann.topics.retain('news', { keepMs: 1000 })
    ;(await bob.topics.inbox('news', { from: ann.id }))[Symbol.dispose]()
    await publish(ann, 'news', 'old', 'older')
    await sleep(2200)
    const reader = await bob.topics.inbox('news', { from: ann.id })
    assert.equal((await bob.topics.retained()).readers[0]?.missed, 2)
    await publish(ann, 'news', 'new')
    const [next] = await take(reader, 1)
    assert.deepEqual([next?.payload, next?.gap], ['new', { reason: 'dropped', count: 2 }])
  })

  test(
    'a reader follows a topic that is forgotten and retained by its prefix',
    options,
    async (t) => {
      const { ann, bob } = await topicScene(t, url)
      await ann.topics.retain('news/ai')
      await publish(ann, 'news/ai', 'old')
      {
        using reader = await bob.topics.inbox('news/ai', { from: ann.id })
        await take(reader, 1)
      }
      await ann.topics.forget('news/ai')
      await ann.topics.retain('news/*')
      await publish(ann, 'news/ai', 'new')
      const [next] = await take(await bob.topics.inbox('news/ai', { from: ann.id }), 1)
      assert.deepEqual([next?.payload, next?.gap], ['new', { reason: 'reset' }])
    },
  )

  test('a topic that is not retained is an error of the reader', options, async (t) => {
    const { ann, bob } = await topicScene(t, url)
    using reader = await bob.topics.inbox('nothing', { from: ann.id })
    await assert.rejects(reader.next(), { code: 'TOPIC_UNKNOWN' })
    const late = bob.topics.inbox('nothing', { from: ann.id, after: 'now' })
    await assert.rejects(late, { code: 'TOPIC_UNKNOWN' })
    using _dead = await bob.topics.inbox('neither', { from: ann.id, deadLetters: true })
    assert.deepEqual((await bob.topics.retained()).readers, [])
    await ann.topics.retain('nothing')
    await publish(ann, 'nothing', 1)
    await take(await bob.topics.inbox('nothing', { from: ann.id }), 1)
  })

  test('a reader takes only what the roles of the publisher allow', options, async (t) => {
    const { ann, bob, restrict } = await topicScene(t, url)
    await ann.topics.retain('news/*')
    await publish(ann, 'news/secret', 'no')
    await publish(ann, 'news/ai', 'yes')
    const strict = await restrict(bob, ann)
    const [next] = await take(await strict.topics.inbox('news/*', { from: ann.id }), 1)
    assert.deepEqual([next?.payload, next?.gap], ['yes', { reason: 'forbidden', count: 1 }])
  })
}
