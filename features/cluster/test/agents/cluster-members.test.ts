// Changes of members and of the leader, and the causes that errors name, in simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeAgent } from '@myelin/node'
import { scene, value } from './cluster-scene.ts'

const slow = { tags: ['slow'] }

const add = (at: NodeAgent, { id }: NodeAgent) => at.cluster.change([{ kind: 'voter', node: id }])
const remove = (at: NodeAgent, { id }: NodeAgent) =>
  at.cluster.change([{ kind: 'remove', node: id }])
const votersAt = async ({ cluster }: NodeAgent) => (await cluster.status()).members.voters
const idsOf = (...some: NodeAgent[]) => some.map(({ id }) => id).sort()
const saying = (text: string) => (error: Error) =>
  error.message.includes(text) || assert.fail(error)

test('adds and removes at once, at one member or at two, all succeed', slow, async () => {
  const { agents, done } = await scene(2, 'crashes', 4)
  const [ann, ben, cem, dan, eve, fay] = agents
  await done(Promise.all([cem, dan, eve, fay].map(({ cluster }) => cluster.start([]))))
  await done(
    Promise.all([add(ann, cem), add(ann, dan), add(ben, eve), add(ben, cem), add(ben, fay)]),
  )
  assert.deepEqual(await votersAt(ben), idsOf(...agents))
  await done(Promise.all([remove(ann, cem), remove(ann, dan), remove(ben, eve), remove(fay, fay)]))
  await done(ben.cluster.put('key', value))
  assert.deepEqual(await votersAt(ben), idsOf(ann, ben))
  await assert.rejects(
    done(fay.cluster.put('key', value)),
    /was removed from its cluster; run: [^;]*$/,
  )
})

test('two Byzantine members add two agents at once', slow, async () => {
  const { agents, ids, done } = await scene(4, 'lies', 2)
  const [ann, ben, , , eve, fay] = agents
  await done(
    Promise.all([eve, fay].map(({ cluster }) => cluster.start(ids, { tolerates: 'lies' }))),
  )
  await done(Promise.all([add(ann, eve), add(ann, fay), add(ben, eve), add(ben, fay)]))
  assert.deepEqual(await votersAt(ben), idsOf(...agents))
  assert.deepEqual((await done(fay.cluster.get('key')))?.value, value)
})

test('a Byzantine member that repeats a change in effect needs no second one', slow, async () => {
  const { agents, done, cut } = await scene(5, 'lies')
  const [ann, ben, cem, dan, eve] = agents
  cut(eve)
  await assert.rejects(done(remove(ben, eve)), saying('the change may still take effect'))
  await done(remove(cem, eve))
  await done(remove(ben, eve))
  assert.deepEqual(await votersAt(ben), idsOf(ann, ben, cem, dan))
})

test('the last voter is not removed, also not by two members at once', slow, async () => {
  const { agents, done } = await scene(2)
  const [ann, ben] = agents
  const outcomes = await done(Promise.allSettled([remove(ann, ben), remove(ben, ann)]))
  const failed = outcomes.flatMap((one) => (one.status === 'rejected' ? [`${one.reason}`] : []))
  assert.equal(failed.length, 1)
  assert.match(`${failed}`, /was removed|no voter would be left/)
  const last = outcomes[0].status === 'fulfilled' ? ann : ben
  await assert.rejects(done(remove(last, last)), /no voter would be left.*cluster leave/)
  await done(last.cluster.put('key', value))
})

test('a member that has only just gone counts as gone', slow, async () => {
  const { agents, done, cut } = await scene(3)
  const [leader, needed, lost] = agents
  cut(lost)
  await assert.rejects(done(remove(leader, needed)), saying(`start or remove ${lost.id}`))
  await assert.rejects(done(remove(needed, leader)), saying(`start or remove ${lost.id}`))
  await done(needed.cluster.put('key', value))
})

test('a learner is not promoted if a voter has gone while it caught up', slow, async () => {
  const { simulation, agents, done, cut } = await scene(3, 'crashes', 1)
  const [ann, ben, cem, dan] = agents
  const swap = ann.cluster.change([
    { kind: 'voter', node: dan.id },
    { kind: 'remove', node: ben.id },
    { kind: 'remove', node: ann.id },
  ])
  const refused = assert.rejects(swap, /no quorum would be left/)
  await simulation.advance(1_000)
  cut(cem)
  await done(dan.cluster.start([]))
  await done(refused)
  assert.deepEqual((await ann.cluster.status()).members.learners, [])
  await done(ben.cluster.put('key', value))
})

