// The numbers of publications, and what a subscriber learns of those that it has missed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Fabric } from '@myelin/fabric'
import { defaultPolicy } from '@myelin/guard'
import { SeededRandom } from '@myelin/testkit'
import { inWorld, json, pair, seen, subscribed } from './topic-world.ts'

const dropped = (count: number) => ({ reason: 'dropped', count })
const slow = { tags: ['slow'] }

test('a subscriber learns what it has missed without a session, also of a new topic', () =>
  inWorld(async (world) => {
    const [ann, bob] = await pair(world)
    const got = await subscribed(bob, 'news/*')
    await ann.topics.publish('news/a', 'a', json)
    await world.sleep(500)
    await bob.disconnect(ann.id)
    await world.sleep(500)
    for (const topic of ['news/a', 'news/a', 'news/b', 'other'])
      await ann.topics.publish(topic, 0, json)
    await bob.connect(ann.id)
    await world.sleep(500)
    assert.deepEqual(got.missed(), [
      ['news/a', 'dropped', 2],
      ['news/b', 'dropped', 1],
    ])
    for (const text of ['b', 'c']) await ann.topics.publish('news/a', text, json)
    await world.sleep(500)
    assert.deepEqual(got.rows(), [
      ['a', 1],
      ['b', 4, dropped(2)],
      ['c', 5],
    ])
    assert.equal(got.gaps[0]?.from, ann.id)
    assert.match(bob.metrics.text(), /myelin_topic_gaps_total\{reason="dropped"\} 2/)
  }))

for (const how of ['restart', 'crash'])
  test(`after its own ${how}, a subscriber learns what it has missed`, () =>
    inWorld(async (world) => {
      const [ann, first] = await pair(world)
      const before = await subscribed(first, 'news')
      for (const at of [1, 2, 3]) await ann.topics.publish('news', at, json)
      await world.sleep(3000)
      if (how === 'crash') world.crash(first)
      else {
        before[Symbol.dispose]()
        await first.close()
      }
      for (const at of [4, 5]) await ann.topics.publish('news', at, json)
      const bob = await world.start('bob')
      await bob.connect(ann.id)
      const got = await subscribed(bob, 'news')
      await world.sleep(60_000)
      assert.deepEqual(got.missed(), [['news', 'dropped', 2]])
    }))

for (const isHidden of [false, true])
  test(`a subscriber that restarts calls its publisher${isHidden ? ' unless it hides it' : ''}`, () =>
    inWorld(async (world) => {
      const [ann, first] = await pair(world)
      await first.join(await (await world.start('idle')).invite())
      await subscribed(first, 'news/*')
      await ann.topics.publish('news/ai', 1, json)
      await world.sleep(3000)
      await first.close()
      await ann.topics.publish('news/ai', 2, json)
      const bob = await world.start('bob', { listen: [] })
      ;(bob as unknown as { fabric: Fabric }).fabric.hiding.sources.push(() => isHidden)
      await subscribed(bob, 'other')
      await world.sleep(1000)
      assert.deepEqual(bob.peers(), [])
      const got = await subscribed(bob, 'news/*')
      await world.sleep(1000)
      await ann.topics.publish('news/ai', 3, json)
      await world.sleep(1000)
      assert.deepEqual(
        [bob.peers().map(({ agent }) => agent), got.rows()],
        isHidden ? [[], []] : [[ann.id], [[3, 3, { reason: 'dropped', count: 1 }]]],
      )
    }))

test("a publisher's restart is one gap without a count", () =>
  inWorld(async (world) => {
    const [first, bob] = await pair(world)
    const got = await subscribed(bob, 'news')
    await first.topics.publish('news', 'a', json)
    await first.topics.publish('news', 'b', { ...json, priority: 'low' })
    await first.close()
    const ann = await world.start('ann')
    await ann.topics.publish('news', 'c', json)
    await world.sleep(500)
    assert.deepEqual(got.rows(), [
      ['a', 1],
      ['b', 2],
      ['c', 1, { reason: 'reset' }],
    ])
    assert.deepEqual(got.missed(), [['news', 'reset', undefined]])
  }))

test('a subscriber that was skipped learns of it when it reads again', slow, () =>
  inWorld(async (world) => {
    const [ann, bob] = await pair(world)
    const got = seen()
    const held = Promise.withResolvers<void>()
    const handle: typeof got.handle = (one) => {
      got.handle(one)
      return held.promise
    }
    await bob.topics.subscribe('news', handle, got.options).ready
    let [published, skipped] = [0, 0]
    for (; skipped < 3; published += 1)
      skipped += (
        await ann.topics.publish('news', new Uint8Array(2 ** 19), { ifUnheard: 'ignore' })
      ).failed.length
    held.resolve()
    await world.sleep(20_000)
    assert.deepEqual(got.missed(), [['news', 'dropped', 3]])
    assert.equal(got.publications.at(-1)?.number, published - 3)
  }),
)

