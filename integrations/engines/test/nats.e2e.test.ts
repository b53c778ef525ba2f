// What becomes of mail in NATS when its server has other settings, no room, or lost its store.

import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger, utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { type MailEngine, openEngine, openKeyValues } from '@myelin/engines'
import { natsAccount, natsCluster } from '@myelin/fixtures/servers/nats-deployments'
import { natsServer, type Server } from '@myelin/fixtures/servers/servers'
import { type AgentId, AgentKeys } from '@myelin/identity'
import { eventually, skipWithoutTool } from '@myelin/testkit'
import { jetstreamManager } from '@nats-io/jetstream'
import { connect } from '@nats-io/transport-node'

const skip = skipWithoutTool('nats-server')
const engineAt = ({ url }: Server) => openEngine({ url, clock: systemClock, logger: silentLogger })
const newAgent = () => AgentKeys.generate(systemRandom).agent

async function fetchOne(engine: MailEngine, agent: AgentId): Promise<string | undefined> {
  const { promise, resolve } = Promise.withResolvers<string | undefined>()
  await using _fetching = engine.fetch(agent, async (sealed) => {
    resolve(utf8Decode(sealed))
    return 'done'
  })
  return await promise
}

test('mail is fetched by a consumer that somebody has set otherwise', { skip }, async () => {
  await using server = await natsServer()
  await using engine = await engineAt(server)
  const agent = newAgent()
  const connection = await connect({ servers: server.url })
  const manager = await jetstreamManager(connection)
  const ours = { durable_name: agent, filter_subject: `myelin.mail.${agent}` }
  const others = { ack_policy: 'explicit', ack_wait: 60e9, max_ack_pending: 7 } as const
  await manager.consumers.add('MYELIN_MAIL', { ...ours, ...others })
  await engine.keep(agent, 'a', utf8Encode('a'))
  assert.equal(await fetchOne(engine, agent), 'a')
  await connection.close()
})

test('an agent that leaves takes its consumer along, and its mail stays', { skip }, async (t) => {
  await using server = await natsServer()
  await using engine = await engineAt(server)
  const connection = await connect({ servers: server.url })
  t.after(() => connection.close())
  const { consumers } = await jetstreamManager(connection)
  const list = () => consumers.list('MYELIN_MAIL').next()
  const agent = newAgent()
  {
    await using _fetching = engine.fetch(agent, async () => 'done')
    // The threshold removes it after a crash.
    await eventually(async () => (await list())[0]?.config.inactive_threshold)
  }
  await eventually(async () => (await list()).length === 0)
  await engine.keep(agent, 'a', utf8Encode('a'))
  {
    await using _fetching = engine.fetch(agent, async () => 'later')
    await eventually(async () => (await list())[0]?.num_ack_pending)
  }
  await consumers.delete('MYELIN_MAIL', agent)
  assert.equal(await fetchOne(engine, agent), 'a')
})

test('the stream of mail has no age limit, also if 0.4.0 has made it', { skip }, async (t) => {
  await using server = await natsServer()
  await using _first = await engineAt(server)
  const connection = await connect({ servers: server.url })
  t.after(() => connection.close())
  const { streams } = await jetstreamManager(connection)
  const age = async () => (await streams.info('MYELIN_MAIL')).config.max_age
  assert.equal(await age(), 0)
  await streams.update('MYELIN_MAIL', { max_age: 30 * 86_400e9 })
  await using _second = await engineAt(server)
  assert.equal(await age(), 0)
})

test('at the limit, a consumer that nobody uses makes room', { skip }, async () => {
  await using server = await natsServer(undefined, natsAccount('jetstream { max_consumers: 1 }'))
  await using engine = await engineAt(server)
  const [gone, agent] = [newAgent(), newAgent()]
  const connection = await connect({ servers: server.url })
  const left = { durable_name: gone, filter_subject: `myelin.mail.${gone}` }
  await (await jetstreamManager(connection)).consumers.add('MYELIN_MAIL', {
    ...left,
    ack_policy: 'explicit',
  })
  await connection.close()
  await engine.keep(agent, 'a', utf8Encode('a'))
  assert.equal(await fetchOne(engine, agent), 'a')
})

test('a server that comes back without its store is used on', { skip }, async () => {
  await using server = await natsServer()
  await using engine = await engineAt(server)
  const agent = newAgent()
  await engine.tellRecord(agent, utf8Encode('record'))
  await server.kill()
  rmSync(join(server.folder, 'jetstream'), { recursive: true })
  await server.start()
  await eventually(() => engine.isOpen)
  await engine.keep(agent, 'a', utf8Encode('a'))
  assert.equal(await fetchOne(engine, agent), 'a')
  assert.equal(await engine.findRecord(agent), undefined)
})

test('mail that is too long for a message together with its headers is refused by name', {
  skip,
}, async () => {
  const bytesMax = 100_000
  await using server = await natsServer(undefined, `max_payload: ${bytesMax}`)
  await using engine = await engineAt(server)
  const agent = newAgent()
  const refused = { code: 'ENGINE_FULL', message: /raise its max_payload/ }
  for (const length of [bytesMax + 1, bytesMax, bytesMax - 50])
    await assert.rejects(engine.keep(agent, `${length}`, new Uint8Array(length)), refused)
  await engine.keep(agent, 'a', new Uint8Array(bytesMax - 200))
})

test('a full allowance is no server that does not answer', { skip }, async () => {
  const account = '{ jetstream { max_file: 300000 }, users: [{ user: a, password: b }] }'
  const settings = `accounts { SWARM ${account} }\nno_auth_user: a`
  await using server = await natsServer(undefined, settings)
  await using engine = await engineAt(server)
  const agent = newAgent()
  const fill = async () => {
    for (let i = 0; ; i += 1) await engine.keep(agent, `${i}`, new Uint8Array(50_000))
  }
  await assert.rejects(fill(), { code: 'ENGINE_FULL', message: /resource/ })
})

test('a bucket with replicas is refused by a server whose replicas can diverge', {
  skip,
}, async () => {
  await using stack = new AsyncDisposableStack()
  const [{ url }] = await natsCluster(stack, 3)
  const connection = await connect({ servers: url })
  const isUnsafe = /^2\.\d\./.test(connection.info?.version ?? '')
  await connection.close()
  await using values = await openKeyValues({ url: `${url}/locks?replicas=3`, clock: systemClock })
  const writing = values.put('key', utf8Encode('value'))
  if (isUnsafe) await assert.rejects(writing, /two agents can get one lock; upgrade the servers/)
  else assert.ok(await writing)
})
