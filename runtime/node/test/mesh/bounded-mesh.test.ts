// Whole agents with bounded views, in simulated time: calls find members that the caller has never met.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { boundedScene } from '@myelin/fixtures/agents/bounded-scene'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { createAgent } from '@myelin/node'
import { Simulation, verifies } from '@myelin/testkit'
import { isTranslated } from '../../../../features/mesh/src/bounded/reachability.ts'
import { awaitTarget, targetOf } from '../../../daemon/src/control/control-targets.ts'

verifies('R282')

type Member = Awaited<ReturnType<typeof boundedScene>>['all'][number]

const hello = Uint8Array.of(1, 2, 3)

test('calls by id, name and prefix, mail and a broadcast reach members that were never met', async () => {
  await using scene = await boundedScene({ hubs: 2, members: 30 })
  const { simulation, all, boot, done, strangerTo } = scene
  const east = await boot('acme/east/worker')
  const ann = await boot('ann')
  await simulation.advance(1000)
  for (const by of ['id', 'name'] as const) {
    const stranger = strangerTo(ann)
    assert.equal((await done(ann.request(stranger[by], 'echo', hello))).from, stranger.id)
  }
  assert.equal((await done(ann.request('acme/east', 'echo', hello))).from, east.id)
  const heard: string[] = []
  for (const agent of all) agent.handle('data', () => void heard.push(agent.name))
  const recipient = strangerTo(ann)
  await done(ann.mail.send(recipient.id, 'data', hello))
  await simulation.advance(1000)
  assert.deepEqual(heard.splice(0), [recipient.name])
  // The lookups of other members open sessions at times of their own.
  await simulation.until(() => ann.peers().length === ann.members.neighbours().length, 90_000)
  const opened = new Set(ann.peers().map(({ agent }) => agent))
  assert.deepEqual(opened, new Set(ann.members.neighbours()), 'only neighbours keep a session')
  await done(ann.members.broadcast('data', hello))
  await simulation.advance(2000)
  assert.deepEqual(heard.sort(), all.map(({ name }) => name).sort())
  assert.equal(ann.peers().length, opened.size, 'no member has called the author for its record')
})

test('a publication and an anycast find subscribers, and pass over those that have failed', async () => {
  await using scene = await boundedScene({ members: 16 })
  const { simulation, all, boot, crash, done } = scene
  const [workers, heard] = [all.slice(3, 6), [] as string[]]
  for (const worker of workers) {
    worker.members.serve('ocr', 'json', () => worker.name)
    worker.members.subscribe('news', () => void heard.push(worker.name))
  }
  await simulation.advance(1000)
  // It calls at once, before it has entered the mesh.
  const ann = await boot('ann')
  const ask = async () =>
    (await done(ann.members.anycast('ocr', 'json', 1, { balance: 'in-turn' }))).payload
  const names = workers.map(({ name }) => name)
  assert.deepEqual([await ask(), await ask(), await ask()].sort(), names)
  assert.equal(await done(ann.members.publish('news', hello)), 3)
  await simulation.advance(1000)
  assert.deepEqual(heard.sort(), names)
  const [first, second, last] = workers as [typeof ann, typeof ann, typeof ann]
  crash(first)
  await done(second.close())
  await simulation.advance(1000)
  assert.deepEqual([await ask(), await ask()], [last.name, last.name])
  const found = await done(ann.members.find({ topic: 'ocr' }))
  assert.deepEqual(
    found.map(({ name }) => name),
    [last.name],
  )
  assert.equal(await done(ann.members.publish('nothing', hello)), 0)
  await assert.rejects(done(ann.members.anycast('nothing', 'json', 1)), {
    code: 'FABRIC_NO_SUBSCRIBER',
  })
})

test('a name that a distant member claims too is not given to the near one', async () => {
  await using scene = await boundedScene({ members: 24, seed: 2 })
  const { simulation, all, boot, crash, done } = scene
  const [near, far] = [await boot('bank', { host: 'near' }), await boot('bank', { host: 'far' })]
  await simulation.advance(1000)
  const knowsOnlyNear = ({ id, sessions }: typeof near) =>
    near.members.neighbours().includes(id) && sessions.known(far.id) === undefined
  const ann = all.find(knowsOnlyNear) ?? assert.fail('all know both')
  assert.throws(() => ann.sessions.resolve('bank'), /not known yet/)
  await assert.rejects(done(ann.request('bank', 'echo', hello)), /several peers have this name/)
  crash(near, 'near')
  await simulation.advance(60_000)
  assert.equal((await done(ann.request('bank', 'echo', hello))).from, far.id)
})

