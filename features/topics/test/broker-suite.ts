// What a retained topic does only in NATS and Redis.

import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { type BrokerKind, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { eventually } from '@myelin/testkit'
import { storeSuite } from './store-suite.ts'
import { payloadsOf, publish, take, topicScene } from './topic-scene.ts'

export async function brokerSuite(kind: BrokerKind): Promise<void> {
  const server = await sharedServer(kind)
  const options = { skip: kind.skip, timeout: 90_000 }
  storeSuite(server?.url, kind.skip)

  test(
    'the broker keeps it sealed, for several publishers that may be away',
    options,
    async (t) => {
      const { ann, bob, boot, folder, topics } = await topicScene(t, server.url)
      const stranger = await boot('cem')
      for (const agent of [ann, bob, stranger]) {
        await agent.topics.retain('mergers/*')
        await publish(agent, 'mergers/acme', `secret of ${agent.name}`)
      }
      await publish(ann, 'mergers/acme', 'last')
      await ann.close()
      const taken = await take(await bob.topics.inbox('mergers/acme'), 3)
      assert.deepEqual(
        taken.map(({ from, payload, gap }) => [from, payload, gap]),
        [
          [ann.id, 'secret of ann', undefined],
          [bob.id, 'secret of bob', undefined],
          [ann.id, 'last', { reason: 'forbidden', count: 1 }],
        ],
      )
      const files = readdirSync(server.folder, { recursive: true, withFileTypes: true })
      const stored = files
        .filter((one) => one.isFile())
        .map((one) => readFileSync(join(one.parentPath, one.name)))
      assert.ok(stored.some((bytes) => bytes.includes('topics')))
      assert.ok(!stored.some((bytes) => /secret of|mergers/.test(bytes.toString('latin1'))))
      const keyFile = join(folder, 'other.key')
      writeFileSync(keyFile, 'a7'.repeat(32))
      const other = await boot('dia', { topics: { ...topics, keyFile } })
      await assert.rejects(
        (await other.topics.inbox('mergers/*')).next(),
        /the same topics\.keyFile/,
      )
    },
  )

  test('a publisher creates a stream again that another has deleted', options, async (t) => {
    const { ann, bob } = await topicScene(t, server.url)
    for (const agent of [ann, bob]) await agent.topics.retain('news')
    await publish(ann, 'news', 'old')
    await bob.topics.forget('news')
    const numbers = Array.from({ length: 200 }, (_, at) => at)
    await publish(ann, 'news', ...numbers)
    assert.deepEqual(payloadsOf(await take(await bob.topics.inbox('news'), 200)), numbers)
  })

  test('a reader outlasts the broker, and learns that it has lost its data', options, async (t) => {
    await using own = await kind.start()
    const { ann, bob } = await topicScene(t, own.url)
    await ann.topics.retain('news')
    await publish(ann, 'news', 1)
    const reader = await bob.topics.inbox('news')
    await take(reader, 1)
    await own.kill()
    await assert.rejects(publish(ann, 'news', 'never'))
    await own.start()
    await eventually(() => publish(ann, 'news', 2).catch(() => false), { withinMs: 40_000 })
    assert.deepEqual(payloadsOf(await take(reader, 1)), [2])
    reader[Symbol.dispose]()
    await own.kill()
    own.wipe()
    await own.start()
    await eventually(() => publish(ann, 'news', 3).catch(() => false), { withinMs: 40_000 })
    await publish(ann, 'news', 4, 5)
    const taken = await take(await bob.topics.inbox('news'), 3)
    assert.deepEqual([payloadsOf(taken), taken[0]?.gap], [[3, 4, 5], { reason: 'reset' }])
  })
}
