// Calls, pulls, subscriptions and new streams at real servers of NATS.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { openKeyValues } from '@myelin/engines'
import { NatsLink, readBrokerAddress } from '@myelin/engines/brokers'
import { faultyLink } from '@myelin/fixtures/networks/faulty-link'
import { natsApi, natsCluster } from '@myelin/fixtures/servers/nats-deployments'
import { natsServer } from '@myelin/fixtures/servers/servers'
import { eventually, skipWithoutTool } from '@myelin/testkit'

const skip = skipWithoutTool('nats-server')

async function linkTo(url: string): Promise<NatsLink> {
  const parts = { clock: systemClock, logger: silentLogger, reset: () => {} }
  return await NatsLink.load(await readBrokerAddress(url), parts)
}

async function replicasOf(link: NatsLink, name: string): Promise<number | undefined> {
  return (await link.ensureStream({ name }).catch(() => undefined))?.config.num_replicas
}

test('listeners are found, and a queue group hears each message once', { skip }, async () => {
  await using server = await natsServer()
  await using link = await linkTo(server.url)
  let count = 0
  for (const _ of [1, 2]) link.subscribe('a', () => count++, { queue: 'q' })
  assert.deepEqual(await link.hasListeners(['b', 'a', 'c']), [false, true, false])
  assert.equal(count, 1)
})

test('a pull keeps the limits of its consumer, and a refusal names the limit', {
  skip,
}, async () => {
  await using server = await natsServer(
    undefined,
    '',
    'limits { max_request_batch: 3, max_ack_pending: 50 }',
  )
  await using link = await linkTo(server.url)
  await link.ensureStream({ name: 'S' })
  for (let i = 0; i < 10; i += 1) await link.call({ subject: 'S', body: Uint8Array.of(i) })
  const creation = (more: object) => ({
    subject: '$JS.API.CONSUMER.DURABLE.CREATE.S.C',
    body: { stream_name: 'S', config: { durable_name: 'C', ack_policy: 'explicit', ...more } },
  })
  const greedy = creation({ max_ack_pending: 51 })
  assert.equal(await link.call(greedy, 10121), undefined)
  await assert.rejects(link.call(greedy), { code: 'ENGINE_FULL', message: /max_ack_pending/ })
  await link.call(creation({ max_expires: 200e6 }))
  const pull = async () =>
    (await link.pull('$JS.API.CONSUMER.MSG.NEXT.S.C', { batch: 8, expires: 1e9 }))?.map(
      ({ data }) => data[0],
    )
  assert.deepEqual(
    [await pull(), await pull(), await pull()],
    [[0, 1, 2, 3, 4, 5, 6, 7], [8, 9], []],
  )
})

test('pages of many consumers stay within what the server keeps for a client', {
  skip,
}, async () => {
  // The server counts a write as pending until all of it is read, so it sees up to twice the bound.
  await using server = await natsServer(undefined, 'max_pending: 36MB')
  await using link = await linkTo(server.url)
  await link.ensureStream({ name: 'S' })
  for (let i = 0; i < 5; i += 1) await link.call({ subject: 'S', body: new Uint8Array(500_000) })
  const names = Array.from({ length: 100 }, (_, i) => `C${i}`)
  for (const name of names) {
    const body = { stream_name: 'S', config: { durable_name: name, ack_policy: 'none' } }
    await link.call({ subject: `$JS.API.CONSUMER.DURABLE.CREATE.S.${name}`, body })
  }
  const { signal } = new AbortController()
  const pages = names.map((name) => link.pullPage(`$JS.API.CONSUMER.MSG.NEXT.S.${name}`, 9, signal))
  assert.deepEqual(new Set((await Promise.all(pages)).map((page) => page?.length)), new Set([2]))
})

