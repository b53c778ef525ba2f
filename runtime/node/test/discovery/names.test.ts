// Whom a call by name reaches while agents come and go. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { MeshKey } from '@myelin/identity'
import { type CreateAgentOptions, createAgent, localControl } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

async function scene(settings: CreateAgentOptions = {}) {
  const simulation = new Simulation({ seed: 1 })
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, 120_000, 'the call')
  const boot = (host: string, name: string, own: CreateAgentOptions = {}) => {
    const { clock, random, transports } = simulation.host(host).ports
    const listen = [`/memory/${host}.1`]
    return complete(createAgent({ name, listen, clock, random, transports, ...settings, ...own }))
  }
  const store = memoryStore()
  const caller = await boot('caller', 'caller', { store })
  const received: unknown[] = []
  /** Starts an agent with the name `service`, which answers with its host. */
  const start = async (host: string, roles = ['member'], own: CreateAgentOptions = {}) => {
    const agent = await boot(host, 'service', own)
    agent.handle('json', ({ payload }) => received.push(payload) && host)
    if ((own.mesh ?? settings.mesh)?.key) await complete(agent.connect(caller.addresses[0] ?? ''))
    else await complete(agent.join(await complete(caller.invite({ roles })), { roles: ['member'] }))
    if (host !== 'just-joined') await simulation.advance(20)
    return agent
  }
  const ask = async () => (await complete(caller.request('service', 'json', 0))).payload
  const crash = async (host: string) => {
    await simulation.advance(100)
    simulation.host(host).crash()
    // A host that has lost its power is noticed when something is sent to it.
    await complete(
      Promise.allSettled(caller.peers().map(({ agent }) => caller.sessions.ping(agent))),
    )
  }
  return { simulation, complete, boot, store, caller, received, start, ask, crash }
}

const inMesh = { mesh: { isOn: true } }

const key = MeshKey.generate(systemRandom).toText()
const withKey = { mesh: { key, admission: 'accept' } } as const
const inOwnMesh = { mesh: { ...withKey.mesh, isOn: true } }

for (const [where, settings] of Object.entries({ 'in a mesh': inMesh, 'without a mesh': {} }))
  test(`an invited agent keeps its name until it is removed, ${where}`, async () => {
    const { complete, caller, received, start, ask, crash } = await scene(settings)
    const first = await start('first')
    assert.equal(await ask(), 'first')
    await start('second')
    await crash('first')
    await assert.rejects(ask(), { code: /^TRANSPORT_|^FABRIC_UNREACHABLE/ })
    assert.equal(received.length, 1)
    await complete(caller.trust.remove(first.id))
    assert.equal(await ask(), 'second')
  })

test('an invited agent keeps its name over a restart of the caller, also if it does not listen', async () => {
  const { simulation, complete, boot, store, caller, received, start } = await scene()
  await complete((await start('first', ['member'], { listen: [] })).close())
  await start('second')
  await complete(caller.close())
  await simulation.advance(100)
  const again = await boot('caller', 'caller', { store })
  await assert.rejects(complete(again.request('service', 'json', 0)), /several peers/)
  assert.deepEqual(received, [])
})

for (const isInvitedFirst of [true, false])
  test(`no name passes ${isInvitedFirst ? 'into' : 'out of'} the own mesh`, async () => {
    const { received, start, ask, crash } = await scene(withKey)
    const invited = (host: string) => start(host, ['member'], { mesh: {} })
    await (isInvitedFirst ? invited : start)('first')
    await (isInvitedFirst ? start : invited)('second')
    await crash('first')
    await assert.rejects(ask(), /several peers/)
    assert.deepEqual(received, [])
  })

for (const [where, settings] of Object.entries({
  'in a mesh': inOwnMesh,
  'by the key alone': withKey,
}))
  test(`a name stays with a living agent and passes on from a dead one, ${where}`, async () => {
    const { complete, caller, start, ask, crash } = await scene(settings)
    const first = await start('first')
    assert.equal(await ask(), 'first')
    const second = await start('second')
    assert.equal(await ask(), 'first')
    // It lives without a session, too.
    await complete(caller.disconnect(first.id))
    assert.equal(await ask(), 'first')
    await crash('first')
    assert.equal(await ask(), 'second')
    assert.equal(await complete(caller.network.discovery.whenPeer('service')), second.id)
    await crash('second')
    const third = await start('third')
    assert.equal((await complete(caller.mail.send('service', 'json', 0))).signer, third.id)
  })

