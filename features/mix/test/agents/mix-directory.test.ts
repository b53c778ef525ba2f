// Mixes that authorities have signed. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Name, names, patienceMs, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import type { NodeAgent } from '@myelin/node'
import { Simulation, verifies } from '@myelin/testkit'

type Ids = Readonly<Record<Name, string>>

/** The same seed gives the same keys, so a first swarm tells the ids that the settings of the second need. */
async function swarm(
  settings: (name: Name, ids: Ids) => { authorities: string[]; listed?: string[] },
) {
  const first = await privateSwarm(new Simulation({ seed: 1 }))
  const ids = Object.fromEntries([...first].map(([name, { id }]) => [name, id])) as Record<
    Name,
    never
  >
  const simulation = new Simulation({ seed: 1 })
  const agents = await privateSwarm(simulation, {
    options: (name) => ({ mix: settings(name, ids) }),
  })
  const agent = (name: Name) => agents.get(name) as NodeAgent
  const status = (name: Name) => agent(name).network.mix?.status ?? assert.fail('no mix')
  agent('fay').handle('data', () => {})
  const write = () => agent('ann').mail.send(ids.fay, 'data', Uint8Array.of(1), { path: 'mix' })
  return { simulation, agent, status, write }
}

test('mail and loops pass only mixes that most authorities name, each in its layer', {
  tags: ['slow'],
}, async () => {
  verifies('R252')
  const { simulation, agent, status, write } = await swarm((name, { ann, ben, cem, dia, eva }) => {
    const lists = { ann: [ben, cem, dia], ben: [ben, cem, dia], eva: [eva, ben] }
    return { authorities: [ann, ben, eva], listed: lists[name as keyof typeof lists] ?? [] }
  })
  for (let i = 0; i < 4; i += 1) await simulation.complete(write(), patienceMs, 'a receipt')
  await simulation.complete(agent('ann').network.mix?.probe() ?? assert.fail(), patienceMs, 'loops')
  const passing = names.filter((name) => status(name).forwarded > 0)
  assert.deepEqual(passing, ['ben', 'cem', 'dia'])
  const layersAt = (name: Name) =>
    status(name)
      .mixes.map(({ agent, layer }) => `${layer} ${agent}`)
      .sort()
  assert.deepEqual(
    layersAt('ann').map(([layer]) => layer),
    ['1', '2', '3'],
  )
  assert.deepEqual(layersAt('fay'), layersAt('ann'))
})

test('without the lists of most authorities, mail waits instead of taking any mix', {
  tags: ['slow'],
}, async () => {
  const { simulation, agent, status, write } = await swarm((name, { ben, cem, dia, eva }) => ({
    authorities: [ben, eva],
    listed: name === 'ben' ? [ben, cem, dia] : [],
  }))
  write().catch(() => {})
  await simulation.advance(20_000)
  assert.deepEqual(
    names.filter((name) => status(name).forwarded > 0),
    [],
  )
  assert.match(JSON.stringify(agent('ann').mail.explain(agent('fay').id).paths), /mix\.authorities/)
})

test('with six mixes, the outbox and the health say why mail within a layer waits', {
  tags: ['slow'],
}, async () => {
  const { simulation, agent, status } = await swarm((name, ids) => ({
    authorities: [ids.ann],
    listed: name === 'ann' ? Object.values(ids) : [],
  }))
  await simulation.until(() => false, 30_000)
  const ben = agent('ben')
  const { mixes } = status('ben')
  const mate = mixes.find((one) => mixes.filter(({ layer }) => layer === one.layer).length === 1)
  const to = mate?.agent ?? assert.fail()
  const sent = ben.mail.send(to, 'data', Uint8Array.of(1), { path: 'mix', receipt: 'none' })
  await simulation.complete(sent, patienceMs, 'the outbox')
  assert.match(ben.mail.explain(to).reason, /^mail waits for the path mix: layer \d .* nine$/)
  const { lines } = await simulation.complete(ben.health(), patienceMs, 'the report')
  const own = lines.filter(({ about }) => about === 'mix')
  assert.deepEqual(
    own.map(({ check, state }) => `${check} ${state}`),
    ['paths fault', 'layers warning'],
  )
})
