// NATS, Redis and etcd behind 256 kbit/s, with a stall in each direction. The cases mostly wait, so
// they run side by side.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemClock as clock, systemRandom } from '@myelin/base/system'
import { openEngine, openKeyValues } from '@myelin/engines'
import { brokerScene } from '@myelin/fixtures/jobs/broker-scene'
import { noise } from '@myelin/fixtures/networks/virtual-hosts'
import { etcdServer, natsServer, redisServer } from '@myelin/fixtures/servers/servers'
import { AgentKeys } from '@myelin/identity'
import { skipWithoutTool } from '@myelin/testkit'
import { type NarrowLink, narrowLink } from '../networks/narrow-link.ts'

const servers = { 'nats-server': natsServer, 'redis-server': redisServer, etcd: etcdServer }
const value = noise(800_000)
const termsOf = (program: string) => ({ skip: skipWithoutTool(program), tags: ['slow'] })

/** The bound leaves room for base 64, in which NATS answers and etcd speaks. */
async function once<Value>(link: NarrowLink, work: () => Promise<Value>, ways = 1): Promise<Value> {
  const before = link.bytes()
  link.stallAfter(8000)
  const result = await work()
  const ratio = (link.bytes() - before) / value.length / ways
  assert.ok(ratio < 1.5, `the link has carried ${ratio} times the value`)
  return result
}

describe('a large value crosses a narrow link once', { concurrency: true }, () => {
  for (const program of ['nats-server', 'redis-server'] as const) {
    test(`as mail in ${program}`, termsOf(program), async () => {
      await using server = await servers[program]()
      using link = await narrowLink(server.url)
      await using engine = await openEngine({ url: link.url, clock, logger: silentLogger })
      const { agent } = AgentKeys.generate(systemRandom)
      await once(link, () => engine.keep(agent, 'large', value))
      await engine.keep(agent, 'small', Uint8Array.of(1))
      const sizes: number[] = []
      await once(link, async () => {
        const { promise, resolve } = Promise.withResolvers<void>()
        await using _ = engine.fetch(agent, async ({ length }) => {
          if (sizes.push(length) === 2) resolve()
          return 'done'
        })
        await promise
      })
      assert.deepEqual(sizes, [value.length, 1])
    })

    test(`from the submitter of a job in ${program}`, termsOf(program), async (t) => {
      await using server = await servers[program]()
      using link = await narrowLink(server.url)
      const { submitter } = await brokerScene(t, link.url)
      await submitter.jobs.submit('echo', 1)
      await once(link, () => submitter.jobs.submit('echo', value))
    })

    test(`to and from a worker at ${program}`, termsOf(program), async (t) => {
      await using server = await servers[program]()
      using link = await narrowLink(server.url)
      const { submitter, worker, space } = await brokerScene(t, server.url)
      const far = await worker(['worker'], { at: `${link.url}/${space}` })
      far.jobs.work('echo', ({ input }) => input)
      await (await submitter.jobs.submit('echo', 1)).result()
      const job = await submitter.jobs.submit('echo', value, { attempts: 1 })
      assert.deepEqual(await once(link, () => job.result(), 2), value)
    })
  }

  for (const program of ['nats-server', 'etcd'] as const)
    test(`as a value in ${program}`, termsOf(program), async () => {
      await using server = await servers[program]()
      using link = await narrowLink(server.url)
      await using values = await openKeyValues({ url: link.url, clock })
      await once(link, () => values.put('values/large', value))
      const found = await once(link, () => values.get('values/large'))
      assert.equal(found?.value.length, value.length)
    })
})
