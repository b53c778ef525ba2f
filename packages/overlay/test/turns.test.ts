import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AgentId } from '@myelin/identity'
import { type Balance, balances, type Member, Turns } from '@myelin/overlay'
import { Simulation, verifies } from '@myelin/testkit'

verifies('R080')

const memberOf = (name: string, roundTripMs: number) => ({ agent: name as AgentId, roundTripMs })
const members = ['a', 'b', 'c', 'd'].map((name, i) => memberOf(name, i + 1) as unknown as Member)

const seeded = (seed: number) => new Simulation({ seed }).random('turns')

/** Asks so often; each answers after as many further questions as `slowness` says. */
function askAll(balance: Balance, questions: number, slowness: Record<string, number> = {}) {
  const turns = new Turns(seeded(1))
  const counts: Record<string, number> = { a: 0, b: 0, c: 0, d: 0 }
  const open: { readonly until: number; readonly asked: Disposable }[] = []
  for (let now = 0; now < questions; now += 1) {
    for (const one of open.filter(({ until }) => until === now)) one.asked[Symbol.dispose]()
    const agent = turns.order(members, balance)[0]?.agent ?? ''
    open.push({ until: now + (slowness[agent] ?? 1), asked: turns.ask(agent as AgentId) })
    counts[agent] = (counts[agent] ?? 0) + 1
  }
  return { turns, counts }
}

test('in turn each gets as much as the others, to one question', () => {
  const { turns, counts } = askAll('in-turn', 102)
  const shares = Object.values(counts)
  assert.ok(Math.max(...shares) - Math.min(...shares) <= 1, JSON.stringify(counts))
  const newcomer = memberOf('e', 9) as unknown as Member
  assert.equal(turns.order([...members, newcomer], 'in-turn')[0], newcomer)
  using _asked = turns.ask(newcomer.agent)
  assert.notEqual(turns.order([...members, newcomer], 'in-turn')[0], newcomer)
})

test('the slow get less where the least busy is asked', () => {
  const { counts } = askAll('least-busy', 400, { a: 40, b: 4, c: 4, d: 4 })
  const { a = 0, b = 0, c = 0, d = 0 } = counts
  assert.ok(a < b / 3, JSON.stringify(counts))
  assert.ok(Math.max(b, c, d) - Math.min(b, c, d) <= 0.1 * b, JSON.stringify(counts))
})

test('the nearest gets all requests that are made one after the other', () => {
  assert.deepEqual(askAll('nearest', 10).counts, { a: 10, b: 0, c: 0, d: 0 })
})

const many = (count: number) =>
  Array.from({ length: count }, (_, i) => memberOf(`m${i}`, i + 1) as unknown as Member)

function sharesOf(chosen: readonly unknown[], among: readonly Member[]): number[] {
  return among.map(({ agent }) => chosen.filter((one) => one === agent).length)
}

function burst(turns: Turns, among: readonly Member[], balance: Balance, size: number): AgentId[] {
  return Array.from({ length: size }, () => {
    const { agent } = turns.order(among, balance)[0] ?? assert.fail('no member')
    turns.ask(agent)
    return agent
  })
}

test('a burst is spread to one request, and with two choices to a few', () => {
  const ten = many(10)
  for (const balance of balances.filter((one) => one !== 'consistent-hash')) {
    const shares = sharesOf(burst(new Turns(seeded(1)), ten, balance, 505), ten)
    const over = Math.max(...shares) - 50.5
    assert.ok(over <= (balance === 'two-choices' ? 3 : 1), `${balance}: ${shares}`)
  }
})

test('callers that know nothing of each other do not begin with the same member', () => {
  const random = seeded(2)
  const near = members.map((one, i) => ({ ...one, roundTripMs: 0.2 + i / 10 }))
  for (const balance of balances.filter((one) => one !== 'consistent-hash')) {
    const firsts = Array.from({ length: 400 }, () => burst(new Turns(random), near, balance, 1))
    const shares = sharesOf(firsts.flat(), near)
    assert.ok(Math.min(...shares) > 70, `${balance}: ${shares}`)
  }
})

test('requests on another topic take no turn away', () => {
  const turns = new Turns(seeded(3))
  const chosen = Array.from({ length: 8 }, () => {
    turns.ask('a' as AgentId, { topic: 'other' })[Symbol.dispose]()
    const { agent } = turns.order(members, 'in-turn', { topic: 'jobs' })[0] as Member
    turns.ask(agent, { topic: 'jobs' })[Symbol.dispose]()
    return agent
  })
  assert.deepEqual(sharesOf(chosen, members), [2, 2, 2, 2])
})

test('all callers agree on a key, and a new member takes only its share of the keys', () => {
  const keys = Array.from({ length: 600 }, (_, i) => `user-${i}`)
  const owners = (among: readonly Member[], seed: number) => {
    const turns = new Turns(seeded(seed))
    return keys.map((key) => turns.order(among, 'consistent-hash', { key })[0]?.agent)
  }
  const before = owners(many(5), 1)
  assert.deepEqual(owners(many(5).reverse(), 2), before)
  for (const share of sharesOf(before, many(5))) assert.ok(share > 90 && share < 150, `${share}`)
  const moved = owners(many(6), 3).filter((owner, i) => owner !== before[i])
  assert.deepEqual(new Set(moved), new Set(['m5']))
  assert.ok(moved.length > 70 && moved.length < 130, `${moved.length}`)
})
