// Who gets what in a mesh: everybody, a topic, one of a topic, one. In simulated time, over agents' own sessions.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meshOf, patienceMs } from '@myelin/fixtures/agents/mesh-scene'
import { createAgent, type NodeAgent } from '@myelin/node'
import { Simulation, verifies } from '@myelin/testkit'

verifies('R047', 'R275', 'R276', 'R277', 'R280')

const bytes = (text: string) => new TextEncoder().encode(text)
const text = (payload: unknown) => new TextDecoder().decode(payload as Uint8Array)
const names = ['ann', 'ben', 'cem', 'dia', 'eva', 'fay', 'gus'] as const

/** A mesh in which each agent writes down what it hears. */
async function scene(seed: number) {
  const simulation = new Simulation({ seed })
  const agents = await meshOf(simulation, names)
  const heard: string[] = []
  for (const agent of agents)
    agent.handle('data', ({ payload, from }) => {
      const author = agents.find(({ id }) => id === from)?.name
      heard.push(`${agent.name} hears ${text(payload)} of ${author}`)
    })
  const byName = Object.fromEntries(agents.map((agent) => [agent.name, agent]))
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, patienceMs, 'the work')
  const settle = async () => {
    await simulation.advance(5_000)
    return heard.splice(0).sort()
  }
  return {
    simulation,
    agents,
    done,
    settle,
    ...(byName as Record<(typeof names)[number], NodeAgent>),
  }
}

test('the settings of gossip are those of its specification, and hold together', async () => {
  await using agent = await createAgent()
  const { heartbeatMs, historyLength, historyGossip, meshN, meshLow, meshHigh } =
    agent.configuration.mesh
  assert.deepEqual([heartbeatMs, historyLength, historyGossip], [1000, 5, 3])
  assert.deepEqual([meshLow, meshN, meshHigh], [4, 6, 12])
  await assert.rejects(createAgent({ mesh: { meshN: 13 } }), { code: 'NODE_CONFIGURATION' })
})

const meshOfAgent = ({ mesh }: NodeAgent) => mesh ?? assert.fail('no mesh')

test('direct reaches one, and broadcast everybody else, each once', {
  tags: ['slow'],
}, async () => {
  const { ann, ben, done, settle } = await scene(1)
  await done(ann.send(ben.id, 'data', bytes('this')))
  assert.deepEqual(await settle(), ['ben hears this of ann'])
  await done(meshOfAgent(ben).broadcast('data', bytes('that')))
  const others = names.filter((name) => name !== 'ben')
  assert.deepEqual(
    await settle(),
    others.map((name) => `${name} hears that of ben`),
  )
})

test('a broadcast in the first moment of a mesh reaches everybody', {
  tags: ['slow'],
}, async () => {
  verifies('R282')
  for (const seed of [2, 3, 9]) {
    const { ann, done, settle } = await scene(seed)
    await done(meshOfAgent(ann).broadcast('data', bytes('this')))
    assert.equal((await settle()).length, names.length - 1, `seed ${seed}`)
  }
})

test('what an agent says in quick succession reaches everybody, each once', {
  tags: ['slow'],
}, async () => {
  const { ann, done, settle } = await scene(5)
  const words = Array.from({ length: 100 }, (_, i) => `word ${i}`)
  const say = async () => {
    for (const word of words) await ann.mesh?.broadcast('data', bytes(word))
  }
  await done(say())
  const others = names.filter((name) => name !== 'ann')
  const expected = others.flatMap((name) => words.map((word) => `${name} hears ${word} of ann`))
  assert.deepEqual(await settle(), expected.sort())
})

test('multicast reaches those that are named, and says whom it did not reach', {
  tags: ['slow'],
}, async () => {
  const { simulation, ann, ben, cem, dia, done, settle } = await scene(4)
  simulation.host('dia').crash()
  await simulation.advance(60_000)
  const told = meshOfAgent(ann).multicast([ben.id, cem.id, dia.id, ben.id], 'data', bytes('this'))
  const { delivered, failed } = await done(told)
  assert.deepEqual(new Set(delivered), new Set([ben.id, cem.id]))
  assert.deepEqual(
    failed.map(({ agent }) => agent),
    [dia.id],
  )
  assert.deepEqual(await settle(), ['ben hears this of ann', 'cem hears this of ann'])
})

test('a topic reaches those that listen to it, and anycast one of them', {
  tags: ['slow'],
}, async () => {
  verifies('R080')
  const { simulation, agents, ann, eva, done } = await scene(2)
  const heard: string[] = []
  const listening = agents.slice(1, 4).map((agent) => {
    agent.handle('echo', () => bytes(agent.name))
    return meshOfAgent(agent).subscribe('news/ai', ({ topic, payload }) => {
      heard.push(`${agent.name} ${topic} ${text(payload)}`)
    })
  })
  await simulation.advance(3_000)
  await done(meshOfAgent(eva).publish('news/ai', bytes('one')))
  await done(meshOfAgent(eva).publish('news/art', bytes('two')))
  await simulation.advance(5_000)
  assert.deepEqual(
    heard.splice(0).sort(),
    ['ben', 'cem', 'dia'].map((name) => `${name} news/ai one`),
  )
  const answer = await done(meshOfAgent(ann).anycast('news/ai', 'echo', bytes('who?')))
  assert.ok(['ben', 'cem', 'dia'].includes(text(answer.payload)))
  const asked: string[] = []
  for (let i = 0; i < 3; i += 1) {
    const inTurn = meshOfAgent(ann).anycast('news/ai', 'echo', bytes('who?'), {
      balance: 'in-turn',
    })
    asked.push(text((await done(inTurn)).payload))
  }
  assert.deepEqual(asked.sort(), ['ben', 'cem', 'dia'])
  for (const one of listening) one[Symbol.dispose]()
  await simulation.advance(3_000)
  await done(meshOfAgent(eva).publish('news/ai', bytes('three')))
  await simulation.advance(3_000)
  assert.deepEqual(heard, [])
  const nobody = meshOfAgent(ann).anycast('news/ai', 'echo', bytes('who?'))
  await assert.rejects(done(nobody), { code: 'FABRIC_NO_SUBSCRIBER' })
})

test('a validator has the last word, and rules hold for whoever speaks by way of others', {
  tags: ['slow'],
}, async () => {
  const { simulation, ann, ben, cem, done, settle } = await scene(3)
  const heard: string[] = []
  const validate = ({ payload }: { payload: unknown }) =>
    text(payload) === 'good' ? 'accept' : 'ignore'
  const handler = ({ payload }: { payload: unknown }) => heard.push(text(payload))
  meshOfAgent(ben).subscribe('facts', handler, { validate })
  await simulation.advance(3_000)
  for (const fact of ['bad', 'good']) await done(meshOfAgent(ann).publish('facts', bytes(fact)))
  await simulation.advance(3_000)
  assert.deepEqual(heard, ['good'])
  const relay = { agent: ann.id, roles: ['relay'], source: 'manual', addedMs: 0 } as const
  await done(cem.trust.add(relay))
  await done(meshOfAgent(ann).broadcast('data', bytes('hello')))
  const all = await settle()
  assert.deepEqual([all.length, all.some((line) => line.startsWith('cem'))], [5, false])
})
