// A forwarded port, between whole agents.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { eventually, freePort } from '@myelin/testkit'
import { type Scene, shareScene } from './scene.ts'

async function forward(
  scene: Scene,
  serve: (socket: Socket) => unknown,
  user = scene.bob,
  terms = {},
) {
  const server = createServer({ allowHalfOpen: true }, (socket) =>
    serve(socket.on('error', () => {})),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  scene.opened.defer(() => void server.close())
  const owner = await scene.share('share-port', {
    ...terms,
    host: '127.0.0.1',
    port: (server.address() as AddressInfo).port,
  })
  const { events } = await scene.follow(user, 'share-forward', { peer: 'ann', name: 'it', port: 0 })
  const dial = (host = '127.0.0.1') => connect({ host, port: events[0].port, allowHalfOpen: true })
  return { server, events, dial, owner }
}

test('bytes pass unchanged, Host too, and an answer follows the end of the question', async () => {
  await using scene = await shareScene()
  const { dial } = await forward(scene, (socket) => {
    const chunks: Buffer[] = []
    socket
      .on('data', (chunk: Buffer) => chunks.push(chunk))
      .on('end', () => socket.end(Buffer.concat(chunks)))
  })
  const head = Buffer.from('POST /api/chat HTTP/1.1\r\nHost: 127.0.0.1:1\r\n\r\n')
  const trips = Array.from({ length: 100 }, async (_, at) => {
    const sent = Buffer.concat([head, randomBytes(at === 0 ? 2e7 : at * 1000)])
    assert.ok(sent.equals(await buffer(dial().end(sent))))
  })
  await Promise.all(trips)
})

test('the port listens on 127.0.0.1 alone', {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async () => {
  await using scene = await shareScene()
  const { dial, events } = await forward(scene, () => {})
  await assert.rejects(buffer(dial('127.0.0.2')), { code: 'ECONNREFUSED' })
  const again = { peer: 'ann', name: 'it', port: events[0].port }
  await assert.rejects(scene.follow(scene.bob, 'share-forward', again), /EADDRINUSE/)
})

test('readers that stand still hold up neither other connections nor messages', async () => {
  await using scene = await shareScene()
  const large = Buffer.alloc(5e7)
  const { dial } = await forward(scene, (socket) => socket.end(large))
  const stalled = Array.from({ length: 24 }, () => dial().on('error', () => {}))
  await Promise.all(stalled.map((socket) => once(socket, 'readable')))
  for (const _ of [1, 2]) assert.equal((await buffer(dial())).length, large.length)
  scene.ann.handle('echo', ({ payload }) => payload)
  await scene.bob.request('ann', 'echo', new Uint8Array(100_000))
  for (const socket of stalled) socket.destroy()
})

test('a break is a reset at both ends, and the next connection works', async () => {
  await using scene = await shareScene()
  const accepted: Socket[] = []
  const { dial, server, events } = await forward(scene, (socket) => {
    accepted.push(socket.resume())
    socket.write('hello')
  })
  for (const cut of [
    () => scene.ann.disconnect(scene.bob.id),
    () => accepted.at(-1)?.resetAndDestroy(),
  ]) {
    const socket = dial()
    await once(socket, 'data')
    await Promise.all([assert.rejects(buffer(socket), { code: 'ECONNRESET' }), cut()])
    await eventually(() => accepted.at(-1)?.destroyed)
  }
  server.close()
  await assert.rejects(buffer(dial()), { code: 'ECONNRESET' })
  await eventually(() => /ECONNREFUSED/.test(events.at(-1).text))
})

test('a peer that was not named does not reach the target', async () => {
  await using scene = await shareScene()
  const { dial, events } = await forward(scene, (socket) => socket.end('reached'), scene.eva)
  await eventually(() => /offers you no port "it"/.test(events.at(-1).text))
  await assert.rejects(buffer(dial()), { code: 'ECONNRESET' })
})

test('connections beyond the bound wait, and the owner is told', async () => {
  await using scene = await shareScene()
  let [open, most] = [0, 0]
  const serve = (socket: Socket) => {
    most = Math.max(most, ++open)
    socket.once('data', (text) => setTimeout(() => socket.end(text, () => void open--), 20))
  }
  const { dial, events, owner } = await forward(scene, serve, scene.bob, { connectionsMax: 8 })
  const asked = Array.from({ length: 200 }, (_, at) => `${at}`)
  const answers = await Promise.all(asked.map((text) => buffer(dial().end(text))))
  assert.deepEqual([answers.map(String), most, events.length], [asked, 8, 1])
  assert.ok(owner.events.some(({ text }) => /share is full.*--connections/.test(text)))
})

test('a connection waits while the share is not back, and its target gets it once', async () => {
  await using scene = await shareScene()
  let count = 0
  const { dial, server, owner } = await forward(scene, (socket) => socket.end(`${++count}`))
  assert.equal(`${await buffer(dial().end())}`, '1')
  await owner.stop()
  const late = buffer(dial().end())
  await scene.bob.sessions.ping('ann')
  await delay(300)
  await scene.share('share-port', {
    host: '127.0.0.1',
    port: (server.address() as AddressInfo).port,
  })
  assert.equal(`${await late}`, '2')
})

test('a bare port also reaches a server on ::1, and a named host does not', async (t) => {
  await using scene = await shareScene()
  const server = scene.opened.adopt(
    createServer((socket) => socket.end('six')),
    (one) => void one.close(),
  )
  // The system would only look at ::1, and another test may have that port of 127.0.0.1.
  const target = { host: '127.0.0.1', port: await freePort() }
  if (!(await once(server.listen(target.port, '::1'), 'listening').catch(() => false)))
    return t.skip('needs ::1')
  const answers = []
  for (const [name, isAnyLoopback] of [
    ['bare', true],
    ['named', false],
  ] as const) {
    await scene.share('share-port', { ...target, name, isAnyLoopback })
    const { events } = await scene.follow(scene.bob, 'share-forward', {
      peer: 'ann',
      name,
      port: 0,
    })
    answers.push(
      await buffer(connect(events[0].port, '127.0.0.1')).then(String, ({ code }) => code),
    )
  }
  assert.deepEqual(answers, ['six', 'ECONNRESET'])
})
