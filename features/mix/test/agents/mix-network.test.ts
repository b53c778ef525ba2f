// Mixes among the agents of a mesh: which are chosen, those that drop packets, and requests without a sender. In
// simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Name, patienceMs, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { Simulation, verifies } from '@myelin/testkit'
import type { RelayHost } from '../../../onion/src/feature/relay-agents.ts'

const one = Uint8Array.of(1)

async function swarm(seed: number, options: (name: Name) => CreateAgentOptions = () => ({})) {
  const simulation = new Simulation({ seed })
  const agents = await privateSwarm(simulation, { options })
  const agent = (name: Name) => agents.get(name) as NodeAgent
  const mix = (name: Name) => agent(name).network.mix ?? assert.fail('no mix')
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, 5 * patienceMs, 'it')
  agent('fay').handle('data', () => {})
  await simulation.advance(5000)
  /** Resolves with how long the mail and its receipt have taken. */
  const write = async () => {
    const startMs = simulation.nowMs
    await complete(agent('ann').mail.send(agent('fay').id, 'data', one, { path: 'mix' }))
    return simulation.nowMs - startMs
  }
  const avoided = () => mix('ann').status.mixes.flatMap((at) => (at.isAvoided ? [at.agent] : []))
  return { simulation, agent, mix, complete, write, avoided }
}

test('a member that has switched its mix or its routes off is not chosen', {
  tags: ['slow'],
}, async () => {
  const off = { mix: { isOn: false }, onion: { isOn: false } }
  const { agent, mix, complete, write } = await swarm(1, (name) => (name === 'eva' ? off : {}))
  assert.ok(mix('ann').status.mixes.every((one) => one.agent !== agent('eva').id))
  for (let i = 0; i < 4; i += 1) assert.ok((await write()) < 3000, 'no packet is sent again')
  const { circuits } = agent('ann').network.onion
  let asked = 0
  agent('eva').handleStream('onion', (stream) => {
    asked += 1
    stream.reset()
  })
  for (let i = 0; i < 4; i += 1) (await complete(circuits.build())).cut()
  assert.equal(asked, 0)
  const request = mix('ann').request(agent('eva').id, 'echo', one)
  await assert.rejects(complete(request), /no member of the mesh that is there and mixes/)
})

test('mail arrives although a mix drops all packets, and loops find out which', {
  tags: ['slow'],
}, async () => {
  verifies('R252')
  const { simulation, agent, mix, write, avoided } = await swarm(2)
  mix('eva')[Symbol.dispose]()
  for (let i = 0; i < 8 && avoided().length === 0; i += 1) {
    await write()
    await simulation.advance(7000)
  }
  assert.deepEqual(avoided(), [agent('eva').id])
  for (let i = 0; i < 4; i += 1) {
    const { received } = mix('fay').status
    mix('ann').request(agent('fay').id, 'echo', one)
    assert.ok(await simulation.until(() => mix('fay').status.received >= received + 3, 3000))
    await simulation.advance(2000)
  }
})

test('cover traffic in packets of 2048 bytes finds a mix that drops without any mail', {
  tags: ['slow'],
}, async () => {
  verifies('R218', 'R221')
  const settings = { mix: { coverMs: 1000, keyExchange: 'x25519' } } as const
  const { simulation, agent, mix, write, avoided } = await swarm(3, () => settings)
  await write()
  mix('eva')[Symbol.dispose]()
  const lengths = new Set<number>()
  agent('eva').handle(
    'mix-packet',
    ({ payload }) => void lengths.add((payload as Uint8Array).length),
  )
  assert.ok(await simulation.until(() => avoided().length > 0, 120_000))
  assert.deepEqual([avoided(), [...lengths]], [[agent('eva').id], [2048]])
})

test('agents that choose Sphinx send mail, requests and answers in it alone', {
  tags: ['slow'],
}, async () => {
  verifies('R216')
  const settings = { mix: { keyExchange: 'sphinx' } } as const
  const { simulation, agent, mix, complete, write } = await swarm(5, () => settings)
  await write()
  const long = Uint8Array.from({ length: 5000 }, (_, i) => i)
  mix('fay').handle('same', (question) => question)
  const asked = mix('ann').request(agent('fay').id, 'same', long, { answerBytesMax: 5000 })
  assert.deepEqual(await complete(asked), long)
  assert.deepEqual(mix('eva').status.refused, {})
  mix('eva')[Symbol.dispose]()
  const lengths = new Set<number>()
  agent('eva').handle(
    'mix-packet',
    ({ payload }) => void lengths.add((payload as Uint8Array).length),
  )
  for (let i = 0; i < 5; i += 1) await write()
  await simulation.advance(1000)
  assert.deepEqual([...lengths], [2540])
})

