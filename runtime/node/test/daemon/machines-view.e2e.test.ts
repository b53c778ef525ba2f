// The view "Machines" against real agents: their paths, and why they are not connected.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { ownVersion } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { loopback, machinesScene, readerOf, textOf } from '@myelin/fixtures/agents/machines-scene'
import { addressOf, CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { noNamespaces, outputOf } from '@myelin/fixtures/networks/moving-machine'
import { type AgentId, AgentKeys, MeshKey } from '@myelin/identity'
import { type CreateAgentOptions, createAgent, localControl, type NodeAgent } from '@myelin/node'
import { eventually, freePort, VirtualClock } from '@myelin/testkit'
import { coreOf } from '../../../agent/src/core.ts'
import { knownMachines } from '../../../daemon/src/control/known-machines.ts'
import { TripProbes } from '../../../daemon/src/service/machines/trip-probes.ts'

const column = { state: 0, contact: 2, path: 3, expiry: 7, roles: 6, note: 8 }
const trust = (agent: NodeAgent, peer: AgentId, name: string) =>
  agent.trust.add({ agent: peer, name, roles: ['member'], source: 'manual', addedMs: 0 })
const someId = () => AgentKeys.generate(systemRandom).agent

async function machinesOf(agent: NodeAgent) {
  const reader = (await readerOf(agent, 'machines')) ?? assert.fail()
  const cell = async (name: string, key: keyof typeof column) =>
    (await reader.rows())[name]?.[column[key]] ?? ''
  const act = async (name: string, id: string) => await reader.view.act?.(name, { id })
  return { ...reader, cell, act }
}

async function boot(t: TestContext, name: string, options: CreateAgentOptions = {}) {
  const agent = await createAgent({ name, ...options })
  t.after(() => agent.close({ drainMs: 0 }))
  return agent
}

test('a look at the machines wakes no session', async (t) => {
  const [ann, bob] = [await boot(t, 'ann', { listen: loopback }), await boot(t, 'bob')]
  await bob.join(await ann.invite())
  const session = coreOf(ann).fabric.sessionsByPeer().get(bob.id) ?? assert.fail()
  await eventually(() => {
    Object(session).rest()
    return session.isResting
  })
  assert.equal(knownMachines(ann).length, 1)
  assert.equal(session.isResting, true)
})

test('every quiet session of a page gets its ping, also if the looks are slow', async () => {
  const clock = new VirtualClock()
  const probes = new TripProbes(clock)
  const pinged = new Set<number>()
  const rows = Array.from({ length: 50 }, (_, at) => {
    const ping = async () => void pinged.add(at)
    return { session: { isOpen: true, unansweredMs: 0, receivedMs: -10_000, ping } as never }
  })
  for (let look = 0; look < 5; look += 1) {
    probes.refresh(rows)
    await clock.advance(2000)
  }
  assert.equal(pinged.size, 50)
})

test('a direct peer has its round trip, version and roles, and the traffic of all its sessions', async (t) => {
  const ann = await boot(t, 'ann', { listen: loopback })
  const { view, cell, rows, act } = await machinesOf(ann)
  assert.equal(await (await machinesOf(await boot(t, 'alone'))).view.isUsed(), false)
  assert.equal(await view.isUsed(), true)
  const bob = await boot(t, 'bob', { listen: loopback })
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  bob.handle('data', () => new Uint8Array(1))
  await ann.request(bob.id, 'data', systemRandom.fill(new Uint8Array(60_000)))
  const [state, , , path, trip = '', version, roles, expiry] = (await rows()).bob ?? []
  assert.deepEqual(
    [await view.isUsed(), state, path, version, roles, expiry],
    [true, 'Connected', 'Direct, tcp', ownVersion(), 'member', ''],
  )
  assert.match(trip, /\d ms$/)
  assert.match((await act('ping', bob.id)) ?? '', /^bob has answered in .*\d ms/)
  await ann.disconnect(bob.id)
  assert.equal(await cell('bob', 'state'), 'Disconnected')
  assert.equal(await act('connect', bob.id), 'bob is connected.')
  assert.match((await rows([bob.id])).Traffic?.[0] ?? '', /^\d{3,4} in, 6\d{4} out$/)
  assert.deepEqual((await rows([bob.id])).Admission, ['It joined with a join token.'])
})

test('only a page that shows a session pings it, and not at every look', async (t) => {
  const { machine } = await machinesScene(t, { peers: 12, away: 0, hasShares: false })
  const sessions = [...coreOf(machine.agent).fabric.sessionsByPeer().values()]
  const pings = sessions.map((session) => t.mock.method(session, 'ping').mock)
  const count = () => pings.reduce((sum, one) => sum + one.callCount(), 0)
  const { view, page } = await machinesOf(machine.agent)
  await view.isUsed()
  const counts = [count()]
  for (let look = 0; look < 3; look += 1) counts.push(await page().then(count))
  assert.deepEqual(counts, [0, 10, 12, 12])
})

test('a tunnel names its relay at both ends, and a mesh pass its expiry', async (t) => {
  const mesh = { isOn: true, key: MeshKey.generate(systemRandom).toText() }
  const hub = await boot(t, 'hub', { mesh, listen: ['/memory/machines-view-hub'] })
  const behind = { mesh, nat: { punchHoles: false }, peers: [...hub.addresses] }
  const [ann, bob] = [await boot(t, 'ann', behind), await boot(t, 'bob', behind)]
  await eventually(() => ann.mesh?.topology.route(bob.id, bob.id) !== undefined)
  await ann.sessions.ping(bob.id)
  const [here, there] = [await machinesOf(ann), await machinesOf(bob)]
  assert.equal(await here.cell('bob', 'path'), 'Tunnel through hub')
  assert.equal(await there.cell('ann', 'path'), 'Tunnel through hub')
  assert.equal(await here.cell('bob', 'expiry'), 'Mesh pass TIME')
})

test('a punched hole is shown as one', { skip: noNamespaces(), tags: ['slow'] }, async () => {
  assert.equal(await outputOf(join(import.meta.dirname, 'punched-pair.ts')), 'Hole punched, udp\n')
})

for (const suffix of ['', '/ws'])
  test(`a session over /tcp${suffix} names its proxy`, async (t) => {
    const proxy = createServer().on('connect', ({ url = '' }, client) => {
      const far = connect(Number(url.split(':')[1]), '127.0.0.1')
      for (const end of [client, far]) t.after(() => void end.on('error', () => {}).destroy())
      client.write('HTTP/1.1 200 OK\r\n\r\n')
      client.pipe(far).pipe(client)
    })
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    t.after(() => void proxy.close())
    const place = `127.0.0.1:${(proxy.address() as AddressInfo).port}`
    const ann = await boot(t, 'ann', { proxy: { url: `http://${place}` } })
    const listen = [`${loopback[0]}${suffix}`]
    const bob = await boot(t, 'bob', { listen, trust: [{ agent: ann.id }] })
    await trust(ann, bob.id, 'bob')
    await ann.connect(`${bob.addresses[0]}`.replace('/ip4/127.0.0.1', '/dns/bob.test'))
    const path = `Proxy http://${place}, ${suffix === '' ? 'tcp' : 'websocket'}`
    assert.equal(await (await machinesOf(ann)).cell('bob', 'path'), path)
  })

test('a machine that is not connected has its real reason, and those with trouble come first', async (t) => {
  const { machine, peers } = await machinesScene(t, { peers: 3, away: 1, hasShares: false })
  const { agent } = machine
  const [, blocked, stopped] = peers as [NodeAgent, NodeAgent, NodeAgent]
  const { cell, rows, page, act } = await machinesOf(agent)
  const wary = await boot(t, 'wary', { listen: loopback })
  const [unplaced, untried] = [someId(), someId()]
  await trust(agent, wary.id, 'wary')
  await trust(agent, unplaced, 'unplaced')
  await trust(agent, untried, 'untried')
  agent.sessions.learn({ agent: wary.id, addresses: wary.addresses })
  agent.sessions.learn({ agent: untried, addresses: ['/memory/machines-view-nowhere'] })
  await coreOf(agent).security.access.shutOut(blocked.id)
  await assert.rejects(act('connect', wary.id), /does not trust this agent/)
  await assert.rejects(act('connect', stopped.id), /ECONNREFUSED/)
  await assert.rejects(act('connect', someId()), /does not know that machine/)
  await eventually(async () => /Next attempt/.test(await cell('machine-3', 'note')))

  assert.deepEqual(
    Object.entries(await rows()).map(([name, [state]]) => `${name}: ${state}`),
    [
      ...['machine-2: Blocked', 'machine-3: Unreachable', 'wary: Refused'],
      ...['machine-1: Connected', 'unplaced: No address', 'untried: Not tried'],
    ],
  )
  assert.match(await cell('machine-3', 'note'), /ECONNREFUSED/)
  assert.equal(await cell('machine-3', 'contact'), 'TIME')
  assert.match(await cell('wary', 'note'), /does not trust this agent/)
  assert.equal(textOf((await page()).summary ?? ''), '1 of 6 connected. 3 machines have trouble.')
  assert.deepEqual((await page([blocked.id])).actions, [])
})

test('a peer for which the pool has no place says so', async (t) => {
  const options = { pool: { sessionsMin: 0, sessionsMax: 1, waitMs: 50 } }
  const { machine } = await machinesScene(t, { peers: 1, away: 0, hasShares: false, options })
  const { agent } = machine
  const bob = await boot(t, 'bob', { listen: loopback, trust: [{ agent: agent.id }] })
  await trust(agent, bob.id, 'bob')
  agent.sessions.keep(bob.addresses[0] as string)
  const { cell } = await machinesOf(agent)
  await eventually(async () => /raise pool.sessionsMax/.test(await cell('bob', 'note')))
})

test('an expired certificate is named, and a look at it leaves no security event', {
  tags: ['slow'],
}, async () => {
  await using swarm = await CertifiedSwarm.open()
  const ann = await swarm.agent('ann')
  const bob = await swarm.agent('bob', { lifetimeMs: 3000 })
  await ann.agent.connect(addressOf(bob))
  const { cell } = await machinesOf(ann.agent)
  assert.equal(await cell('bob', 'expiry'), 'Certificate TIME')
  await bob.agent.close({ drainMs: 0 })
  const { counts } = ann.agent.security.log
  await eventually(async () => (await cell('bob', 'state')) === 'Expired')
  assert.deepEqual(
    [await cell('bob', 'expiry'), await cell('bob', 'roles')],
    ['Certificate TIME', ''],
  )
  assert.deepEqual(ann.agent.security.log.counts, counts)
})

test('no page and no failed action shows the key in an address', async (t) => {
  const ann = await boot(t, 'ann')
  const id = someId()
  await trust(ann, id, 'bob')
  const address = `/ip4/127.0.0.1/tcp/${await freePort()}/ws/htx/${'sesame'.repeat(7)}A`
  ann.sessions.learn({ agent: id, addresses: [address] })
  const { page, act } = await machinesOf(ann)
  const failure = await act('connect', id).catch((error: Error) => error.message)
  const shown = JSON.stringify([failure, await page(), await page([id])])
  assert.match(shown, /htx\/\*\*\*/)
  assert.doesNotMatch(shown, /sesame/)
})

test('a long list has pages and filters, stays small, and does not change by itself', async (t) => {
  const trusted = Array.from({ length: 200 }, (_, n) => ({ agent: someId(), name: `m-${n + 1}` }))
  const { page, rows } = await machinesOf(await boot(t, 'ann', { trust: trusted }))
  const names = async (query: Record<string, string>) => Object.keys(await rows([], query))
  const first = JSON.stringify(await page())
  assert.ok(first.length < 30_000)
  assert.equal((await names({})).length, 50)
  for (const number of ['4', '99']) assert.equal((await names({ page: number }))[0], 'm-151')
  assert.equal((await names({ page: 'x', name: 'M-19', state: 'not connected' })).length, 11)
  assert.deepEqual(await names({ state: 'connected' }), [])
  assert.equal(JSON.stringify(await page()), first)
})

test('status prefers an address that works from other machines', async (t) => {
  const ann = await boot(t, 'ann')
  const id = someId()
  await trust(ann, id, 'bob')
  const addresses = [`/tunnel/p2p/${id}`, '/ip4/127.0.0.1/tcp/1', '/ip4/192.0.2.7/tcp/1']
  ann.sessions.learn({ agent: id, addresses })
  await using control = localControl({ agent: ann, clock: systemClock })
  assert.equal((await control.call('status', {})).machines?.[0]?.address, addresses[2])
})

test('ended programs are listed apart and can be forgotten, and a stopped machine comes first', async (t) => {
  const mesh = { isOn: true, key: MeshKey.generate(systemRandom).toText() }
  const hub = await boot(t, 'hub', { mesh, listen: loopback })
  const member = { mesh, listen: loopback, peers: [...hub.addresses] }
  const stopping = [
    await boot(t, 'server', { ...member, store: memoryStore() }),
    await boot(t, 'script', member),
  ]
  await boot(t, 'a-program', member)
  const guest = await boot(t, 'guest')
  await guest.join(await hub.invite({ roles: ['member'] }), { roles: ['member'] })
  await eventually(() => hub.peers().length === 4 && hub.mesh?.members().length === 3)
  await Promise.all([...stopping, guest].map((one) => one.close()))
  const { page, view } = await machinesOf(hub)
  const tables = async () =>
    (await page()).blocks.map((block) =>
      block.kind === 'table' ? block.rows.map(({ cells }) => textOf(cells[0] ?? '')) : [],
    )
  await eventually(async () => (await tables())[1]?.length === 2)
  await eventually(async () => (await tables())[0]?.join() === 'server,a-program')
  assert.equal(textOf((await page()).summary ?? ''), '1 of 2 connected. 1 machine has trouble.')

  assert.match((await view.act?.('forget', { ids: stopping[0]?.id ?? '' })) ?? '', /0 programs/)
  await view.act?.('forget', { ids: guest.id })
  assert.deepEqual([(await tables())[1], hub.trust.get(guest.id)], [['script'], undefined])
  await view.act?.('forget', (await page()).actions?.at(-1)?.given ?? {})
  assert.deepEqual(await tables(), [['server', 'a-program']])
})
