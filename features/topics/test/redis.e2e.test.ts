import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { RedisLink, readBrokerAddress } from '@myelin/engines/brokers'
import { redis } from '@myelin/fixtures/jobs/broker-scene'
import { RedisBroker } from '../src/brokers/redis-broker.ts'
import { trimEntriesMax } from '../src/limits.ts'
import { brokerSuite } from './broker-suite.ts'

await brokerSuite(redis)

const count = 5 * trimEntriesMax
const roomy = { bytesMax: count, keepMs: 3_600_000 }
const trims: Record<string, (broker: RedisBroker, expire: () => Promise<unknown>) => unknown> = {
  'a lower bytesMax': (broker) => broker.retain('s', { ...roomy, bytesMax: 1 }),
  'a large publication': (broker) => broker.append('s', roomy, new Uint8Array(count)),
  'a reader of expired publications': async (broker, expire) => {
    await expire()
    const page = await broker.reader('s')('oldest', false, new AbortController().signal)
    assert.deepEqual(page?.items, [])
  },
}

for (const [cause, trim] of Object.entries(trims))
  test(`${cause} deletes in short scripts`, { skip: redis.skip }, async () => {
    await using server = await redis.start()
    const parts = { clock: systemClock, logger: silentLogger, reset: () => {} }
    using link = new RedisLink(await readBrokerAddress(server.url), { ...parts, use: 'topics' })
    const broker = new RedisBroker(link, 'myelin')
    await broker.retain('s', roomy)
    await Promise.all(
      Array.from({ length: count }, () => broker.append('s', roomy, Uint8Array.of(1))),
    )
    await link.send(['CONFIG', 'RESETSTAT'])
    await trim(broker, () => link.send(['HSET', 'myelin:topics:s:meta', 'keepMs', '0']))
    const stats = String(await link.send(['INFO', 'commandstats']))
    const scripts = stats
      .matchAll(/eval\w*:calls=(\d+)/g)
      .reduce((sum, [, calls]) => sum + Number(calls), 0)
    assert.ok(scripts >= count / trimEntriesMax, `${scripts} scripts have run`)
    assert.ok((await link.send<number>(['XLEN', 'myelin:topics:s'])) <= 1)
  })
