// How a request for a stream follows the refusals of a server.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock } from '@myelin/testkit'
import { readBrokerAddress } from '../src/key-values/store-address.ts'
import { JetStreamFault } from '../src/nats/faults.ts'
import type { Outgoing } from '../src/nats/inbox.ts'
import { type StreamInfo, StreamSetup } from '../src/nats/stream-setup.ts'

type Config = StreamInfo['config']

/** A cluster with one stream. `refusal` decides on each request to create or change it. */
async function scene(refusal: (config: Config) => JetStreamFault | false, query = '') {
  const clock = new VirtualClock()
  const setup = new StreamSetup(await readBrokerAddress(`nats://host${query}`), clock)
  const stream: { config?: Config } = {}
  const call = async <Answer>({ subject, body }: Outgoing): Promise<Answer> => {
    if (!subject.includes('INFO')) {
      const fault = refusal(body as Config)
      if (fault) throw fault
      stream.config = body as Config
    }
    if (stream.config === undefined) throw new JetStreamFault(10059, 'stream not found')
    return { ...stream, cluster: { name: 'c' } } as Answer
  }
  const ensure = () => setup.ensure({ call, replicatesSafely: true }, { name: 'S' })
  return { clock, setup, stream, ensure }
}

const offline = new JetStreamFault(10005, 'no suitable peers for placement, peer offline')

test('a stream that another agent makes in the same moment is used', async () => {
  const overlap = new JetStreamFault(10065, 'subjects overlap with an existing stream')
  const { stream, ensure } = await scene((config) => {
    stream.config = config
    return overlap
  })
  await assert.doesNotReject(ensure())
  await assert.rejects((await scene(() => overlap)).ensure(), /subjects overlap/)
})

test('a stream that is made while a server is down gets its third replica later', async () => {
  let servers = 1
  const { clock, setup, stream, ensure } = await scene(
    (config) => config.num_replicas > servers && offline,
  )
  await assert.rejects(ensure(), /offline/)
  servers = 2
  await ensure()
  assert.match(setup.warnings[0]?.says ?? '', /two replicas of S/)
  servers = 3
  await clock.advance(10_000)
  await ensure()
  assert.equal(stream.config?.num_replicas, 3)
  assert.deepEqual(setup.warnings, [])
})

test('replicas and a size from the address are neither lowered nor warned of', async () => {
  const strict = await scene((config) => config.num_replicas > 2 && offline, '?replicas=3')
  await assert.rejects(strict.ensure(), /offline/)
  const { setup, ensure } = await scene(() => false, '?replicas=1&max-bytes=2MB')
  const { config } = await ensure()
  assert.deepEqual([config.num_replicas, config.max_bytes, setup.warnings], [1, 2 * 2 ** 20, []])
  for (const url of ['nats://a?replicas=0', 'nats://a?max-bytes=much', 'redis://a?max-bytes=1'])
    await assert.rejects(readBrokerAddress(url), { code: 'ENGINE_OPTION' })
})

/** Returns when `ensure` has resolved, and with what, if the server tells the time of creation from `readyMs` on. */
async function ensureUnfinished(readyMs: number, { isMissing = false, last_seq = 0 } = {}) {
  const clock = new VirtualClock()
  const startMs = clock.monotonicMs()
  const elapsedMs = () => clock.monotonicMs() - startMs
  const setup = new StreamSetup(await readBrokerAddress('nats://host'), clock)
  let calls = 0
  const call = async <Answer>(): Promise<Answer> => {
    if (isMissing && calls++ === 0) throw new JetStreamFault(10059, 'stream not found')
    const created = `${elapsedMs() < readyMs ? '0001' : '2026'}-01-01T00:00:00Z`
    return { created, config: { num_replicas: 1 }, state: { last_seq } } as Answer
  }
  const ensuring = setup
    .ensure({ call, replicatesSafely: false }, { name: 'S' })
    .then(({ created }) => ({ created, tookMs: elapsedMs() }))
  await clock.advance(60_000)
  return await ensuring
}

test('a stream that the server lists before it has a store is used only once it has one', async () => {
  for (const isMissing of [false, true])
    assert.match((await ensureUnfinished(500, { isMissing })).created, /^2026/)
  assert.equal((await ensureUnfinished(0)).tookMs, 0)
})

test('a stream without a time of creation is used after a bounded wait, or at once if it was written to', async () => {
  assert.ok((await ensureUnfinished(Infinity)).tookMs < 3000)
  assert.equal((await ensureUnfinished(Infinity, { last_seq: 1 })).tookMs, 0)
})
