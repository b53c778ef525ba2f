// What the rule of hiding decides beyond the scenario of leaks.test.ts. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hiddenSwarm } from '@myelin/fixtures/agents/hidden-swarm'
import { type Name, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import { publicKeyOf } from '@myelin/identity'
import { MemoryMailStore } from '@myelin/mail'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'
import { encodeDarkName } from '../../../../features/dark/src/address.ts'

async function swarm(options: (name: Name) => CreateAgentOptions) {
  const simulation = new Simulation({ seed: 1 })
  const agents = await privateSwarm(simulation, { options })
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, 120_000, 'the work')
  return { simulation, complete, ...(Object.fromEntries(agents) as Record<Name, NodeAgent>) }
}

test('mail that has waited since before a peer was hidden takes its route, and no bundle', async () => {
  const dtn = { isOn: true }
  const { simulation, complete, ann, eva } = await swarm((name) => (name === 'eva' ? {} : { dtn }))
  const arrived: unknown[] = []
  eva.handle('json', ({ payload }) => void arrived.push(payload))
  // No relay is there, so it waits.
  await complete(ann.mail.send(eva.id, 'json', 'early', { receipt: 'none', path: 'relay' }))
  await simulation.advance(10_000)
  assert.deepEqual(arrived, [])
  await complete(ann.network.onion.hide(eva.id))
  assert.ok(await simulation.until(() => arrived.length > 0, 60_000))
  const named = ann.mail.send(eva.id, 'json', 'late', { path: 'bundle' })
  await assert.rejects(complete(named), { code: 'FABRIC_HIDDEN' })
  await complete(ann.mail.send(eva.id, 'json', 'in the session', { path: 'direct' }))
  const { path, paths } = ann.mail.explain(eva.id)
  assert.equal(path, 'circuit')
  assert.equal(paths.find(({ name }) => name === 'bundle')?.reason, 'it would show what is hidden')
})

test('mail that is written during a hide waits for it, and leaves if it fails', async () => {
  const simulation = new Simulation({ seed: 1 })
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, 120_000, 'the work')
  // Two members are too few for a route.
  const agents = await privateSwarm(simulation, { names: ['ann', 'eva'] })
  const [ann, eva] = [...agents.values()] as [NodeAgent, NodeAgent]
  const arrived: unknown[] = []
  eva.handle('json', ({ payload }) => void arrived.push(payload))
  const hiding = ann.network.onion.hide(eva.id)
  const during = ann.mail.send(eva.id, 'json', 'during')
  assert.equal(ann.mail.explain(eva.id).paths.find(({ name }) => name === 'direct')?.isOpen, false)
  await assert.rejects(complete(hiding))
  await complete(Promise.all([during, ann.mail.send(eva.id, 'json', 'after')]))
  await simulation.advance(100)
  assert.deepEqual(arrived, ['during', 'after'])
})

test('a dead letter that was to take the mixes takes them when it is revived, also after a restart', async () => {
  const simulation = new Simulation({ seed: 2 })
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, 120_000, 'the work')
  const { ports } = simulation.host('ann')
  const options = { ...ports, mailStore: new MemoryMailStore(ports.random) }
  const bob = await complete(
    createAgent({ ...simulation.host('bob').ports, listen: ['/memory/bob.1'] }),
  )
  const arrived: unknown[] = []
  bob.handle('json', ({ payload }) => void arrived.push(payload))
  let ann = await complete(createAgent(options))
  await complete(ann.join(await complete(bob.invite({ roles: ['member'] })), { roles: ['member'] }))
  const sending = ann.mail.send(bob.id, 'json', 'secret', { path: 'mix', ttlMs: 1000 })
  await assert.rejects(complete(sending), { code: 'FABRIC_DELIVERY_TIMEOUT' })
  await simulation.advance(10_000)
  await complete(ann.close())
  ann = await complete(createAgent(options))
  const [letter] = ann.mail.box.deadLetters()
  assert.equal(await complete(ann.mail.box.revive(letter?.number ?? 0)), true)
  await complete(ann.mail.send(bob.id, 'json', 'open', { priority: 'high' }))
  await simulation.advance(10_000)
  assert.deepEqual(arrived, ['open'])
})

test('a member without mixes keeps mail for a strict recipient', async () => {
  const mix = { ann: { isOn: false }, eva: { mode: 'strict' } } as const
  const { simulation, complete, ann, eva } = await swarm((name) => ({
    mix: mix[name as 'ann'] ?? {},
  }))
  await complete(ann.mail.send(eva.id, 'json', 'hello', { receipt: 'none' }))
  await simulation.advance(20_000)
  assert.equal(eva.mail.box.stats.accepted, 0)
  assert.match(ann.mail.explain(eva.id).reason, /no path "mix"/)
})

test('an agent outside the mesh gives mail for a strict recipient to no carrier', async () => {
  const dtn = { isOn: true }
  const { simulation, complete, eva } = await swarm((name) =>
    name === 'eva' ? { mix: { mode: 'strict' } } : {},
  )
  const gil = await complete(createAgent({ ...simulation.host('gil').ports, dtn }))
  await complete(gil.join(await complete(eva.invite({ roles: ['member'] })), { roles: ['member'] }))
  assert.equal((await complete(gil.mail.send(eva.id, 'json', 'in a session')))?.signer, eva.id)
  await complete(eva.close())
  await complete(gil.mail.send(eva.id, 'json', 'later', { receipt: 'none' }))
  await simulation.advance(20_000)
  assert.deepEqual([...(gil.network.bundles?.node.held() ?? [])], [])
})

