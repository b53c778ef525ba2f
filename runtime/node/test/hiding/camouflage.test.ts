// The setting htx.isRequired, and the code of a site in what strangers can read.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { MeshKey } from '@myelin/identity'
import { type CreateAgentOptions, createAgent, inMesh } from '@myelin/node'
import { configurationOf } from '../../../agent/src/parts/agent-options.ts'
import { checkCamouflage, exposingSettings } from '../../../agent/src/parts/camouflage.ts'
import { createAgentForOneCall } from '../../src/create-agent.ts'

const htx = { isRequired: true }
const behindProxy = '/ip4/127.0.0.1/tcp/0/ws/htx'
const plain = '/ip4/192.0.2.1/tcp/4001'
const peer = `${plain}/p2p/12D3KooWP3gz8FF5tN3YZ9gtrTVwrE9BkwdGeymFuz4eJRQ6vYXy`

const exposing: Readonly<Record<string, CreateAgentOptions>> = {
  listen: { listen: ['/ip4/127.0.0.1/udp/0/quic-v1/htx'] },
  announce: { announce: [`${plain}/ws/htx/${'B'.repeat(53)}A`] },
  peers: { peers: [peer] },
  'discovery.bootstrap': { discovery: { bootstrap: [peer] } },
  'relay.use': { relay: { use: [peer] } },
  'relay.engine': { relay: { engine: 'nats://192.0.2.1:4222' } },
  'jobs.at': { jobs: { at: 'redis://192.0.2.1:6379' } },
  'topics.broker': { topics: { broker: 'nats://192.0.2.1:4222' } },
  'traces.url': { traces: { url: 'http://192.0.2.1:4318' } },
  'audit.rekorUrl': {
    audit: { mode: 'best-effort', rekorUrl: 'http://192.0.2.1', rekorKeyFile: 'key.pem' },
  },
  'audit.witnesses': {
    audit: { mode: 'best-effort', witnesses: ['http://192.0.2.1#witness+00000000+AAAA'] },
  },
  'keys.address': { keys: { address: 'http://192.0.2.1:8200' } },
  'metrics.host': { metrics: { host: '0.0.0.0', port: 9464 } },
  'libp2p.isOn': { libp2p: { isOn: true } },
  'nnp.listen': { nnp: { listen: ['/ip4/127.0.0.1/tcp/0/tls'] } },
  'dtn.listen': { dtn: { listen: ['/ip4/127.0.0.1/tcp/0/tcpcl'] } },
  'dtn.neighbours': { dtn: { neighbours: ['/ip4/192.0.2.1/tcp/4556/tcpcl'] } },
  'bitchat.radios': { bitchat: { radios: ['lan'] } },
}

test('each setting that contradicts htx.isRequired is refused by name, before a socket opens', () => {
  assert.deepEqual(Object.keys(exposing), Object.keys(exposingSettings))
  for (const [name, options] of Object.entries(exposing)) {
    const { configuration } = configurationOf({ ...options, htx })
    const message = new RegExp(`without camouflage: ${name};`)
    assert.throws(() => checkCamouflage(configuration), { code: 'NODE_CONFIGURATION', message })
  }
})

test('with htx.isRequired, the defaults of a mesh open nothing, and a plain peer is refused', async () => {
  await using other = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  const key = MeshKey.generate(systemRandom).toText()
  const mesh = { ...inMesh.mesh, key }
  const discoveries = [{ name: 'mdns', start: () => assert.fail('it must not start') }] as const
  await using agent = await createAgent({ ...inMesh, mesh, htx, discoveries })
  assert.deepEqual(agent.addresses, [`/tunnel/p2p/${agent.id}`])
  assert.equal(agent.network.nat, undefined)
  await assert.rejects(agent.connect(other.addresses[0] as string), { code: 'FABRIC_HIDDEN' })
  const group = { name: 'all', address: '/ip4/239.77.3.2/udp/0' }
  await assert.rejects(agent.udp.createGroup(group), { code: 'FABRIC_HIDDEN' })
})

for (const create of [createAgent, createAgentForOneCall])
  test(`a home keeps htx.isRequired of ${create.name} until it is set to false`, async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
    const home = folder.path
    await (await create({ home, htx })).close()
    const seen: boolean[] = []
    for (const options of [{}, {}, { htx: { isRequired: false } }, {}]) {
      await using agent = await createAgent({ home, ...options })
      seen.push(agent.configuration.htx.isRequired)
    }
    assert.deepEqual(seen, [true, true, false, false])
  })

test('a peer that learns of the camouflage forgets the plain addresses from before', async () => {
  await using hub = await createAgent({
    htx: { ...htx, name: 'www.example.org' },
    listen: [behindProxy],
  })
  await using ann = await createAgent()
  ann.sessions.learn({ agent: hub.id, addresses: ['/ip4/127.0.0.1/tcp/1'] })
  const record = hub.security.record()
  ann.sessions.learn({ agent: hub.id, addresses: record.addresses, record })
  ann.sessions.learn({ agent: hub.id, addresses: [plain], heardFrom: ann.id })
  assert.deepEqual(ann.sessions.known(hub.id)?.addresses, record.addresses.slice(1))
})

test('a member that calls a camouflaged agent without htx.isRequired is warned', async () => {
  await using hub = await createAgent({ htx, listen: [behindProxy] })
  await using ann = await createAgent({ mesh: { isOn: true } })
  await ann.join(await hub.invite())
  const line = (await ann.health()).lines.find(({ check }) => check === 'camouflage')
  assert.equal(line?.state, 'warning')
})

test('listeners that are all behind a web site require camouflage, unless the owner declines', async () => {
  const site = '/ip4/127.0.0.1/tcp/0/ws/htx'
  const isRequired = (options: CreateAgentOptions): boolean =>
    configurationOf(options).configuration.htx.isRequired
  assert.equal(isRequired({ listen: [site, '/unix/agent.sock'] }), true)
  assert.equal(isRequired({ listen: [site], htx: { isRequired: false } }), false)
  for (const listen of [[], ['/unix/agent.sock'], [site, '/ip4/127.0.0.1/tcp/4001']])
    assert.equal(isRequired({ listen }), false)
  await using plain = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  await using hidden = await createAgent({ listen: [site] })
  await assert.rejects(hidden.join(await plain.invite()), /htx\.isRequired/)
})
