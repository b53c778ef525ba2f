// What slow links do to a call: confirmations come late, and healthy members are suspected. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sleep } from '@myelin/base'
import { hiddenSwarm } from '@myelin/fixtures/agents/hidden-swarm'
import { OnionCircuit } from '../../../onion/src/feature/onion-circuit.ts'
import { ReachCheck } from '../../src/feature/reach-check.ts'

const slow = { tags: ['slow'] }

async function withShop() {
  const { simulation, agent, complete } = await hiddenSwarm(5)
  const shop = await complete(agent('fay').network.dark.open({ name: 'shop' }), 'the domain')
  shop.agent.handle('json', () => 'pong')
  const call = async () => {
    const answer = await complete(agent('ann').request(shop.address, 'json', 'ping'), 'an answer')
    await complete(agent('ann').disconnect(shop.agent.id), 'the end of the session')
    return answer.payload
  }
  return { simulation, agent, call }
}

test('a caller takes the answer of the domain while it is still announcing', slow, async (t) => {
  const { simulation, call } = await withShop()
  const { ask } = OnionCircuit.prototype
  const askSlowly: typeof ask = async function (this: OnionCircuit, command, wanted) {
    const answer = await ask.call(this, command, wanted)
    // This is longer than the domain waits for a handshake.
    if (command.kind === 'introduce') await sleep(simulation.host('ann').ports.clock, 45_000)
    return answer
  }
  const { mock } = t.mock.method(OnionCircuit.prototype, 'ask', askSlowly)
  const taken = t.mock.method(ReachCheck.prototype, 'take').mock
  assert.equal(await call(), 'pong')
  await simulation.advance(90_000)
  const announced = mock.calls.filter((one) => one.arguments[0].kind === 'introduce')
  const ownChecks = taken.calls.filter(({ result }) => result)
  assert.equal(announced.length - ownChecks.length, 1)
})

for (const [side, name] of [
  ['caller', 'ann'],
  ['domain', 'fay'],
] as const)
  test(`calls succeed at once although the ${side} suspects the other members`, slow, async (t) => {
    const { agent, call } = await withShop()
    const { mesh } = agent(name)
    assert.ok(mesh)
    const suspects = mesh.members().map((member) => ({ ...member, state: 'suspect' as const }))
    t.mock.method(mesh, 'members', () => suspects)
    const { mock } = t.mock.method(OnionCircuit.prototype, 'ask')
    for (let i = 0; i < 5; i += 1) assert.equal(await call(), 'pong')
    const introductions = mock.calls.filter((one) => one.arguments[0].kind === 'introduce')
    assert.equal(introductions.length, 5)
    assert.ok(introductions.some((one) => (one.this as OnionCircuit).last !== agent('ann').id))
  })

test(
  'a caller avoids a suspected keeper or introduction point if there are others',
  slow,
  async (t) => {
    const { agent, call } = await withShop()
    const { mesh } = agent('ann')
    assert.ok(mesh)
    const members = mesh.members()
    const { mock } = t.mock.method(OnionCircuit.prototype, 'send')
    for (const suspect of members) {
      t.mock.method(mesh, 'member', (id: string) =>
        id === suspect.agent
          ? { ...suspect, state: 'suspect' }
          : members.find((one) => one.agent === id),
      )
      mock.resetCalls()
      for (let i = 0; i < 3; i += 1) await call()
      const asked = mock.calls.filter((one) =>
        ['fetch', 'introduce'].includes(one.arguments[0].kind),
      )
      assert.equal(asked.length, 6)
      assert.ok(asked.every((one) => (one.this as OnionCircuit).last !== suspect.agent))
    }
  },
)
