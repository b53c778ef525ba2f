// What naming a relay means for its rights, and for mail that it cannot carry.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { natsServer } from '@myelin/fixtures/servers/servers'
import { MeshKey } from '@myelin/identity'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { eventually, freePort, skipWithoutTool } from '@myelin/testkit'

const listen = ['/ip4/127.0.0.1/tcp/0']

function starter(opened: AsyncDisposableStack) {
  return async (options: CreateAgentOptions): Promise<NodeAgent> =>
    opened.use(await createAgent({ logger: silentLogger, ...options }))
}

async function assertRoles(agent: NodeAgent, { id }: NodeAgent, roles: string[]): Promise<void> {
  const rolesNow = () => agent.peers().find((peer) => peer.agent === id)?.roles
  await eventually(() => rolesNow()?.toSorted().join() === roles.join())
}

for (const [setting, roles] of [
  ['relay.use', ['relay', 'worker']],
  ['peers', ['peer', 'worker']],
] as const)
  test(`an agent in ${setting} keeps the roles of its mesh pass`, async () => {
    await using opened = new AsyncDisposableStack()
    const start = starter(opened)
    const mesh = { key: MeshKey.generate(systemRandom).toText() }
    const hub = await start({ listen, mesh: { ...mesh, roles: ['worker'] }, relay: { isOn: true } })
    const use = hub.addresses.slice(0, 1)
    const ann = await start({
      mesh,
      ...(setting === 'peers' ? { peers: use } : { relay: { use } }),
    })
    await ann.connect(hub.id)
    await assertRoles(ann, hub, [...roles])
  })

test('a relay keeps mail for an absent member after a restart, until that is removed', async () => {
  await using opened = new AsyncDisposableStack()
  const start = starter(opened)
  const home = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-'))).path
  const mesh = { key: MeshKey.generate(systemRandom).toText() }
  const own = [`/ip4/127.0.0.1/tcp/${await freePort()}`]
  const startHub = () =>
    start({ home: join(home, 'hub'), listen: own, mesh, relay: { isOn: true } })
  let hub = await startHub()
  const relay = { use: hub.addresses.slice(0, 1) }
  const startEva = () => start({ home: join(home, 'eva'), mesh, relay })
  const [ann, eva] = [await start({ listen, mesh, relay }), await startEva()]
  await eva.connect(hub.id)
  await eva.connect(ann.addresses[0] as string)
  const restart = async (member: NodeAgent) => {
    await member.close()
    await hub.close()
    hub = await startHub()
    await eventually(() => ann.connect(hub.id).catch(() => false))
  }
  await restart(eva)
  const send = (text: string) => ann.mail.send(eva.id, 'json', text, { receipt: 'none' })
  await send('kept')
  await eventually(() => hub.network.relay?.service?.use.parcels === 1)
  const back = await startEva()
  assert.equal((await back.mail.inbox().next())?.payload, 'kept')
  await eventually(() => hub.network.relay?.service?.use.parcels === 0)
  await hub.trust.remove(eva.id)
  await restart(back)
  await send('refused')
  await eventually(() => (hub.network.relay?.service?.counts.refused ?? 0) > 0)
  assert.equal(hub.network.relay?.service?.use.parcels, 0)
})

for (const reason of ['its token', 'a token for it', 'peers at a later start'] as const)
  test(`a relay gets its role from ${reason}`, async () => {
    await using opened = new AsyncDisposableStack()
    const start = starter(opened)
    const home = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-'))).path
    const hub = await start({ listen, relay: { isOn: true } })
    const options = { home, listen, relay: { use: hub.addresses.slice(0, 1) } }
    let ann = await start(options)
    if (reason === 'its token')
      await ann.join(await hub.invite({ roles: ['member'] }), { roles: ['member'] })
    else if (reason === 'a token for it')
      await hub.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
    else {
      await hub.trust.add({ agent: ann.id, roles: ['member'], source: 'manual', addedMs: 0 })
      await ann.close()
      ann = await start({ ...options, peers: options.relay.use })
    }
    await assertRoles(ann, hub, [/peers/.test(reason) ? 'peer' : 'member', 'relay'])
  })

for (const [limit, settings] of [
  ['quota', { relay: { isOn: true, senderBytesMax: 2 ** 20 } }],
  ['message limit', { relay: { isOn: true }, limits: { messageBytesMax: 2 ** 20 } }],
] as const)
  test(`mail above the ${limit} of the only relay fails, and later mail arrives`, async () => {
    await using opened = new AsyncDisposableStack()
    const start = starter(opened)
    const hub = await start({ listen, ...settings })
    const relay = { use: hub.addresses.slice(0, 1) }
    const [ann, bob] = [await start({ relay }), await start({ relay })]
    for (const [one, other] of [
      [ann, bob],
      [bob, ann],
    ] as const) {
      await one.join(await hub.invite({ roles: ['member'] }), { roles: ['member'] })
      await one.trust.add({ agent: other.id, roles: ['member'], source: 'manual', addedMs: 0 })
    }
    const large = ann.mail.send(bob.id, 'data', new Uint8Array(1_500_000))
    const small = ann.mail.send(bob.id, 'json', 'a note')
    await assert.rejects(large, { code: 'FABRIC_MAIL_FAILED', message: /does not take/ })
    await small
    assert.equal((await bob.mail.inbox().next())?.payload, 'a note')
  })

test('a relay keeps the roles of its certificate', async () => {
  await using swarm = await CertifiedSwarm.open()
  const { agent: hub } = await swarm.agent('hub', { listen, relay: { isOn: true } })
  const { agent: ann } = await swarm.agent('ann', { relay: { use: hub.addresses.slice(0, 1) } })
  await assertRoles(ann, hub, ['member', 'relay'])
})

test('mail above the max_payload of the only broker fails, and later mail arrives', {
  skip: skipWithoutTool('nats-server'),
}, async () => {
  await using server = await natsServer(undefined, 'max_payload: 100000')
  await using swarm = await CertifiedSwarm.open()
  const options = {
    listen: [],
    relay: { engine: server.url },
    certificates: { admission: 'require' },
  } as const
  const { agent: bob } = await swarm.agent('bob', options)
  const { agent: ann } = await swarm.agent('ann', options)
  await assert.rejects(ann.mail.send(bob.id, 'data', new Uint8Array(200_000)), {
    code: 'FABRIC_MAIL_FAILED',
    message: /max_payload/,
  })
  await ann.mail.send(bob.id, 'json', 'a note')
  assert.equal((await bob.mail.inbox().next())?.payload, 'a note')
})
