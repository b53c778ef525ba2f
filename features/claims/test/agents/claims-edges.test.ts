// What a register answers to odd input, and to a member that is cut off.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meshOf, patienceMs } from '@myelin/fixtures/agents/mesh-scene'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

const refusal = { code: 'NODE_CLAIM' }

async function register() {
  const simulation = new Simulation({ seed: 3 })
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem'])
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, patienceMs, 'the work')
  await done(Promise.all(agents.map(({ claims }) => claims.start(agents.map(({ id }) => id)))))
  const [ann, ben] = agents as [NodeAgent, NodeAgent]
  return { simulation, ann, ben, done }
}

test('a name, note or total that cannot be stored is refused, and leaves no claim open', async () => {
  const { ann, done } = await register()
  await done(ann.claims.fund('tokens', 10))
  await assert.rejects(done(ann.claims.take('cut \ud83d')), refusal)
  await assert.rejects(done(ann.claims.take(7 as never)), refusal)
  await assert.rejects(done(ann.claims.spend('tokens', 1, { note: 'cut \ud83d' })), refusal)
  for (const total of [Number.NaN, 1.5, -1, 2 ** 53, '5' as never])
    await assert.rejects(done(ann.claims.fund('other', total)), refusal)
  await assert.rejects(done(ann.claims.decide('topic', 'text' as never, 1000)), refusal)
  assert.equal((await ann.claims.status()).open, 0)
})

test('the bytes of a decision are the own of the caller, before and after', async () => {
  const { ann, done } = await register()
  const value = Uint8Array.of(1)
  const first = await done(ann.claims.decide('topic', value, 1000))
  value.fill(2)
  first.value.fill(3)
  const second = await done(ann.claims.decide('topic', Uint8Array.of(3), 5000))
  assert.deepEqual([second.outcome, second.value], ['rejected', Uint8Array.of(1)])
})

test('a spend whose signal has aborted before the call spends nothing', async () => {
  const { ann, done } = await register()
  await done(ann.claims.fund('tokens', 10))
  await assert.rejects(done(ann.claims.spend('tokens', 6, { signal: AbortSignal.abort() })))
  assert.equal((await done(ann.claims.spend('tokens', 1))).spent, 1)
})

test('a member that is cut off does not decline by what it knew before', async () => {
  const { simulation, ann, ben, done } = await register()
  await done(Promise.all([ann.claims.take('task'), ben.claims.take('own')]))
  await done(ann.claims.fund('tokens', 1))
  await simulation.advance(100)
  for (const other of ['ann', 'cem']) simulation.network.partition('ben', other)
  const changes = [
    ann.claims.release('task'),
    ann.claims.fund('tokens', 9),
    ann.claims.fund('new', 9),
  ]
  await done(Promise.all(changes))
  const soon = { timeoutMs: 1500 }
  const calls = [
    ben.claims.take('task', soon),
    ben.claims.spend('tokens', 5, soon),
    ben.claims.spend('new', 5, soon),
  ]
  await done(
    Promise.all(calls.map((call) => assert.rejects(call, { code: 'CONSENSUS_NO_QUORUM' }))),
  )
  assert.equal(await done(ben.claims.take('own')), ben.id, 'only its owner can free a name')
  const taking = ben.claims.take('task')
  await simulation.advance(1500)
  simulation.network.healAll()
  assert.equal(await done(taking), ben.id)
})
