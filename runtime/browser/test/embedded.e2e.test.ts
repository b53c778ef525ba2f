// `myelin/embedded` on hosts of several kinds. sdks/c/test runs it in engines that have nothing else.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { Ed25519KeyPair } from '@myelin/crypto'
import { MemoryFile, nodeHost } from '@myelin/fixtures/browser/node-host'
import { agentIdOf } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { embed, type Host } from '../src/embedded/index.ts'

async function openDesk(t: TestContext, listen = '/ip4/127.0.0.1/tcp/0') {
  const desk = await createAgent({ name: 'desk', listen: [listen] })
  t.after(() => desk.close({ drainMs: 0 }))
  desk.handle('json', ({ payload }) => payload)
  return desk
}

const openApp = async (host: Host) => await (await embed(host)).createAgent({ home: 'main' })

test('mail that was stored and not read is there after a restart, in order', async (t) => {
  const desk = await openDesk(t)
  const host = nodeHost()
  const first = await openApp(host)
  await first.join(await desk.invite({ roles: ['member'] }), { roles: ['member'] })
  const large = 'x'.repeat(1_000_000)
  assert.equal((await first.request(desk.id, 'json', large)).payload, large)
  const sent = Array.from({ length: 12 }, (_, i) => i)
  await Promise.all(sent.map((i) => desk.mail.send(first.id, 'json', i)))
  await assert.rejects(openApp(host), { code: 'EMBEDDED_HOME', message: /another agent/ })
  await first.close()
  await desk.close()
  await using second = await openApp(host)
  assert.equal(second.id, first.id)
  const inbox = second.mail.inbox()
  for (const i of sent) assert.equal((await inbox.next())?.payload, i)
  await assert.rejects(second.connect(desk.id), /ECONNREFUSED/)
})

test('mail that the app cannot store stays with its sender also through a restart', async (t) => {
  const desk = await openDesk(t)
  const file = new MemoryFile()
  const first = await openApp(nodeHost(file))
  await first.join(await desk.invite({ roles: ['member'] }), { roles: ['member'] })
  file.changesLeft = 0
  let isConfirmed = false
  const stored = desk.mail.send(first.id, 'json', 'keep me').then(() => {
    isConfirmed = true
  })
  await eventually(() => file.changesLeft < 0)
  await assert.rejects(first.mail.send(desk.id, 'json', 1), { code: 'EMBEDDED_HOME' })
  await first.close().catch(() => {})
  assert.equal(isConfirmed, false)
  file.changesLeft = Number.POSITIVE_INFINITY
  await using second = await openApp(nodeHost(file))
  await stored
  assert.equal((await second.mail.inbox().next())?.payload, 'keep me')
})

test('a host with WebSockets alone joins over them, with a key of its own', async (t) => {
  const { connect: _, ...rest } = nodeHost()
  const identity = Ed25519KeyPair.generate(systemRandom)
  const host: Host = { ...rest, identity, webSocket: (url) => new WebSocket(url) }
  await using app = await openApp(host)
  const overTcp = await (await openDesk(t)).invite()
  await assert.rejects(app.join(overTcp), { code: 'BROWSER_JOIN', message: /tcp\/4682\/ws$/ })
  const desk = await openDesk(t, '/ip4/127.0.0.1/tcp/0/ws')
  await app.join(await desk.invite({ roles: ['member'] }), { roles: ['member'] })
  assert.equal((await app.request(desk.id, 'json', 7)).payload, 7)
  assert.equal(desk.peers()[0]?.agent, agentIdOf(identity.publicKey))
  await app.close()
  const other = Ed25519KeyPair.generate(systemRandom)
  await assert.rejects(openApp({ ...host, identity: other }), /belongs to another identity key/)
})

test('a host that cannot work is told what it lacks', async () => {
  const { openFile: _, ...homeless } = nodeHost()
  const { publicKey } = Ed25519KeyPair.generate(systemRandom)
  const unfit: [unknown, RegExp][] = [
    [{}, /lacks random, monotonicMs, setTimer, connect or webSocket/],
    [homeless, /lacks openFile/],
    [{ ...nodeHost(), random: () => new Uint8Array(16).fill(7) }, /has not filled the bytes/],
    [{ ...nodeHost(), identity: { publicKey, sign: () => new Uint8Array(64) } }, /does not fit/],
  ]
  for (const [host, message] of unfit)
    await assert.rejects(openApp(host as Host), { code: 'EMBEDDED_HOST', message })
  await assert.rejects((await embed(homeless)).createAgent({ name: '\n' }), /name of the agent/)
})
