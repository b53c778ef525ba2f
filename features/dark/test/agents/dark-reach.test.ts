// A domain says when it cannot be reached, and recovers by itself. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { names } from '@myelin/fixtures/agents/private-swarm'
import { localControl } from '@myelin/node'
import { MeetingPlace } from '../../src/meeting-place.ts'
import { lastingSwarm } from './lasting-swarm.ts'

const slow = { tags: ['slow'] }
const hourMs = 3_600_000
const others = names.filter((name) => name !== 'fay')

async function withShop() {
  const swarm = await lastingSwarm(7)
  const { simulation, agent, complete } = swarm
  const shop = await swarm.open('fay')
  await simulation.advance(200_000)
  assert.deepEqual([shop.state?.fault, shop.state?.answered], [undefined, 0], 'a check is no call')
  const fails = async (pattern: RegExp, withinMs: number) => {
    assert.ok(
      await simulation.until(() => pattern.test(shop.state?.fault ?? ''), withinMs),
      `the fault is: ${shop.state?.fault}`,
    )
    for (const asked of [agent('fay'), shop.agent]) {
      const lines = (await complete(asked.health())).lines.filter(({ says }) => pattern.test(says))
      assert.deepEqual(
        lines.map(({ check, state }) => `${check} ${state}`),
        ['domain fault'],
      )
    }
    const control = localControl({ agent: agent('fay'), clock: simulation.host('fay').clock })
    const [listed] = (await complete(control.call('dark-list', {}))).domains
    assert.deepEqual([listed?.points, pattern.test(listed?.fault ?? '')], [0, true])
  }
  const recovers = async (withinMs: number) => {
    assert.ok(
      await simulation.until(() => shop.state?.fault === undefined, withinMs),
      `the fault is: ${shop.state?.fault}`,
    )
    await complete(agent('ann').request(shop.address, 'echo', Uint8Array.of(1)))
  }
  return { simulation, fails, recovers }
}

test('a domain whose host has no links is reported', slow, async () => {
  const { simulation, fails, recovers } = await withShop()
  for (const name of others) {
    simulation.network.cut('fay', name)
    simulation.network.cut(name, 'fay')
  }
  await fails(/its routes need 3 other members/, 20_000)
  await simulation.advance(60_000)
  for (const name of others) {
    simulation.network.heal('fay', name)
    simulation.network.heal(name, 'fay')
  }
  await recovers(180_000)
})

for (const hours of [5, -5])
  test(`a domain recovers when all clocks jump by ${hours} hours`, slow, async () => {
    const { simulation, fails, recovers } = await withShop()
    for (const name of names) simulation.host(name).skew(hours * hourMs)
    await fails(/the clock has jumped/, 100)
    await recovers(30_000)
  })

test('a domain notices that the clocks of all others have jumped', slow, async () => {
  const { simulation, fails, recovers } = await withShop()
  for (const name of others) simulation.host(name).skew(5 * hourMs)
  await fails(/its descriptor/, 150_000)
  simulation.host('fay').skew(5 * hourMs)
  await simulation.advance(20_000)
  await recovers(60_000)
})

test('a domain notices introduction points that pass no caller on', slow, async (t) => {
  const { fails, recovers } = await withShop()
  const { obey } = MeetingPlace.prototype
  const swallowing: typeof obey = function (this: MeetingPlace, command, end) {
    const done = { kind: 'done', data: new Uint8Array(0) } as const
    return command.kind === 'introduce' ? end.answer(done) : obey.call(this, command, end)
  }
  const { mock } = t.mock.method(MeetingPlace.prototype, 'obey', swallowing)
  await fails(/passes no caller on/, 180_000)
  mock.restore()
  await recovers(60_000)
})
