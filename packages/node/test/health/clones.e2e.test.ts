// Two running agents with one key, and what only looks like them.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { type TestContext, test } from 'node:test'
import { memoryStore, systemClock } from '@myelin/base/system'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { Releases } from '@myelin/session'
import { eventually } from '@myelin/testkit'
import { coreOf } from '../../src/control/known-machines.ts'
import { cloneLines, overlapMsMax } from '../../src/health/clone-lines.ts'

const listen = ['/ip4/127.0.0.1/tcp/0']

async function openScene(t: TestContext) {
  const boot = async (options: CreateAgentOptions) => {
    const agent = await createAgent({ listen, ...options })
    t.after(() => agent.close({ drainMs: 0 }))
    return agent
  }
  const hub = await boot({ name: 'hub' })
  const store = memoryStore()
  const start = () => boot({ name: 'worker', store, trust: [{ agent: hub.id }] })
  const worker = await start()
  await hub.trust.add({
    agent: worker.id,
    name: 'worker',
    roles: ['member'],
    source: 'manual',
    addedMs: 0,
  })
  const { fabric } = coreOf(hub)
  const report = async (laterMs = overlapMsMax) => {
    await eventually(
      () =>
        fabric.sessionsWith(worker.id).filter(({ stats }) => stats.bytesReceived > 0).length === 2,
    )
    const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + laterMs }
    return await cloneLines({ fabric, clock, nameOf: () => 'worker' })
  }
  return { hub, worker, start, report }
}

const call = async (from: NodeAgent, address: string | undefined) => from.ping(`${address}`)

test('a peer reports two running agents with one key', async (t) => {
  const { hub, worker, start, report } = await openScene(t)
  const clone = await start()
  for (const one of [worker, clone]) await call(one, hub.addresses[0])
  assert.deepEqual(await report(0), [])
  assert.match((await report())[0]?.says ?? '', /several running agents have the key of worker/)
})

test('two sessions with one agent are no clones', async (t) => {
  const { hub, worker, report } = await openScene(t)
  await Promise.all([call(hub, worker.addresses[0]), call(worker, hub.addresses[0])])
  assert.deepEqual(await report(), [])
})

test('a restart is no clone, although the session of the earlier run is still open', async (t) => {
  const { hub, worker, start, report } = await openScene(t)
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
  await call(await start(), hub.addresses[0])
  assert.deepEqual(await report(), [])
})

test('a run is named only under its own key, and a released agent keeps the version', async (t) => {
  const { hub, worker } = await openScene(t)
  const own = new Releases('0.5.0', { agent: hub.id, id: '0'.repeat(16), isTemporary: false })
  assert.deepEqual(own.textsAs(worker.id), ['0.5.0'])
  const released = new Releases('0.4.0')
  for (const text of own.textsAs(hub.id)) released.note(hub.id, text)
  assert.equal(released.of(hub.id), '0.5.0')
})
