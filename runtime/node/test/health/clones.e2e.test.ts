// Two running agents with one key, and what only looks like them.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { type TestContext, test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import {
  type CreateAgentOptions,
  createAgent,
  createAgentForOneCall,
  type NodeAgent,
} from '@myelin/node'
import { Releases } from '@myelin/session'
import { eventually } from '@myelin/testkit'
import { coreOf } from '../../../agent/src/core.ts'

const listen = ['/ip4/127.0.0.1/tcp/0']

async function openScene(t: TestContext) {
  const boot = async (options: CreateAgentOptions, create = createAgent) => {
    const agent = await create({ listen, logger: silentLogger, ...options })
    t.after(() => agent.close({ drainMs: 0 }))
    return agent
  }
  const hub = await boot({ name: 'hub' })
  const store = memoryStore()
  const start = (create?: typeof createAgent) =>
    boot({ name: 'worker', store, trust: [{ agent: hub.id }] }, create)
  const worker = await start()
  await hub.trust.add({
    agent: worker.id,
    name: 'worker',
    roles: ['member'],
    source: 'manual',
    addedMs: 0,
  })
  const { fabric } = coreOf(hub)
  hub.handle('json', () => 'here')
  /** What the hub reports while it has two sessions with the key, both of which have carried a ping. */
  const report = async () => {
    const used = () => fabric.sessionsWith(worker.id).filter(({ stats }) => stats.bytesReceived > 0)
    await eventually(() => used().length === 2)
    await worker.sessions.ping(hub.id).catch(() => {})
    return await linesOf(hub)
  }
  return { hub, worker, start, report }
}

const call = async (from: NodeAgent, address: string | undefined) =>
  from.sessions.ping(`${address}`)

const linesOf = async (agent: NodeAgent) =>
  (await agent.health()).lines.filter(({ check }) => check === 'one-key')

test('a peer refuses the second running agent with a key, until the first has gone', async (t) => {
  const { hub, worker, start } = await openScene(t)
  const clone = await start()
  await call(worker, hub.addresses[0])
  await call(clone, hub.addresses[0]).catch(() => {})
  await eventually(async () => (await linesOf(clone)).length > 0)
  assert.equal((await linesOf(clone))[0]?.state, 'warning', 'no peer can make an agent unready')
  assert.match((await linesOf(hub))[0]?.says ?? '', /second running agent .* is refused/)
  await assert.rejects(clone.request(hub.id, 'json', 1), /another running agent has this key/)
  assert.equal((await worker.request(hub.id, 'json', 1)).payload, 'here')
  for (const one of [hub, clone])
    assert.equal(coreOf(one).security.log.counts['session-broken'], undefined)
  await worker.close()
  await eventually(() => clone.request(hub.id, 'json', 1).catch(() => false))
})

test('a command works beside the agent of its home', async (t) => {
  const { hub, worker, start, report } = await openScene(t)
  const command = await start(createAgentForOneCall as typeof createAgent)
  for (const one of [worker, command]) await call(one, hub.addresses[0])
  assert.deepEqual(await report(), [])
  assert.equal((await command.request(hub.id, 'json', 1)).payload, 'here')
})

test('two sessions with one agent are no clones', async (t) => {
  const { hub, worker, report } = await openScene(t)
  await Promise.all([call(hub, worker.addresses[0]), call(worker, hub.addresses[0])])
  assert.deepEqual(await report(), [])
})

test('a restart is no clone, although the session of the earlier run is still open', async (t) => {
  const { hub, worker, start } = await openScene(t)
  let cut = () => {}
  const path = createServer((near) => {
    const far = connect(Number(hub.addresses[0]?.split('/')[4]), '127.0.0.1')
    for (const end of [near, far]) t.after(() => void end.on('error', () => {}).destroy())
    near.pipe(far).pipe(near)
    cut = () => void near.unpipe(far)
  })
  t.after(() => void path.close())
  await once(path.listen(0, '127.0.0.1'), 'listening')
  await call(worker, `/ip4/127.0.0.1/tcp/${(path.address() as AddressInfo).port}/p2p/${hub.id}`)
  cut()
  const next = await start()
  await call(next, hub.addresses[0])
  assert.equal((await next.request(hub.id, 'json', 1)).payload, 'here')
  assert.deepEqual(await linesOf(hub), [])
})

test('a run is named only under its own key, and a released agent keeps the version', async (t) => {
  const { hub, worker } = await openScene(t)
  const run = { agent: hub.id, id: '0'.repeat(16), isTemporary: false, isSole: true }
  const own = new Releases('0.5.0', run)
  assert.deepEqual(own.textsAs(worker.id), ['0.5.0'])
  const released = new Releases('0.4.0')
  for (const text of own.textsAs(hub.id)) released.note(hub.id, text)
  assert.equal(released.of(hub.id), '0.5.0')
})