test('a change that no member could read is refused', slow, async () => {
  const { agents, done } = await scene(1)
  const [{ cluster, id }] = agents
  await assert.rejects(done(cluster.change([{ kind: 'add' as 'voter', node: id }])), /"kind"/)
  await assert.rejects(done(cluster.change([{ kind: 'voter', node: 'bob' }])), /id of its agent/)
  await done(cluster.change([{ kind: 'remove', node: 'x'.repeat(300) }]))
})

test('a transfer resolves when the member leads, and else says why it cannot', slow, async () => {
  const { agents, done, cut } = await scene(3, 'crashes', 2)
  const [ann, ben, cem, dan, eve] = agents
  await done(dan.cluster.start([]))
  await done(ann.cluster.change([{ kind: 'learner', node: dan.id }]))
  await assert.rejects(done(ann.cluster.transfer(dan.id)), /is a learner/)
  await assert.rejects(done(ben.cluster.transfer(eve.id)), /is no member/)
  await done(cem.cluster.transfer(ben.id))
  assert.equal((await ben.cluster.status()).role, 'leader')
  cut(cem)
  await assert.rejects(done(ben.cluster.transfer(cem.id)), /does not answer/)
  await done(ann.cluster.transfer(ann.id))
  assert.equal((await ann.cluster.status()).role, 'leader')
})

for (const tolerates of ['crashes', 'lies'] as const) {
  test(
    `an error names who is missing, and what may still happen (${tolerates})`,
    slow,
    async () => {
      const { agents, done, cut } = await scene(4, tolerates)
      const [ann, ben, cem, dan] = agents
      cut(cem, dan)
      const put = done(ben.cluster.put('key', value))
      await assert.rejects(put, { code: 'CONSENSUS_NO_QUORUM', message: /takes 3 of 4 voters/ })
      await assert.rejects(put, saying(`${dan.id} does not answer`))
      await assert.rejects(put, /the put may still take effect$/)
      await assert.rejects(done(ann.cluster.get('key')), /does not answer$/)
    },
  )

  test(`calls end when their agent closes (${tolerates})`, slow, async () => {
    const { simulation, agents, ids, done, cut } = await scene(4, tolerates, 2)
    const [ann, , , dan, eve, fay] = agents
    await done(fay.cluster.start(tolerates === 'lies' ? ids : [], { tolerates }))
    cut(dan)
    const calls = [add(ann, eve), ...(tolerates === 'lies' ? [add(ann, fay)] : [])]
    if (tolerates === 'crashes') calls.push(ann.cluster.transfer(dan.id))
    let ended = 0
    for (const call of calls)
      void assert.rejects(call, { code: 'CONSENSUS_CLOSED' }).then(() => (ended += 1))
    await simulation.advance(1_000)
    await done(ann.close({ drainMs: 0 }))
    await simulation.advance(500)
    assert.equal(ended, calls.length)
  })
}

test('an agent that waits to be added blames no majority', slow, async () => {
  const { agents, done } = await scene(1, 'crashes', 1)
  const [ann, ben] = agents
  await done(ben.cluster.start([ann.id]))
  await assert.rejects(done(ben.cluster.get('key')), /waits until a cluster adds it/)
  await done(add(ann, ben))
  assert.deepEqual((await done(ben.cluster.get('key')))?.value, value)
})

test('a follower swaps itself out, and is added again with its old log', slow, async () => {
  const { agents, done } = await scene(3, 'crashes', 1)
  const [ann, ben, cem, dan] = agents
  await done(dan.cluster.start([]))
  await done(
    ben.cluster.change([
      { kind: 'voter', node: dan.id },
      { kind: 'remove', node: ben.id },
    ]),
  )
  await done(cem.cluster.put('later', value))
  assert.deepEqual(await votersAt(cem), idsOf(ann, cem, dan))
  await done(add(cem, ben))
  assert.deepEqual((await done(ben.cluster.get('later')))?.value, value)
})