test('priorities, types, isFor and new subscriptions make no gap', () =>
  inWorld(async (world) => {
    const [ann, bob] = await pair(world)
    await ann.topics.publish('news', 0, json)
    const first = await subscribed(bob, 'news')
    const ways = [
      { priority: 'low' },
      {},
      { isFor: () => false },
      { priority: 'critical' },
      { isFor: () => true },
      {},
    ] as const
    await Promise.all(
      ways.map((way, at) => ann.topics.publish('news', at + 2, { ...json, ...way })),
    )
    await world.sleep(500)
    assert.deepEqual(
      first.rows().sort(),
      [2, 3, 5, 6, 7].map((at) => [at, at]),
    )
    first[Symbol.dispose]()
    await world.sleep(500)
    await ann.topics.publish('news', new Uint8Array(1), { ifUnheard: 'ignore' })
    await ann.topics.publish('news', 9, json)
    const second = await subscribed(bob, 'news')
    await ann.topics.publish('news', 10, json)
    await world.sleep(500)
    assert.deepEqual([second.rows(), first.gaps, second.gaps], [[[10, 10]], [], []])
  }))

for (const side of ['publisher', 'subscriber'])
  test(`what the rules of the ${side} forbid for a while is no gap`, () =>
    inWorld(async (world) => {
      const policy = {
        ...defaultPolicy,
        narrow: { sends: ['*'], receives: ['*'], resources: ['topic/other'] },
      }
      const [ann, bob] = [
        await world.start('ann', { policy }),
        await world.start('bob', { policy }),
      ]
      await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
      const got = await subscribed(bob, 'news')
      const [owner, limited] = side === 'publisher' ? [ann, bob] : [bob, ann]
      for (const [at, role] of ['member', 'narrow', 'member'].entries()) {
        await owner.trust.add({ agent: limited.id, roles: [role], source: 'manual', addedMs: 0 })
        await world.sleep(500)
        await bob.connect(ann.id)
        await world.sleep(500)
        await ann.topics.publish('news', at + 1, json)
        await world.sleep(500)
      }
      assert.deepEqual(
        [got.rows(), got.gaps],
        [
          [
            [1, 1],
            [3, 3],
          ],
          [],
        ],
      )
    }))

test('more topics than a publisher counts make no gap', slow, () =>
  inWorld(async (world) => {
    const [ann, bob] = await pair(world)
    const got = await subscribed(bob, '*')
    for (let at = 0; at < 10_000; at += 1) await ann.topics.publish(`t/${at % 5000}`, at, json)
    await world.sleep(20_000)
    assert.deepEqual([got.publications.length, got.gaps], [10_000, []])
    assert.equal(got.publications.at(-1)?.number, 1, 'the topic has begun again')
  }),
)

for (const seed of [1, 2, 3])
  test(`each publication arrives with its number or is counted in a gap (seed ${seed})`, slow, () =>
    inWorld(
      async (world) => {
        const random = new SeededRandom(seed)
        const { network } = world.simulation
        const [ann, bob] = await pair(world)
        bob.sessions.keep(ann.id)
        const got = await subscribed(bob, 'news/*')
        const numbers = new Map<string, number>()
        for (let step = 0; step < 150; step += 1) {
          const topic = `news/${Math.floor(random.between(0, 3))}`
          const priority = random.chance(0.2) ? 'high' : 'normal'
          const padding = 'x'.repeat(random.chance(0.1) ? 2000 : 0)
          for (let left = random.between(1, 40); left > 0; left -= 1) {
            numbers.set(topic, (numbers.get(topic) ?? 0) + 1)
            await ann.topics.publish(topic, [numbers.get(topic), padding], { ...json, priority })
          }
          if (random.chance(0.08)) network.breakOne()
          if (random.chance(0.05)) network.partition('ann', 'bob')
          if (random.chance(0.3)) network.healAll()
          if (random.chance(0.6))
            await world.sleep(random.exponential(random.chance(0.1) ? 90_000 : 200))
        }
        network.healAll()
        await world.sleep(600_000)
        for (const { payload, number } of got.publications)
          assert.equal(number, (payload as number[])[0])
        assert.ok(got.gaps.length > 0, 'something was lost')
        for (const [topic, published] of numbers) {
          const arrived = got.publications.filter((one) => one.topic === topic).length
          const gaps = got.gaps.filter((one) => one.topic === topic)
          assert.equal(
            gaps.reduce((sum, { count = 0 }) => sum + count, arrived),
            published,
          )
        }
      },
      { seed },
    ),
  )
