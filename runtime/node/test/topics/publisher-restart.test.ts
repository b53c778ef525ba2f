// The first publication of a publisher that has restarted.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'
import { inWorld, json, pair, subscribed } from './topic-world.ts'

for (const how of ['restart', 'crash'])
  test(`after a ${how}, the first publications reach all subscribers in order`, () =>
    inWorld(async (world) => {
      const [first, bob] = await pair(world)
      const cid = await world.start('cid')
      await cid.join(await first.invite({ roles: ['member'] }), { roles: ['member'] })
      const all = [await subscribed(bob, 'news/*'), await subscribed(cid, '*')]
      await world.sleep(500)
      if (how === 'crash') world.crash(first)
      else await first.close()
      const ann = await world.start('ann')
      await ann.connect(bob.id)
      const topics = ['news/a', 'news/a', 'news/b', 'news/a']
      const outcomes = await Promise.all(topics.map((one, at) => ann.topics.publish(one, at, json)))
      await world.sleep(500)
      for (const { delivered } of outcomes) assert.equal(delivered, 2)
      for (const one of all)
        assert.deepEqual(one.rows(), [
          [0, 1],
          [1, 2],
          [2, 1],
          [3, 3],
        ])
    }))

test('a publisher waits for a subscriber that it cannot call', () =>
  inWorld(async ({ start, sleep }) => {
    const [first, bob] = [await start('ann'), await start('bob', { listen: [] })]
    await bob.join(await first.invite({ roles: ['member'] }), { roles: ['member'] })
    await subscribed(bob, 'news')
    await first.close()
    const ann = await start('ann')
    const publishing = ann.topics.publish('news', 1, json)
    await sleep(2000)
    await bob.connect(ann.id)
    assert.equal((await publishing).delivered, 1)
  }))

test('a subscriber that is gone delays one publication of its topic, also over restarts', () =>
  inWorld(async (world) => {
    let [ann, bob] = await pair(world)
    await subscribed(bob, 'news')
    await bob.close()
    const delays: boolean[] = []
    for (let run = 0; run < 2; run += 1) {
      await ann.close()
      ann = await world.start('ann')
      for (const topic of ['other', 'news', 'news']) {
        const startMs = world.simulation.nowMs
        await ann.topics.publish(topic, 1, json)
        delays.push(world.simulation.nowMs > startMs)
        assert.ok(world.simulation.nowMs - startMs < 6000)
      }
    }
    assert.deepEqual(delays, [false, true, false, false, false, false])
  }))

test('a peer that the agent hides is neither called nor stored', () =>
  inWorld(async (world) => {
    const stored = async () =>
      utf8Decode((await world.simulation.host('ann').store.get('myelin-topics.json')) as Uint8Array)
    const [first, bob] = await pair(world)
    await subscribed(bob, 'news')
    await subscribed(first, 'other')
    await first.close()
    assert.ok((await stored())?.includes(bob.id))
    const ann = await world.start('ann')
    ;(ann as unknown as { fabric: Fabric }).fabric.hiding.sources.push(() => true)
    assert.equal((await ann.topics.publish('news', 1, json)).delivered, 0)
    assert.deepEqual(ann.peers(), [])
    await ann.close()
    assert.deepEqual(JSON.parse((await stored()) ?? ''), {})
  }))

test('damaged records do not keep an agent from publishing and subscribing', () =>
  inWorld(async (world) => {
    const [first, bob] = await pair(world)
    await first.close()
    const odd = { epoch: 'x', floor: 0, since: [1, [2]], sequences: [[-1], null], resets: 3 }
    const records = { [`subscriber ${bob.id}`]: [7, ''], [`publisher ${bob.id}`]: odd, x: 1 }
    for (const text of ['damaged', 'null', '[1]', JSON.stringify(records)]) {
      await world.simulation.host('ann').store.put('myelin-topics.json', utf8Encode(text))
      await using ann = await world.start('ann')
      await ann.connect(bob.id)
      const got = await subscribed(ann, 'news')
      await bob.topics.publish('news', 1, json)
      await world.sleep(100)
      assert.deepEqual([got.publications.length, got.gaps], [1, []])
    }
  }))
