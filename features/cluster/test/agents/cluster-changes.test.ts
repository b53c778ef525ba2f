// Watching a cluster: every change in order from a cursor, or a reset.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { homesOf } from '@myelin/fixtures/agents/home-scene'
import { bytes, clusterIn, stores, take, text, told } from './store-scene.ts'

const slow = { tags: ['slow'] }

for (const store of stores) {
  test(`${store}: a reader gets each change from its call on, and goes on at another member`, async () => {
    const { done, ann, ben, cem } = await clusterIn(store)
    await done(ben.put('job/0', bytes('early')))
    const changes = ben.changes({ prefix: 'job/' })
    const { revision } = await done(ann.put('job/1', bytes('a')))
    await done(ann.put('other', bytes('x')))
    await done(ann.put('job/1', bytes('b')))
    await done(ann.put('job/1', bytes('refused'), { if: revision }))
    await done(ann.delete('job/1'))
    await done(ann.put('job/2', bytes('c')))
    const all = await done(take(changes, 4))
    assert.deepEqual(told(all), ['set job/1 a', 'set job/1 b', 'delete job/1', 'set job/2 c'])
    assert.equal(all[0]?.revision, revision)
    const resumed = cem.changes({ prefix: 'job/', after: all[1]?.cursor })
    assert.deepEqual(await done(take(resumed, 2)), all.slice(2))
  })

  test(`${store}: a cursor of another cluster gives a reset, whose cursors are empty until its end`, async () => {
    const [first, second] = [await clusterIn(store, 2), await clusterIn(store, 3)]
    const changes = first.ann.changes()
    await first.done(first.ann.put('a', bytes('first')))
    const { cursor } = (await first.done(changes.next())).value
    const { done, ann } = second
    for (const key of ['a', 'c', 'b']) await done(ann.put(key, bytes(key)))
    for (const after of [cursor, '', 'nonsense']) {
      const read = await done(take(ann.changes({ after }), 4))
      assert.deepEqual(told(read), ['reset', 'set a a', 'set b b', 'set c c'])
      assert.deepEqual(
        read.map(({ cursor }) => cursor === ''),
        [true, true, true, false],
      )
    }
    const [, , , last] = await done(take(ann.changes({ after: '' }), 4))
    await done(ann.delete('a'))
    assert.deepEqual(told(await done(take(ann.changes({ after: last?.cursor }), 1))), ['delete a'])
  })

  test(`${store}: values that go in and out belong to the caller`, async () => {
    const { done, ann, ben } = await clusterIn(store)
    const changes = ann.changes()
    const value = bytes('kept')
    const putting = ann.put('a', value)
    value.fill(0)
    await done(putting)
    ;(await done(ann.get('a')))?.value.fill(0)
    ;(await done(take(changes, 1)))[0]?.value?.fill(0)
    for (const cluster of [ann, ben]) {
      cluster.judge('plan', (judged) => judged.fill(0).length > 0)
      cluster.watch((event) => 'decision' in event && (event.decision.voters as string[]).splice(0))
    }
    const decision = await done(ann.propose('plan', bytes('go'), { timeoutMs: 500 }))
    assert.deepEqual([text(decision.value), Object.keys(decision.votes).length], ['go', 2])
    decision.value.fill(0)
    const [kept] = (await ann.decisions()).values()
    assert.deepEqual([text((await done(ann.get('a')))?.value), text(kept?.value)], ['kept', 'go'])
  })

  test(`${store}: half characters and malformed conditions are refused`, async () => {
    const { done, ann } = await clusterIn(store)
    const calls: (() => Promise<unknown>)[] = [
      () => ann.put('cut \ud83d', bytes('x')),
      () => ann.get('cut \ud83d'),
      () => ann.list('\ud83d'),
      () => ann.put('a', undefined as never),
      () => ann.put('a', bytes('x'), { if: '0' as never }),
      () => ann.put('a', bytes('x'), { ifRevision: 0 } as never),
      () => ann.delete('a', { if: -1 }),
      () => ann.lock('a', { ttlMs: Number.NaN }),
      () => ann.propose('a', bytes('x'), { timeoutMs: -1 }),
    ]
    for (const call of calls) await assert.rejects(done(call()), { kind: 'usage' }, `${call}`)
    assert.deepEqual(await done(ann.list()), [])
  })

  test(`${store}: a reader ends on its signal and when the agent closes, and fails when it leaves`, async () => {
    const { done, agents, ann, ben, cem } = await clusterIn(store)
    const stop = new AbortController()
    const reads = [ann.changes({ signal: stop.signal }).next(), ben.changes().next()]
    const left = assert.rejects(cem.changes().next(), /in no cluster/)
    await done(ann.get('a'))
    stop.abort()
    await done(cem.leave({ isForced: true }))
    await done(agents[1]!.close({ drainMs: 0 }))
    assert.deepEqual(
      (await done(Promise.all(reads))).map(({ done }) => done),
      [true, true],
    )
    await done(left)
  })
}

