// What a domain sends to stay reachable, also if a member misses its latest descriptor. In simulated time.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { hiddenSwarm, type Name, names } from '@myelin/fixtures/agents/hidden-swarm'
import { OnionCircuit } from '../../../onion/src/feature/onion-circuit.ts'
import { periodOverlapMs } from '../../src/limits.ts'

const slow = { tags: ['slow'] }
/** One of them is the member that callers ask first. */
const keepers = names.filter((name) => name !== 'fay')

async function withOffice() {
  const { simulation, agent, complete } = await hiddenSwarm(5)
  const opened = agent('fay').network.dark.open({ name: 'office', isPrivate: true })
  const office = await complete(opened, 'the domain')
  office.agent.handle('echo', ({ payload }) => payload)
  /** A member whose clock is behind refuses the descriptors that `change` causes. */
  const missing = async <Value>(name: Name, change: () => Promise<Value>) => {
    simulation.host(name).skew(-2 * periodOverlapMs)
    const value = await complete(change(), 'the change')
    simulation.host(name).skew(2 * periodOverlapMs)
    return value
  }
  const call = async (address: string) => {
    await complete(agent('ann').request(address, 'echo', Uint8Array.of(1)), 'an answer')
    await complete(agent('ann').disconnect(office.agent.id), 'the end of the session')
  }
  return { simulation, office, complete, missing, call }
}

test('a caller that was told of lost introduction points asks another member', slow, async () => {
  const { office, complete, missing, call } = await withOffice()
  const address = await complete(office.invite('ann'), 'the invitation')
  for (const name of keepers) {
    await complete(office.invite('guest'), 'the invitation')
    // A revocation replaces all introduction points.
    await missing(name, () => office.revoke('guest'))
    await call(address)
  }
})

test('a domain sends its descriptor again to a member that has missed it', slow, async () => {
  const { simulation, office, missing, call } = await withOffice()
  for (const name of keepers) {
    const address = await missing(name, () => office.invite(`guest-${name}`))
    await simulation.advance(20_000)
    await call(address)
  }
})

/** The cells of a kind that agents begin from now on. */
function cellsOf(t: TestContext, kind: string): () => number {
  const { mock } = t.mock.method(OnionCircuit.prototype, 'send')
  return () => mock.calls.filter((call) => call.arguments[0].kind === kind).length
}

test('members that have the descriptor are not sent it again', slow, async (t) => {
  const { simulation, office, missing } = await withOffice()
  const stores = cellsOf(t, 'store')
  const repeats: number[] = []
  for (const name of keepers) {
    const before = stores()
    await missing(name, () => office.invite(`guest-${name}`))
    const toAll = stores() - before
    await simulation.advance(20_000)
    repeats.push((stores() - before - toAll) / toAll)
  }
  // A descriptor has four keepers.
  assert.equal(Math.max(...repeats), 1 / 4)
})

test('an idle domain keeps its routes with one cell a minute on each', slow, async (t) => {
  const { simulation, office, complete, call } = await withOffice()
  const address = await complete(office.invite('ann'), 'the invitation')
  const [keepAlives, attends] = [cellsOf(t, 'drop'), cellsOf(t, 'attend')]
  await simulation.advance(8 * 60_000)
  assert.ok(keepAlives() <= 8 * 3, `${keepAlives()} cells for three introduction points`)
  assert.equal(attends(), 0, 'no route has ended')
  await call(address)
})
