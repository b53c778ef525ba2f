// How a link follows the primary of Redis: behind one address, through sentinels, and in a cluster.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  asCluster,
  behindOneAddress,
  portOf,
  redisCli,
  sentinelOf,
  withSentinels,
} from '@myelin/fixtures/servers/redis-deployments'
import { certificate, redisServer, type Server, synced } from '@myelin/fixtures/servers/servers'
import { eventually, freePort, skipWithoutTool } from '@myelin/testkit'
import { increment, incrementSoon, keyOf, linkTo } from './redis-links.ts'

const skip = skipWithoutTool('redis-server')
const forms = { 'one address': behindOneAddress, Sentinel: withSentinels, Cluster: asCluster }

for (const [form, start] of Object.entries(forms))
  test(`a planned failover moves writes and subscriptions, and loses none: ${form}`, {
    skip,
  }, async () => {
    await using redis = await start()
    using link = await linkTo(redis.url)
    await link.subscribe('news', () => {}).ready()
    let [confirmed, isWriting] = [0, true]
    const write = async (): Promise<void> => {
      for (; isWriting; confirmed += 1) await incrementSoon(link, `n${confirmed}`)
    }
    const writing = write()
    await redis.handOver()
    const isListening = async () =>
      (await redisCli(redis.replica, 'PUBSUB', 'NUMSUB', 'news')) === 'news\n1'
    await eventually(isListening).finally(() => {
      isWriting = false
    })
    await writing
    assert.equal((await link.send<Buffer[]>(['KEYS', keyOf(link, 'n*')])).length, confirmed)
    assert.equal(link.rollbacks, 0)
  })

test('an idle link leaves a primary that was replaced without being told', { skip }, async () => {
  await using redis = await behindOneAddress()
  using link = await linkTo(redis.url)
  await link.subscribe('news', () => {}).ready()
  await redis.takeOver()
  await eventually(async () => (await redisCli(redis.replica, 'PUBLISH', 'news', '')) === '1')
})

test('nothing is confirmed by a primary that has lost its replica and its sentinels', {
  skip,
}, async () => {
  await using redis = await behindOneAddress()
  await using sentinel = await sentinelOf(portOf(redis.primary))
  using link = await linkTo(`${sentinel.url}?sentinel=main`)
  await increment(link, 'a')
  await Promise.all([sentinel.kill(), redis.replica.kill()])
  await assert.rejects(increment(link, 'a'), { code: 'ENGINE_UNREACHABLE' })
  await sentinel.start()
  await incrementSoon(link, 'a')
})

test('no script runs halfway while its slot moves, and the link follows the slot', {
  skip,
}, async () => {
  await using redis = await asCluster()
  const [from, to] = [redis.primary, redis.others[0] as Server]
  using link = await linkTo(`${to.url}?cluster=true`)
  await increment(link, 'stays', 'leaves')
  const slot = await redisCli(from, 'CLUSTER', 'KEYSLOT', 'myelin')
  const setSlot = async (at: Server, state: string, node: Server) =>
    redisCli(at, 'CLUSTER', 'SETSLOT', slot, state, await redisCli(node, 'CLUSTER', 'MYID'))
  const migrate = (...keys: string[]) =>
    redisCli(from, 'MIGRATE', '127.0.0.1', portOf(to), '', '0', '10000', 'KEYS', ...keys)
  await setSlot(to, 'IMPORTING', from)
  await setSlot(from, 'MIGRATING', to)
  await migrate(keyOf(link, 'leaves'))
  const moving = { code: 'ENGINE_UNREACHABLE', message: /resharding/ }
  await assert.rejects(increment(link, 'stays', 'leaves'), moving)
  await migrate(...(await redisCli(from, 'KEYS', '*')).split('\n'))
  for (const at of [to, from]) await setSlot(at, 'NODE', to)
  await incrementSoon(link, 'stays', 'leaves')
  assert.equal(await redisCli(to, 'MGET', keyOf(link, 'stays'), keyOf(link, 'leaves')), '2\n2')
  assert.equal(link.rollbacks, 0)
})

test('an address that does not fit its server is refused with what to write', {
  skip,
}, async () => {
  await using server = await redisServer()
  await using sentinel = await sentinelOf(portOf(server))
  for (const [url, message] of [
    [sentinel.url, /add \?sentinel=main/],
    [`${sentinel.url}?sentinel=other`, /write sentinel=main/],
    [`${server.url}?sentinel=main`, /leave out sentinel=/],
    [`${server.url}?cluster=true`, /leave out cluster=true/],
    [`${server.url}?cluster=false`, /only true/],
    [`${server.url}/2?cluster=true`, /no databases/],
    [`${server.url}?cluster=true&sentinel=main`, /either/],
    [`${server.url}?sentinel-user=ann`, /sentinel= needs/],
    [`${server.url}?durability=none`, /only relaxed/],
  ] as const) {
    const use = async (): Promise<void> => {
      using link = await linkTo(url)
      await increment(link, 'a')
    }
    await assert.rejects(use, { code: 'ENGINE_OPTION', message })
  }
})

test('sentinels take TLS and a login of their own, and one may be down', { skip }, async () => {
  await using server = await redisServer()
  const { folder, authority } = server
  certificate(folder, 'IP:127.0.0.1')
  const secured = (port: number, password: string): string[] => [
    ...['--tls-port', `${port}`, '--tls-cert-file', authority, '--tls-ca-cert-file', authority],
    ...['--tls-key-file', join(folder, 'key.pem'), '--requirepass', password],
  ]
  const [port, sentinelPort] = [await freePort(), await freePort()]
  await server.kill()
  await server.start([...synced, ...secured(port, 'data')])
  await using _sentinel = await sentinelOf(`${port}`, secured(sentinelPort, 'watch'))
  writeFileSync(join(folder, 'password'), 'watch\n')
  const hosts = `127.0.0.1:${await freePort()},127.0.0.1:${sentinelPort}`
  const url = `rediss://:data@${hosts}/3?sentinel=main&ca=${authority}&cert=${authority}&key=${folder}/key.pem`
  using refused = await linkTo(url)
  const message = /sentinel-password-file=/
  await assert.rejects(increment(refused, 'a'), { code: 'ENGINE_REFUSED', message })
  using link = await linkTo(`${url}&sentinel-password-file=${folder}/password`)
  await increment(link, 'a')
  assert.match(`${await link.send(['INFO', 'keyspace'])}`, /db3:/)
})