test('a refused subscription is named, and made when there is room', { skip }, async () => {
  await using server = await natsServer(undefined, 'max_subscriptions: 100')
  await using link = await linkTo(server.url)
  const all = Array.from({ length: 100 }, (_, i) => link.subscribe(`s${i}`, () => {}))
  assert.deepEqual(await link.hasListeners(['s99']), [false])
  await eventually(() => link.warnings[0]?.mend.includes('max_subscriptions'))
  all[0]?.[Symbol.dispose]()
  await eventually(async () => (await link.hasListeners(['s99']))[0])
})

test('a bucket needs no subscription for each call', { skip }, async () => {
  await using server = await natsServer()
  using link = await faultyLink(server.url)
  await using values = await openKeyValues({ url: `nats://${link.host}`, clock: systemClock })
  await values.put('values/a', Uint8Array.of(1))
  link.stall('requests', 'SUB ')
  await values.put('values/a', Uint8Array.of(2))
  assert.equal(link.isStalled(), false)
})

test('a token can stand in the address, and its file is read for each connection', {
  skip,
}, async () => {
  await using server = await natsServer(undefined, 'authorization { token: right }')
  await using plain = await linkTo(server.url.replace('//', '//right@'))
  assert.equal(await replicasOf(plain, 'S'), 1)
  const file = `${server.folder}/token`
  writeFileSync(file, 'hunter2')
  await using link = await linkTo(`${server.url}?token-file=${file}`)
  await assert.rejects(link.hasListeners([]), {
    code: 'ENGINE_REFUSED',
    message: /^(?!.*hunter2).*token/,
  })
  writeFileSync(file, 'right')
  assert.equal(await replicasOf(link, 'S'), 1)
})

test('no socket stays open to a server that never greets', { skip }, async () => {
  await using server = await natsServer()
  let isClosed = false
  const mute = createServer((socket) =>
    socket.unref().once('close', () => {
      isClosed = true
    }),
  )
  await once(mute.listen(0, '127.0.0.1').unref(), 'listening')
  await using link = await linkTo(
    server.url.replace('//', `//127.0.0.1:${(mute.address() as AddressInfo).port},`),
  )
  assert.equal(await replicasOf(link, 'S'), 1)
  await eventually(() => isClosed).finally(() => mute.close())
})

test('a load balancer that first chooses a dead server is called again', { skip }, async (t) => {
  await using server = await natsServer()
  let count = 0
  const balancer = createServer((near) => {
    if (count++ === 0) near.end()
    else pipeline(near, connect(Number(new URL(server.url).port), '127.0.0.1'), near, () => {})
  })
  await once(balancer.listen(0, '127.0.0.1'), 'listening')
  t.after(() => balancer.close())
  await using link = await linkTo(`nats://127.0.0.1:${(balancer.address() as AddressInfo).port}`)
  assert.equal(await replicasOf(link, 'S'), 1)
})

test('in a cluster of two, each server gets a replica', { skip, tags: ['slow'] }, async () => {
  await using stack = new AsyncDisposableStack()
  await using link = await linkTo((await natsCluster(stack, 2))[0].url)
  assert.equal(await eventually(() => replicasOf(link, 'S')), link.replicatesSafely ? 2 : 1)
  assert.match(link.warnings[0]?.mend ?? '', /nats stream edit S --replicas 3/)
})

test('a server that is down when a stream is made gets its replica later', {
  skip,
  tags: ['slow'],
}, async () => {
  await using stack = new AsyncDisposableStack()
  const [first, second] = await natsCluster(stack, 3)
  await second?.kill()
  // A server that restarts has to find out anew which of the others are alive.
  await first.kill()
  await first.start()
  await eventually(() => natsApi(first.url, 'STREAM.NAMES').catch(() => false))
  await using link = await linkTo(first.url)
  // NATS 2.9 puts the only replica on the server that is down, and answers when that is back.
  await eventually(async () => (await replicasOf(link, 'S')) ?? !link.replicatesSafely)
  await second?.start()
  await eventually(async () => (await replicasOf(link, 'S')) === (link.replicatesSafely ? 3 : 1))
})
