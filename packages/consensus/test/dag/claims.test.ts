import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { decodeBudget, encodeBudget, encodeOwner } from '../../src/index.ts'
import { TestSwarm } from './swarm.ts'

test('a name that one member wants is decided in one exchange of votes', () => {
  verifies('R285')
  const swarm = new TestSwarm()
  swarm.claim('a', 'worker')
  swarm.settle()
  assert.deepEqual(swarm.owners('worker'), ['a', 'a', 'a', 'a'])
})

test('of two members that want a name at once, the same one gets it everywhere', () => {
  const swarm = new TestSwarm()
  for (const id of swarm.ids) swarm.claim(id, 'worker')
  // Each member has seen its own vertex first, so the first votes are split.
  swarm.settle()
  assert.deepEqual(swarm.owners('worker'), [undefined, undefined, undefined, undefined])
  swarm.run()
  const [owner, ...others] = swarm.owners('worker')
  assert.ok(owner !== undefined)
  assert.deepEqual(others, [owner, owner, owner])
})

test('a name goes to another member when its owner gives it up, and not before', () => {
  const swarm = new TestSwarm()
  swarm.claim('a', 'worker')
  swarm.settle()
  assert.equal(swarm.get('b').propose('name/worker', encodeOwner('b')), 'dag_rule_broken')
  assert.equal(typeof swarm.get('a').propose('name/worker', encodeOwner('')), 'object')
  swarm.settle()
  swarm.claim('b', 'worker')
  swarm.settle()
  assert.deepEqual(swarm.owners('worker'), ['b', 'b', 'b', 'b'])
})

/** Members that know a budget of ten, and a way to spend from it. */
function budgetScene() {
  const swarm = new TestSwarm()
  const budget = { owner: 'a', total: 10, spent: 0, note: '' }
  swarm.get('a').propose('budget/gpu', encodeBudget(budget))
  swarm.settle()
  const spend = (id: string, amount: number) => {
    const now = decodeBudget(swarm.get(id).decided('budget/gpu')?.vertex.value ?? new Uint8Array())
    assert.ok(now !== undefined)
    return swarm
      .get(id)
      .propose('budget/gpu', encodeBudget({ ...now, spent: now.spent + amount, note: id }))
  }
  return { swarm, spend }
}

test('a member that is cut off learns later that it has spent, though others have spent since', () => {
  const { swarm, spend } = budgetScene()
  const claim = spend('a', 1)
  // The others get its claim, and it gets nothing.
  swarm.carries = ({ to }) => to !== 'a'
  swarm.settle()
  for (const id of ['b', 'c', 'd']) {
    spend(id, 1)
    swarm.settle()
  }
  const outcomes = () => swarm.readies.flatMap((ready) => ready.outcomes)
  assert.equal(
    outcomes().some(({ vertex }) => vertex === claim),
    false,
  )
  swarm.carries = () => true
  swarm.run(120)
  const outcome = outcomes().find(({ vertex }) => vertex === claim)
  assert.equal(outcome?.isWon, true)
  assert.equal(swarm.get('a').decided('budget/gpu')?.vertex.version, 5)
})

test('a budget is spent once, by whichever members are first', () => {
  const { swarm, spend } = budgetScene()
  assert.equal(typeof spend('b', 6), 'object')
  assert.equal(typeof spend('c', 6), 'object', 'c has not heard of b')
  swarm.run()
  const left = swarm.ids.map((id) => {
    const { value } = swarm.get(id).decided('budget/gpu')?.vertex ?? {}
    return value && decodeBudget(value)?.spent
  })
  assert.deepEqual(left, [6, 6, 6, 6])
  assert.equal(spend('d', 6), 'dag_rule_broken')
})

test('a claim that depends on another one counts only after that', () => {
  const swarm = new TestSwarm()
  const job = swarm.claim('a', 'job')
  const node = swarm.get('a')
  const id = node.idOf(job)
  assert.equal(node.propose('topic/started', new Uint8Array(1), [id]), 'dag_parent_lost')
  // The others hear of the second claim first, and of the first one when they ask for it.
  swarm.carries = ({ to }) => to !== 'd'
  swarm.settle()
  swarm.carries = ({ to, message }) =>
    to !== 'd' || message.kind === 'vertex' || message.kind === 'decided'
  assert.equal(typeof node.propose('topic/started', new Uint8Array(1), [id]), 'object')
  swarm.settle()
  assert.equal(swarm.get('d').decided('name/job')?.vertex.author, 'a')
})

test('members without a quorum decide nothing, and all is decided when they are back', () => {
  const swarm = new TestSwarm()
  const isAway = (id: string) => id === 'c' || id === 'd'
  swarm.carries = ({ from, to }) => isAway(from) === isAway(to)
  swarm.claim('a', 'worker')
  swarm.claim('c', 'worker')
  swarm.claim('b', 'other')
  swarm.run(200)
  assert.deepEqual([...swarm.owners('worker'), ...swarm.owners('other')], Array(8).fill(undefined))
  swarm.carries = () => true
  swarm.run(100)
  assert.equal(new Set(swarm.owners('worker')).size, 1)
  assert.deepEqual(swarm.owners('other'), ['b', 'b', 'b', 'b'])
})

test('a member that was away learns all decisions from one of the others', () => {
  const swarm = new TestSwarm()
  swarm.carries = ({ to }) => to !== 'd'
  for (let i = 0; i < 150; i += 1) {
    swarm.claim('a', `worker-${i}`)
    swarm.settle()
  }
  swarm.carries = ({ from, to }) => ![from, to].includes('d') || [from, to].includes('b')
  swarm.run(400)
  assert.equal([...swarm.get('d').all()].length, 150)
  assert.equal(swarm.posts.filter(({ message }) => message.kind === 'news').length < 20, true)
})

test('a hundred members decide by samples of thirty', { tags: ['slow'] }, () => {
  verifies('R285')
  const swarm = new TestSwarm(100)
  for (const id of swarm.ids.slice(0, 2)) swarm.claim(id, 'worker')
  swarm.run(20)
  const [owner, ...others] = swarm.owners('worker')
  assert.ok(owner !== undefined)
  assert.deepEqual(new Set(others), new Set([owner]))
  const polls = new Map<string, number>()
  for (const { from, message } of swarm.posts)
    if (message.kind === 'poll') polls.set(from, (polls.get(from) ?? 0) + 1)
  for (const count of polls.values()) assert.equal(count % 30, 0)
  // Those who were first have asked twenty times, and the others have joined them.
  assert.ok(Math.max(...polls.values()) >= 20 * 30)
})