test('the first hop stays the same through restarts, although the mesh forms anew', async () => {
  const { simulation, agents, agent, complete } = await hiddenSwarm(3)
  const others = [...agents.values()].filter(({ name }) => name !== 'eva')
  let eva = agent('eva')
  const firsts = new Set<string>()
  for (let run = 0; run < 6; run += 1) {
    const before = others.map(
      ({ id }) => eva.peers().find(({ agent }) => agent === id)?.stats.streamsOpen ?? 0,
    )
    const circuit = await complete(eva.network.onion.circuits.build(), 'a route')
    const isFirst = ({ id }: NodeAgent, at: number) =>
      (eva.peers().find(({ agent }) => agent === id)?.stats.streamsOpen ?? 0) >
      (before[at] as number)
    firsts.add(
      others
        .filter(isFirst)
        .map(({ name }) => name)
        .join(),
    )
    circuit.cut()
    await complete(eva.close(), 'the end')
    const settings = { name: 'eva', listen: ['/memory/eva.1'], mesh: { isOn: true } }
    eva = await complete(createAgent({ ...simulation.host('eva').ports, ...settings }), 'the start')
    eva.mesh?.join(others[run % others.length]?.addresses ?? [])
    assert.ok(await simulation.until(() => (eva.mesh?.members().length ?? 0) >= 3, 20_000))
  }
  assert.equal(firsts.size, 1)
  assert.match([...firsts].join(), /^\w+$/)
})

test('a mesh that is too small to hide in says among how many an end hides', async () => {
  const { simulation, complete, ann, eva, ben } = await swarm((name) =>
    name === 'ben' ? { mix: { mode: 'strict' } } : {},
  )
  await complete(ann.network.onion.hide(eva.id))
  await simulation.advance(30_000)
  for (const agent of [ann, ben]) {
    const line = (await complete(agent.health())).lines.find(({ check }) => check === 'anonymity')
    // Of six members, a first hop can rule out the sender, itself and the second hop.
    assert.deepEqual([line?.state, line?.figures], ['warning', { candidates: 3 }])
  }
})

for (const listen of [[], ['/memory/gil.1']])
  test(`a peer that calls openly is no dark domain, whatever its record says: ${listen.length} other addresses`, async () => {
    const { simulation, complete, ann } = await swarm((name) =>
      name === 'ann' ? { mix: { mode: 'strict' } } : {},
    )
    const { ports } = simulation.host('gil')
    const first = await complete(createAgent(ports))
    await complete(first.close())
    const gil = await complete(
      createAgent({ ...ports, listen, announce: [`/dark/p2p/${first.id}`] }),
    )
    await complete(
      gil.join(await complete(ann.invite({ roles: ['member'] })), { roles: ['member'] }),
    )
    await complete(ann.mail.send(gil.id, 'json', 'through mixes', { receipt: 'none' }))
    await simulation.advance(20_000)
    assert.equal(gil.mail.box.stats.accepted, 0)
    await assert.rejects(complete(ann.network.onion.hide(gil.id)))
  })

test('mail obeys a recipient that returns as strict, and a letter that is too large for that stays', async () => {
  const { simulation, complete, ann, eva } = await swarm(() => ({}))
  await complete(eva.close())
  const large = new Uint8Array(5_000_000)
  await complete(ann.mail.send(eva.id, 'data', large, { receipt: 'none' }))
  const settings = {
    listen: ['/memory/eva.1'],
    mesh: { isOn: true },
    mix: { mode: 'strict' },
  } as const
  const strict = await complete(createAgent({ ...simulation.host('eva').ports, ...settings }))
  strict.mesh?.join(ann.addresses)
  assert.ok(await simulation.until(() => ann.mail.box.deadLetters().length > 0, 60_000))
  assert.equal(strict.mail.box.stats.accepted, 0)
  const [letter] = ann.mail.box.deadLetters()
  await assert.rejects(complete(ann.mail.box.revive(letter?.number ?? 0)), {
    code: 'FABRIC_MAIL_FAILED',
  })
  assert.equal(ann.mail.box.deadLetters().length, 1)
})

test('a member of a bounded mesh writes to a strict recipient in a session', async () => {
  const { simulation, complete, eva } = await swarm((name) =>
    name === 'eva' ? { mix: { mode: 'strict' } } : {},
  )
  const mesh = { isOn: true, view: 'bounded' } as const
  const gil = await complete(createAgent({ ...simulation.host('gil').ports, mesh }))
  await complete(gil.join(await complete(eva.invite({ roles: ['member'] })), { roles: ['member'] }))
  assert.equal((await complete(gil.mail.send(eva.id, 'json', 'hello')))?.signer, eva.id)
})

test('the id of an ordinary agent, written as a dark name, cuts it off only until a restart', async () => {
  const simulation = new Simulation({ seed: 4 })
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, 120_000, 'the work')
  const gil = await complete(
    createAgent({ ...simulation.host('gil').ports, listen: ['/memory/gil.1'] }),
  )
  const first = await complete(createAgent(simulation.host('ann').ports))
  first.sessions.resolve(encodeDarkName({ publicKey: publicKeyOf(gil.id) }))
  await complete(first.close())
  const ann = await complete(createAgent(simulation.host('ann').ports))
  assert.equal(
    await complete(
      ann.join(await complete(gil.invite({ roles: ['member'] })), { roles: ['member'] }),
    ),
    gil.id,
  )
})