test('a reader that is too slow for an outside store gets a reset', async () => {
  const { done, ann } = await clusterIn('an outside store')
  const changes = ann.changes()
  for (let i = 0; i <= 1100; i += 1) await ann.put('a', bytes(`${i}`))
  assert.deepEqual(told(await done(take(changes, 2))), ['reset', 'set a 1100'])
})

test('a member that catches up by a snapshot tells what differs', slow, async () => {
  const { simulation, done, cutOff, ann, cem } = await clusterIn('Raft')
  for (const key of ['job/old', 'job/same']) await done(cem.put(key, bytes('1')))
  const heard = new Set()
  cem.watch((event) => 'key' in event && heard.add(event.key))
  const [late, slowly] = [cem.changes({ prefix: 'job/' }), ann.changes({ prefix: 'job/' })]
  cutOff('cem')
  await simulation.advance(60_000)
  await done(ann.put('job/new', bytes('2')))
  await done(ann.delete('job/old'))
  for (let part = 0; part < 50; part += 1)
    await done(
      Promise.all(Array.from({ length: 100 }, () => ann.put('fill', new Uint8Array(8192)))),
    )
  simulation.network.healAll()
  const whole = ['reset job/', 'set job/new 2', 'set job/same 1']
  assert.deepEqual(told(await done(take(late, 3))), whole)
  assert.deepEqual(told(await done(take(slowly, 3))), whole)
  assert.deepEqual([...heard].sort(), ['fill', 'job/new', 'job/old'])
})

test('a cursor holds after a restart', slow, async (t) => {
  const { at, stop, start, ids } = await homesOf(t, ['ann'])
  await at('ann').cluster.start(ids)
  const changes = at('ann').cluster.changes()
  for (const value of ['1', '2', '3']) await at('ann').cluster.put('a', bytes(value))
  const { cursor } = (await changes.next()).value
  await stop('ann')
  await start('ann')
  const resumed = await take(at('ann').cluster.changes({ after: cursor }), 2)
  assert.deepEqual(told(resumed), ['set a 2', 'set a 3'])
})

test('a watcher that rejects harms nothing', async () => {
  const { done, ann } = await clusterIn('Raft')
  ann.watch(() => Promise.reject(new Error('a slip')))
  await done(ann.put('a', bytes('1')))
  assert.deepEqual(await done(ann.list()), ['a'])
})

test('a proposal ends when the majority goes, and when its agent closes', async () => {
  const { simulation, done, cutOff, agents, ann, ben } = await clusterIn('Raft')
  await done(ann.put('a', bytes('1')))
  const alone = assert.rejects(ann.propose('plan', bytes('go'), { timeoutMs: 2000 }), {
    code: 'CONSENSUS_NO_QUORUM',
    message: /has not ended in its time/,
  })
  const closed = assert.rejects(ben.propose('plan', bytes('go'), { timeoutMs: 1e9 }), /closed/)
  await simulation.advance(500)
  cutOff('ann')
  await done(agents[1]!.close({ drainMs: 0 }))
  await simulation.complete(Promise.all([alone, closed]), 11_000, 'the proposals')
})
