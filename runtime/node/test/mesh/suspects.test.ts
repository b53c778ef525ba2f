// A suspected member may be healthy, so it counts until it has failed. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { patienceMs, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

const names = ['ann', 'ben', 'cem'] as const

async function swarm() {
  const simulation = new Simulation({ seed: 1 })
  const options = (name: string) => ({ name: name === 'ann' ? name : `east/${name}/worker` })
  const agents = await privateSwarm(simulation, { names, options })
  const agent = (name: unknown) => agents.get(name as 'ann') as NodeAgent
  for (const name of names) agent(name).handle('json', () => name)
  await simulation.advance(5000)
  const ann = agent('ann')
  return {
    agent,
    ask: async (prefix: string) =>
      (await simulation.complete(ann.request(prefix, 'json', 0), patienceMs, 'a request')).payload,
    suspect: async (name: unknown) => {
      for (const other of names) simulation.network.cut(String(name), other)
      const isSuspect = () => ann.mesh?.member(agent(name).id)?.state === 'suspect'
      assert.ok(await simulation.until(isSuspect, patienceMs))
      simulation.network.healAll()
    },
  }
}

test('a prefix stays with its member while that is suspected', async () => {
  const { ask, suspect } = await swarm()
  const first = await ask('east')
  await suspect(first)
  assert.equal(await ask('east'), first)
})

for (const [suspected, other] of [
  ['ben', 'cem'],
  ['cem', 'ben'],
])
  test(`a new prefix prefers ${other} if ${suspected} is suspected`, async () => {
    const { ask, suspect } = await swarm()
    await suspect(suspected)
    assert.equal(await ask('east'), other)
    assert.equal(await ask(`east/${suspected}`), suspected)
  })

test('a suspected member is among those that are asked for their services', async () => {
  const { agent, suspect } = await swarm()
  await suspect('ben')
  assert.ok(
    agent('ann')
      .mesh?.callable()
      .some((one) => one.agent === agent('ben').id),
  )
})