test('members that cannot be called reach each other through a neighbour, also after a hub has failed', async () => {
  await using scene = await boundedScene({ hubs: 3 })
  const { simulation, all, boot, crash, done } = scene
  const [ann, ben] = [await boot('ann', { listen: [] }), await boot('ben', { listen: [] })]
  const heard: unknown[] = []
  ben.members.subscribe('news', ({ payload }) => void heard.push(payload))
  await simulation.advance(1000)
  assert.equal((await done(ann.request('ben', 'echo', hello))).from, ben.id)
  assert.equal(ann.peers().find(({ agent }) => agent === ben.id)?.transport, 'tunnel')
  for (const hub of all.slice(0, 2)) crash(hub)
  const cem = await boot('cem', { listen: [] })
  await simulation.advance(60_000)
  assert.equal((await done(cem.request('ben', 'echo', hello))).from, ben.id)
  await done(cem.members.publish('news', 'late', 'json'))
  await simulation.advance(2000)
  assert.deepEqual(heard, ['late'])
})

test('a publication counts no subscriber that has left, has unsubscribed or is gone', async () => {
  await using scene = await boundedScene({ members: 12 })
  const { simulation, all, boot, crash, done } = scene
  const [left, quit, killed, silent, stays] = all.slice(3, 8) as [
    Member,
    Member,
    Member,
    Member,
    Member,
  ]
  const subscriptions = [left, quit, killed, silent, stays].map(({ members }) =>
    members.subscribe('news', () => {}),
  )
  await simulation.advance(60_000)
  await done(left.close())
  subscriptions[1]?.[Symbol.dispose]()
  crash(killed)
  for (const name of ['ann', ...all.map((one) => one.name)])
    simulation.network.partition(silent.name, name)
  await simulation.advance(1000)
  const ann = await boot('ann')
  assert.equal(await done(ann.members.publish('news', hello)), 1)
  const { delivered } = await done(ann.members.multicast([stays.name, quit.name], 'data', hello))
  assert.equal(delivered.length, 2)
})

test('after an outage of its own link, a caller finds its workers at once, and a name waits for the mesh', async () => {
  await using scene = await boundedScene({ members: 8 })
  const { simulation, all, boot, done } = scene
  const [worker, other] = all.slice(3) as [Member, Member]
  worker.members.serve('ocr', 'json', () => worker.name)
  await simulation.advance(1000)
  const ann = await boot('ann')
  await done(ann.members.anycast('ocr', 'json', 1))
  await done(ann.connect(other.id))
  for (const { name } of all) simulation.network.partition('ann', name)
  assert.deepEqual(await done(ann.members.find({ topic: 'ocr' })), [])
  // Until its sessions are lost, a request may still take one.
  await simulation.advance(1000)
  await assert.rejects(
    done(ann.request(other.name, 'echo', hello)),
    /no member of the mesh has said/,
  )
  await simulation.advance(40_000)
  simulation.network.healAll()
  await simulation.advance(35_000)
  assert.equal((await done(ann.members.anycast('ocr', 'json', 1))).payload, worker.name)
})

test('the command line and the door may name a member that the agent has not met', async () => {
  await using scene = await boundedScene({ members: 20 })
  const { boot, done, strangerTo } = scene
  const ann = await boot('ann')
  const { id, name } = strangerTo(ann)
  assert.equal(targetOf(ann, id), id)
  assert.equal(await done(awaitTarget(ann, name, { isDurable: true })), id)
})

test('on a slow link, the first call of an agent that has just started finds its name', {
  tags: ['slow'],
}, async () => {
  await using scene = await boundedScene({ members: 16 })
  const { simulation, all, boot, done } = scene
  for (const { name } of all)
    for (const [from, to] of [
      ['ann', name],
      [name, 'ann'],
    ] as const)
      simulation.network.setLink(from, to, { delayMs: 300, bandwidth: 16 })
  const ann = await boot('ann')
  const startMs = simulation.nowMs
  assert.equal((await done(ann.request('m9', 'echo', hello))).from, all[10]?.id)
  assert.ok(simulation.nowMs - startMs > 10_000, 'it takes longer than a name may otherwise')
  assert.equal((await done(ann.network.services())).isPartial, true)
})