test('a request through mixes is answered by an agent that sees nothing of its sender', async () => {
  verifies('R216', 'R284')
  const { simulation, agent, mix, complete } = await swarm(4)
  const ask = (service: string, answerBytesMax?: number) =>
    complete(mix('ann').request(agent('fay').id, service, one, { answerBytesMax }))
  const long = Uint8Array.from({ length: 5000 }, (_, i) => i)
  const seen: unknown[] = []
  mix('fay').handle('long', (...given) => {
    seen.push(given)
    return long
  })
  mix('fay').handle('broken', () => assert.fail('a secret'))
  simulation.network.cut('ann', 'fay')
  simulation.network.cut('fay', 'ann')
  assert.deepEqual(await ask('long', 5000), long)
  assert.deepEqual(seen, [[one]])
  await assert.rejects(ask('long'), /longer answer than there are reply blocks for/)
  await assert.rejects(ask('other'), /has no such service/)
  await assert.rejects(ask('broken'), /has failed to handle the request$/)
  await assert.rejects(ask('echo', 40_000), /at most 32768 bytes/)
})

test('a request that is sent again is handled once', { tags: ['slow'] }, async () => {
  const { simulation, agent, mix, complete } = await swarm(5)
  const slow = Promise.withResolvers<Uint8Array>()
  let handled = 0
  mix('fay').handle('slow', () => {
    handled += 1
    return slow.promise
  })
  const asked = mix('ann').request(agent('fay').id, 'slow', one)
  // A request has three packets.
  assert.ok(await simulation.until(() => mix('fay').status.received >= 12, patienceMs))
  slow.resolve(one)
  assert.deepEqual([await complete(asked), handled], [one, 1])
})

test('a mix that starts again is used at once, and refuses the packets of its last run', {
  tags: ['slow'],
}, async () => {
  verifies('R252')
  const { simulation, agent, mix, complete } = await swarm(6)
  const [ann, { id }] = [agent('ann'), agent('ben')]
  mix('ben')[Symbol.dispose]()
  const recorded: Uint8Array[] = []
  agent('ben').handle(
    'mix-packet',
    ({ payload }) => void recorded.push((payload as Uint8Array).slice()),
  )
  void mix('ann').probe()
  await simulation.advance(1000)
  simulation.host('ben').crash()
  const { clock, random, store, transports } = simulation.host('ben').ports
  const settings = { name: 'ben', listen: ['/memory/ben.1'], mesh: { isOn: true } }
  const ben = await complete(createAgent({ ...settings, clock, random, store, transports }))
  ben.mesh?.join(ann.addresses)
  await simulation.advance(5000)
  for (const packet of recorded) await complete(ann.send(id, 'mix-packet', packet))
  await simulation.advance(100)
  assert.ok(recorded.length > 0)
  assert.deepEqual(ben.network.mix?.status.refused, { mix_old: recorded.length })
  const startMs = simulation.nowMs
  assert.deepEqual(await complete(mix('ann').request(id, 'echo', one)), one)
  assert.ok(simulation.nowMs - startMs < 3000)
})

test('mail for mixes makes no other path call its recipient', async () => {
  verifies('R284')
  const { agent, complete, write } = await swarm(7)
  let calls = 0
  ;(agent('ann') as unknown as RelayHost).fabric.mailbox.addPath({
    name: 'bundle',
    reaches: () => ({ isOpen: false, reason: 'it only counts' }),
    carry: () => Promise.reject(new Error('it is closed')),
    need: () => {
      calls += 1
      return new DisposableStack()
    },
  })
  await write()
  assert.equal(calls, 0)
  await complete(agent('ann').mail.send(agent('fay').id, 'data', one))
  assert.equal(calls, 1)
})

test('the mode of the sender, or a strict recipient, decides which mail takes mixes', {
  tags: ['slow'],
}, async () => {
  const modes: Partial<Record<Name, 'strict' | 'balanced'>> = { ben: 'strict', cem: 'balanced' }
  const { simulation, agent, mix, complete } = await swarm(8, (name) => {
    return { mix: { mode: modes[name] ?? 'performance' } }
  })
  const isMixed = async (from: Name, to: Name) => {
    const { received } = mix(to).status
    await complete(agent(from).mail.send(agent(to).id, 'data', one))
    await simulation.advance(3000)
    return mix(to).status.received > received
  }
  assert.deepEqual([await isMixed('ann', 'fay'), await isMixed('cem', 'fay')], [false, false])
  assert.deepEqual([await isMixed('ben', 'fay'), await isMixed('ann', 'ben')], [true, true])
  const introduced = { roles: ['member'], source: 'token', addedMs: 0 } as const
  const [{ id }, introducedBy] = [agent('dia'), agent('ann').id]
  await complete(agent('cem').trust.add({ ...introduced, agent: id, introducedBy }))
  assert.equal(await isMixed('cem', 'dia'), true)
})

for (const [keyExchange, bytes] of [
  [undefined, 5_000_000],
  ['x25519', 3_600_000],
] as const)
  test(`mail of ${bytes} bytes that is too large for its packets fails, and blocks nothing`, {
    tags: ['slow'],
  }, async () => {
    const { simulation, agent, complete, write } = await swarm(4, () =>
      keyExchange ? { mix: { keyExchange } } : {},
    )
    const large = agent('ann').mail.send(agent('fay').id, 'data', new Uint8Array(bytes), {
      path: 'mix',
    })
    await assert.rejects(complete(large), { code: 'FABRIC_MAIL_FAILED', message: /too large/ })
    await write()
    assert.ok(await simulation.until(() => agent('ann').mail.box.stats.outbox.length === 0, 60_000))
  })