test('nobody follows an agent whose name was given, and no guest follows a member', async () => {
  const { complete, caller, received, start, ask, crash } = await scene()
  const first = await start('first')
  await crash('first')
  await start('guest', ['worker'])
  await assert.rejects(ask(), /several peers have this name/)
  const given = { agent: first.id, name: 'service', roles: ['member'], addedMs: 0 }
  await complete(caller.trust.add({ ...given, source: 'manual' }))
  await start('second')
  await assert.rejects(ask(), { code: /^TRANSPORT_/ })
  assert.deepEqual(received, [])
})

test('calls wait for an agent that starts later, and keep their order', async () => {
  const { simulation, complete, caller, received, start } = await scene(inMesh)
  const control = localControl({ agent: caller, clock: simulation.host('caller').ports.clock })
  const calls: Promise<unknown>[] = [
    ...[1, 2, 3].map((count) => caller.send('service', 'json', count)),
    caller.request('service', 'json', 4),
    caller.requestStream('service', 'json', 'stream').next(),
    caller.mail.send('service', 'json', 'mail', { receipt: 'read' }),
    caller.connect('service'),
    control.call('ping', { to: 'service' }),
  ]
  await simulation.advance(1000)
  await start('late')
  await complete(Promise.all([...calls, caller.send('service', 'json', 5)]))
  assert.deepEqual(
    received.filter((one) => typeof one === 'number'),
    [1, 2, 3, 4, 5],
  )
})

test('the wait ends with the time limit, the signal or the agent', async () => {
  const { simulation, complete, caller } = await scene(inMesh)
  const startMs = simulation.nowMs
  const late = caller.request('nobody', 'json', 0, { timeoutMs: 700 })
  await assert.rejects(complete(late), { code: 'FABRIC_PEER_UNKNOWN' })
  assert.equal(Math.round(simulation.nowMs - startMs), 700)
  await assert.rejects(complete(caller.request('nobody', 'json', 0)), /within 10000 ms/)
  const signal = AbortSignal.abort(new Error('enough'))
  await assert.rejects(caller.send('nobody', 'json', 0, { signal }), /enough/)
  const ended = assert.rejects(caller.send('nobody', 'json', 0), { code: 'FABRIC_CLOSED' })
  await complete(Promise.all([ended, caller.close()]))
})

test('a call on a hidden path opens no direct connection to find out who lives', async () => {
  const { complete, caller, start } = await scene()
  for (const host of ['first', 'second']) await complete(caller.disconnect((await start(host)).id))
  await assert.rejects(complete(caller.send('service', 'json', 0, { path: 'circuit' })), /several/)
  const misspelt = { pth: 'circuit' } as never
  await assert.rejects(complete(caller.mail.send('service', 'json', 0, misspelt)), /"path"/)
  caller.mail.box.prefer(() => 'mix')
  await assert.rejects(complete(caller.mail.send('service', 'json', 0)), /several/)
  assert.deepEqual(caller.peers(), [])
})

test('an agent can be called by its name as soon as its join has resolved', async () => {
  const { start, ask } = await scene()
  await start('just-joined')
  assert.equal(await ask(), 'just-joined')
})

test('an agent that only seemed to be gone is not passed over when it is back', async () => {
  const { simulation, complete, caller, start, ask } = await scene(withKey)
  const first = await start('first')
  await ask()
  await start('second')
  await complete(caller.disconnect(first.id))
  simulation.network.partition('caller', 'first')
  assert.equal(await ask(), 'second')
  simulation.network.healAll()
  await complete(caller.connect(first.id))
  await assert.rejects(ask(), /several peers have this name/)
})

test('no guest follows a member whose trust has ended', async () => {
  const { simulation, complete, caller, start, ask } = await scene()
  const first = await start('first')
  await ask()
  await start('guest', ['worker'])
  await complete(caller.trust.remove(first.id))
  await simulation.advance(100)
  await assert.rejects(ask(), /several peers have this name/)
})

test('a given name stays given when its agent is joined with other roles', async () => {
  const { complete, boot, caller, start, ask, crash } = await scene()
  const bank = await boot('bank', 'bank')
  const entry = { agent: bank.id, name: 'service', roles: ['worker'], addedMs: 0 }
  await complete(caller.trust.add({ ...entry, source: 'manual' }))
  await complete(caller.join(await complete(bank.invite()), { roles: ['member'] }))
  await crash('bank')
  await start('second')
  await assert.rejects(ask(), { code: /^TRANSPORT_/ })
})
