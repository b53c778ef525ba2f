// Which agents an onion route leads through.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { addressGroup, spreadOut } from '@myelin/onion'
import { type HopCandidate, HopChooser } from '../src/hop-choice.ts'

const hourMs = 3_600_000
const nowMs = 470_000 * hourMs
const candidate = (group: string): HopCandidate => {
  return { publicKey: systemRandom.fill(new Uint8Array(32)), group }
}
const many = (count: number, group = (i: number) => `10.${i}`) =>
  Array.from({ length: count }, (_, i) => candidate(group(i)))

function newChooser(own = candidate('192.0'), beacons: readonly Uint8Array[] = []) {
  const fallbacks: number[] = []
  const chooser = new HopChooser({
    own,
    random: systemRandom,
    seed: new Uint8Array(32).fill(5),
    beacons: () => beacons,
    fellBack: (hour) => fallbacks.push(hour),
  })
  return { chooser, fallbacks }
}

const setOf = (chosen: readonly HopCandidate[]) =>
  chosen
    .map(({ publicKey }) => Buffer.from(publicKey).toString('hex'))
    .sort()
    .join()

test('addresses tell in which network an agent is', () => {
  const groups = [
    ['/ip4/192.0.2.7/tcp/4001', '192.0'],
    ['/ip6/2001:db8:1::7/tcp/4001', '8193:3512'],
    ['/ip6/::1/tcp/4001', '0:0'],
    ['/dns4/one.Example.org/tcp/443/tls', 'example.org'],
    ['/dns/example.org/tcp/443', 'example.org'],
  ] as const
  for (const [address, group] of groups) assert.equal(addressGroup([address]), group)
  assert.equal(addressGroup(['/tunnel/p2p/x', '/ip4/10.1.2.3/udp/1']), '10.1')
  assert.equal(addressGroup([]), '')
})

test('a route leads through different networks, as far as there are some', () => {
  const agents = ['a', 'a', 'b', 'c', 'c'].map(candidate)
  const chosen = spreadOut(agents, 3, ['b'])
  assert.deepEqual(
    chosen.map(({ group }) => group),
    ['a', 'c', 'a'],
  )
  assert.equal(spreadOut(agents, 9).length, 5)
})

test('no set of agents comes again before eight others did', () => {
  const { chooser } = newChooser()
  const [agents, to] = [many(12), candidate('203.0')]
  const sets = Array.from({ length: 9 }, () =>
    setOf(chooser.choose(agents, { count: 3, to, nowMs })),
  )
  assert.equal(new Set(sets.slice(0, 8)).size, 8)
})

test('in a small mesh a set comes again, instead of no route', () => {
  const { chooser } = newChooser()
  const to = candidate('203.0')
  for (let i = 0; i < 20; i += 1)
    assert.equal(chooser.choose(many(3), { count: 3, to, nowMs }).length, 3)
  const three = many(3)
  for (let i = 0; i < 20; i += 1)
    assert.equal(chooser.choose(three, { count: 3, to, nowMs }).length, 3)
})

test('an agent outside of both networks is on the route if there is one', () => {
  const { chooser } = newChooser()
  const to = candidate('203.0')
  const agents = [...many(10, (i) => (i % 2 === 0 ? '192.0' : '203.0')), candidate('10.1')]
  for (let i = 0; i < 8; i += 1) {
    const chosen = chooser.choose(agents, { count: 3, to, nowMs })
    assert.ok(chosen.some(({ group }) => group === '10.1'))
  }
})

test('without a beacon the own secret takes its place, and that is reported once an hour', () => {
  const { chooser, fallbacks } = newChooser()
  const wish = { count: 2, to: candidate('203.0') }
  for (const ms of [nowMs, nowMs + 1, nowMs + hourMs])
    chooser.choose(many(5), { ...wish, nowMs: ms })
  assert.deepEqual(fallbacks, [470_000, 470_001])
  const beacon = systemRandom.fill(new Uint8Array(32))
  const other = newChooser(undefined, [beacon])
  other.chooser.choose(many(5), { ...wish, nowMs })
  assert.deepEqual(other.fallbacks, [])
})

test('all agents are chosen about equally often', () => {
  const { chooser } = newChooser()
  const [agents, to] = [many(6), candidate('203.0')]
  const counts = new Map(agents.map((agent) => [agent, 0]))
  for (let i = 0; i < 600; i += 1)
    for (const one of chooser.choose(agents, { count: 2, to, nowMs }))
      counts.set(one, (counts.get(one) ?? 0) + 1)
  // 200 are expected for each; six standard deviations are 70.
  for (const count of counts.values()) assert.ok(count > 130 && count < 270, `${count}`)
})
