// Those that wait for a lock get it in turn.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { concatBytes, hexEncode, silentLogger, utf8Encode } from '@myelin/base'
import { encodeCommand, encodeMessage } from '@myelin/consensus'
import { sha256 } from '@myelin/crypto'
import { ClusterFrames } from '../../src/cluster-frames.ts'
import { type Cluster, clusterIn, stores } from './store-scene.ts'

for (const store of stores) {
  test(`${store}: three agents that want a lock all the time get as many turns`, {
    tags: ['slow'],
  }, async () => {
    const { done, ann, ben, cem } = await clusterIn(store)
    const turns = [0, 0, 0]
    let [total, holders] = [0, 0]
    const compete = async (cluster: Cluster, at: number) => {
      while (total < 45) {
        await using _lock = await cluster.lock('printer')
        holders += 1
        await cluster.get('page')
        assert.equal(holders, 1)
        holders -= 1
        turns[at]! += 1
        total += 1
      }
    }
    await done(Promise.all([ann, ben, cem].map(compete)))
    assert.ok(Math.max(...turns) <= 1.5 * Math.min(...turns), `${turns}`)
  })

  test(`${store}: callers get a lock in order, and one that gives up holds up nobody`, async () => {
    const { simulation, done, ann, ben, cem } = await clusterIn(store)
    const heard = new Set()
    ann.watch((event) => 'key' in event && heard.add(event.key))
    const first = await done(ann.lock('printer'))
    const order: string[] = []
    const waits: Promise<unknown>[] = []
    const impatient = new AbortController()
    const wait = async (name: string, cluster: Cluster, signal = new AbortController().signal) => {
      const turn = async () => {
        await using _lock = await cluster.lock('printer', { signal })
        order.push(name)
      }
      waits.push(turn().catch(() => order.push(`${name} gives up`)))
      await simulation.advance(store === 'PBFT' ? 500 : 200)
    }
    await wait('ann 1', ann, impatient.signal)
    await wait('cem 1', cem)
    await wait('cem 2', cem)
    await wait('ben', ben)
    await wait('ann 2', ann)
    // Places are renewed.
    await simulation.advance(6000)
    impatient.abort()
    await simulation.advance(500)
    const all = Promise.all([first[Symbol.asyncDispose](), ...waits])
    await simulation.complete(all, 1000, 'the turns')
    assert.deepEqual(order, ['ann 1 gives up', 'cem 1', 'ben', 'ann 2', 'cem 2'])
    assert.deepEqual([...heard], ['printer'])
  })
}

test('the place of an agent that has disappeared ends within seconds, however long its lock', async () => {
  const { simulation, done, cutOff, ann, ben, cem } = await clusterIn('Raft')
  const first = await done(ann.lock('printer'))
  cem.lock('printer', { ttlMs: 3_600_000 }).catch(() => {})
  await simulation.advance(500)
  cutOff('cem')
  const waiting = ben.lock('printer')
  await done(first[Symbol.asyncDispose]())
  await simulation.complete(waiting, 12_000, 'the turn')
})

test('closing an agent ends its wait, and gives up its place', async () => {
  const { simulation, done, agents, ann, ben, cem } = await clusterIn('an outside store')
  const first = await done(ann.lock('printer'))
  const closed = assert.rejects(cem.lock('printer'), /closed/)
  await simulation.advance(100)
  const waiting = ben.lock('printer')
  await done(Promise.all([agents[2]!.close({ drainMs: 0 }), closed]))
  await done(first[Symbol.asyncDispose]())
  await simulation.complete(waiting, 100, 'the turn')
})

test('a member that holds places, also those of others, stops no lock and takes no turn', {
  tags: ['slow'],
}, async () => {
  const { simulation, done, agents, ann, ben, cem } = await clusterIn('Raft')
  await done(ann.put('page', Uint8Array.of(1)))
  const { leader: to = '' } = await ann.status()
  const liar = agents.find(({ id }) => id !== to)!
  const queue = `myelin/waiting/${hexEncode(sha256(utf8Encode('printer')).subarray(0, 16))}/`
  const frames = new ClusterFrames({ agent: liar, logger: silentLogger })
  const contents = ['nobody', agents[1]!.id].map((name, i) => {
    const place = { key: `${queue}${name}`, owner: liar.id, ttlMs: 86_400_000, nowMs: 0 }
    const data = concatBytes(
      new Uint8Array(16).fill(i + 1),
      encodeCommand({ op: 'lock', ...place }),
    )
    return { kind: 'data', data } as const
  })
  frames.send(to, encodeMessage({ kind: 'propose', from: liar.id, to, term: 0, contents }))
  await simulation.advance(1000)
  const first = await simulation.complete(ann.lock('printer'), 15_000, 'the turn')
  const order: string[] = []
  const waits: Promise<unknown>[] = []
  for (const [name, cluster] of Object.entries({ ben, cem })) {
    const turn = async () => {
      await using _lock = await cluster.lock('printer')
      order.push(name)
      await cluster.get('page')
    }
    waits.push(turn())
    await simulation.advance(500)
  }
  await done(Promise.all([first[Symbol.asyncDispose](), ...waits]))
  assert.deepEqual(order, ['ben', 'cem'])
  // Places that were passed over once cost no more time.
  await simulation.complete(ann.lock('printer'), 2000, 'the turn')
})
