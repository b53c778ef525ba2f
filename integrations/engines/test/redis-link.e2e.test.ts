// What a link to Redis confirms, what it warns of, and what it costs.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { RedisLink, readBrokerAddress } from '@myelin/engines/brokers'
import { behindOneAddress, redisCli } from '@myelin/fixtures/servers/redis-deployments'
import { redisServer, type Server, synced } from '@myelin/fixtures/servers/servers'
import { eventually, skipWithoutTool, VirtualClock } from '@myelin/testkit'
import { increment, incrementSoon, linkTo, warningsOf } from './redis-links.ts'

const skip = skipWithoutTool('redis-server')

/** How often commands whose names match have run. */
async function callsOf(server: Server, names: string): Promise<number> {
  const stats = await redisCli(server, 'INFO', 'commandstats')
  const rows = stats.matchAll(new RegExp(`^cmdstat_(?:${names}):calls=(\\d+)`, 'gm'))
  return rows.reduce((sum, [, calls]) => sum + Number(calls), 0)
}

test('what was read is not confirmed before a replica has it', { skip }, async () => {
  await using redis = await behindOneAddress()
  using link = await linkTo(redis.url)
  await increment(link, 'a')
  redis.replica.freeze()
  await redisCli(redis.primary, 'SET', 'other', '1')
  const reading = link.confirmed(() => link.send(['GET', 'other']))
  const refusal = assert.rejects(reading, { code: 'ENGINE_UNREACHABLE' })
  // Other commands pass while the confirmation waits.
  await eventually(async () => /blocked_clients:1/.test(`${await link.send(['INFO', 'clients'])}`))
  await redis.primary.kill()
  await refusal
})

test('writes share a WAIT, which a full server answers too', { skip }, async () => {
  await using redis = await behindOneAddress()
  using link = await linkTo(redis.url)
  await Promise.all(Array.from({ length: 100 }, () => increment(link, 'a')))
  const waits = await callsOf(redis.primary, 'wait')
  assert.ok(waits >= 1 && waits <= 10, `${waits}`)
  await redisCli(redis.primary, 'CONFIG', 'SET', 'maxmemory', '1')
  assert.equal(await link.confirmed(() => link.send(['DEL', 'myelin:jobs:a'])), 1)
})

test('without its replica, work goes on with a warning unless the address forbids it', {
  skip,
}, async () => {
  await using redis = await behindOneAddress()
  using link = await linkTo(redis.url)
  using strict = await linkTo(`${redis.url}?replicas=1`)
  await Promise.all([increment(link, 'a'), increment(strict, 'a')])
  assert.equal(warningsOf(link), '')
  redis.replica.freeze()
  const refused = { code: 'ENGINE_UNREACHABLE', message: /too few replicas/ }
  await Promise.all([increment(link, 'a'), assert.rejects(increment(strict, 'a'), refused)])
  assert.match(warningsOf(link), /no replica/)
  const waits = await callsOf(redis.primary, 'wait')
  await increment(link, 'a')
  assert.equal(await callsOf(redis.primary, 'wait'), waits)
  redis.replica.thaw()
  await eventually(() => warningsOf(link) === '')
  await increment(strict, 'a')
})

test('durability=relaxed admits a hosted server with a warning, but none that evicts', {
  skip,
}, async () => {
  const hosted = [...synced, '--rename-command', 'CONFIG', '']
  const code = 'ENGINE_NOT_DURABLE'
  for (const [settings, risk] of [
    [hosted, /can lose.*CONFIG GET/],
    [['--appendonly', 'yes'], /can lose.*everysec/],
  ] as const) {
    await using server = await redisServer(settings)
    using strict = await linkTo(server.url)
    await assert.rejects(increment(strict, 'a'), { code, message: /durability=relaxed/ })
    using link = await linkTo(`${server.url}?durability=relaxed`)
    await increment(link, 'a')
    assert.match(warningsOf(link), risk)
  }
  const evicting = ['--maxmemory', '50mb', '--maxmemory-policy', 'volatile-lru']
  await using server = await redisServer([...hosted, ...evicting])
  using link = await linkTo(`${server.url}?durability=relaxed`)
  await assert.rejects(increment(link, 'a'), { code, message: /noeviction/ })
})

test('a user without INFO or WAIT works, with a warning', { skip }, async () => {
  await using redis = await behindOneAddress()
  for (const command of ['INFO', 'WAIT']) {
    const rights = ['reset', 'on', '>word', '~myelin:jobs:*', '+@all', `-${command}`]
    await redisCli(redis.primary, 'ACL', 'SETUSER', 'ann', ...rights)
    using link = await linkTo(redis.url.replace('//', '//ann:word@'))
    await increment(link, 'a')
    assert.match(warningsOf(link), new RegExp(`refuses ${command}`))
  }
})

test('a rotated password is read from its file', { skip }, async () => {
  await using server = await redisServer([...synced, '--requirepass', 'old'])
  const file = join(server.folder, 'password')
  writeFileSync(file, 'old')
  using link = await linkTo(`${server.url}?password-file=${file}`)
  await increment(link, 'a')
  await server.kill()
  writeFileSync(file, 'new')
  await server.start(['--requirepass', 'new'])
  await incrementSoon(link, 'a')
  assert.equal(link.rollbacks, 0)
})

test('an idle link sends at most one command in four seconds', { skip }, async () => {
  await using server = await redisServer()
  const clock = new VirtualClock()
  const parts = { clock, logger: silentLogger, reset: () => {} }
  using link = new RedisLink(await readBrokerAddress(server.url), parts)
  await link.subscribe('news', () => {}).ready()
  await increment(link, 'a')
  assert.equal(await callsOf(server, 'wait'), 0)
  const before = await callsOf(server, '(?!echo).*')
  for (let second = 0; second < 120; second += 1) {
    await clock.advance(1000)
    await link.send(['ECHO', ''])
  }
  const calls = (await callsOf(server, '(?!echo).*')) - before
  assert.ok(calls > 2 && calls <= 30, `${calls}`)
})

test('a subscription outlasts an earlier one to its channel that ends meanwhile', {
  skip,
}, async () => {
  await using redis = await redisServer()
  using link = await linkTo(redis.url)
  for (let turns = 0; turns < 20; turns++) {
    const first = link.subscribe(`news${turns}`, () => {})
    void first.ready()
    first[Symbol.dispose]()
    for (let n = 0; n < turns % 4; n++) await new Promise(setImmediate)
    let isHeard = false
    using second = link.subscribe(`news${turns}`, () => {
      isHeard = true
    })
    await second.ready()
    assert.match(await redisCli(redis, 'PUBLISH', `news${turns}`, ''), /^1/)
    await eventually(() => isHeard)
  }
})