test('a member that restarts at another address is found there', async () => {
  await using scene = await boundedScene({ members: 12 })
  const { simulation, boot, crash, done } = scene
  const [ann, ben] = [await boot('ann'), await boot('ben')]
  await done(ann.request('ben', 'echo', hello))
  await simulation.advance(60_000)
  crash(ben)
  const again = await boot('ben', { listen: ['/memory/ben.2'] })
  assert.equal(again.id, ben.id)
  await simulation.advance(100_000)
  assert.equal((await done(ann.request(ben.id, 'echo', hello))).from, ben.id)
})

test('a revocation that one member has reaches all, also one that joins later', async () => {
  const simulation = new Simulation({ seed: 1 })
  using _time = simulation.runInBackground()
  const { clock } = simulation.host('all')
  await using swarm = await CertifiedSwarm.open(clock)
  const mesh = { isOn: true, view: 'bounded' } as const
  const pause = (ms: number) => new Promise<void>((resolve) => clock.setTimer(ms, resolve))
  const hub = await swarm.agent('hub', { mesh })
  const discovery = { use: ['bootstrap'], bootstrap: hub.agent.addresses.slice(0, 1) } as const
  const members = [hub]
  for (let i = 0; i < 8; i += 1) members.push(await swarm.agent(`m${i}`, { mesh, discovery }))
  const thief = await swarm.agent('thief', { mesh, discovery })
  await pause(1000)
  await thief.agent.connect('m3')
  await swarm.revoke(thief, members[1]?.agent.security.certificates.verifier as never)
  await pause(1000)
  members.push(await swarm.agent('late', { mesh, discovery }))
  await pause(1000)
  assert.deepEqual(thief.agent.peers(), [])
  for (const { agent } of members)
    await assert.rejects(thief.agent.connect(agent.addresses[0] as string), {
      code: 'SESSION_CERTIFICATE_REVOKED',
    })
})

test('what a bounded view cannot do is refused, and a member with another view is reported', async () => {
  await assert.rejects(createAgent({ mesh: { view: 'bounded', topology: 'star' } }), {
    code: 'NODE_CONFIGURATION',
  })
  await using scene = await boundedScene({ members: 4 })
  const { simulation, all, boot, done } = scene
  const [hub, ann] = all as [(typeof all)[0], (typeof all)[0]]
  await assert.rejects(done(ann.request(hub.id, 'echo', hello, { path: 'circuit' })), /mesh\.view/)
  await assert.rejects(ann.members.find({}), { code: 'FABRIC_OPTION' })
  const events: string[] = []
  const logger = { child: () => logger, log: (_: string, event: string) => void events.push(event) }
  const full = await boot('full', { mesh: { view: 'full' } })
  const lone = await boot('lone', { logger, discovery: { use: ['static'] } })
  lone.members.join(full.addresses.slice(0, 1))
  await simulation.advance(20_000)
  assert.ok(events.includes('mesh-view-differs'))
  const { lines } = await done(lone.health())
  assert.equal(lines.find(({ check }) => check === 'neighbours')?.state, 'warning')
  assert.deepEqual(await done(full.members.find({ name: 'lone' })), [])
})

test('a member is behind a NAT if it calls from an address that it does not announce', () => {
  const from = (host: string) => [{ isInitiator: false, remoteAddress: `/ip4/${host}/tcp/50000` }]
  const addresses = ['/ip4/192.168.1.7/tcp/4001', '/ip4/127.0.0.1/tcp/4001']
  assert.equal(isTranslated(from('203.0.113.9'), { addresses }), true)
  assert.equal(isTranslated(from('192.168.1.7'), { addresses }), false)
  assert.equal(isTranslated(from('203.0.113.9'), { addresses: ['/dns4/example.com/tcp/1'] }), false)
  const unknown = { isInitiator: false, remoteAddress: '/unknown-via/ip4/127.0.0.1/tcp/50000/ws' }
  assert.equal(isTranslated([unknown], { addresses }), true)
})
