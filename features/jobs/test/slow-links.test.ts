// Jobs on slow and far links. All times are virtual.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { sleep } from '@myelin/base'
import { far, narrow, noise, VirtualHosts } from '@myelin/fixtures/networks/virtual-hosts'
import type { LinkShape } from '@myelin/fixtures/networks/virtual-network'
import { drainMsDefault } from '../src/limits.ts'

const at = 'bob'
const large = 1_200_000

/** Bob keeps the queues. */
async function start(t: TestContext, shape: LinkShape) {
  const network = new VirtualHosts(t, shape)
  const [alice, bob] = await network.pair()
  for (const agent of [alice, bob]) await agent.jobs.queues()
  return { network, alice, bob }
}

test('a large submit outlasts the default limit, with the call behind it, and not a limit that is set', async (t) => {
  const { network, alice } = await start(t, narrow)
  network.stallAfter(5000)
  const submit = (bytes: number, timeoutMs?: number) =>
    alice.jobs.submit('q', noise(bytes), { at, timeoutMs })
  await network.sendsOnce(large, () => Promise.all([submit(large), submit(1)]))
  await assert.rejects(network.run(submit(large, 30_000), 31_000), { code: 'JOB_UNREACHABLE' })
})

test('a call waits for an answer that urgent mail holds up', async (t) => {
  const { network, alice, bob } = await start(t, narrow)
  const mail = bob.mail.send(alice.id, 'data', noise(large), { priority: 'high' })
  await network.run(Promise.all([mail, alice.jobs.submit('q', 1, { at })]))
})

test('a submit fails if the path dies under it', async (t) => {
  const { network, alice } = await start(t, narrow)
  network.clock.setTimer(5000, () => network.stall(100_000))
  const submitting = alice.jobs.submit('q', noise(large), { at })
  await assert.rejects(network.run(submitting, 40_000), { code: 'JOB_UNREACHABLE' })
})

test('the transfer of input and result does not count towards the time limit', async (t) => {
  const { network, alice, bob } = await start(t, narrow)
  alice.jobs.work('q', ({ input }) => input, { at })
  network.stallAfter(20_000)
  const job = await bob.jobs.submit('q', noise(400_000), { timeLimitMs: 2000, attempts: 1 })
  await network.sendsOnce(800_000, () => job.result())
})

test('a lease outlasts a large step, and urgent messages in both directions', async (t) => {
  const { network, alice, bob } = await start(t, narrow)
  for (const agent of [alice, bob]) agent.handle('data', () => noise(1))
  const urgent = { priority: 'high' } as const
  alice.jobs.work(
    'q',
    async (job) => {
      await job.step('one', () => noise(large))
      await alice.request(bob.id, 'data', noise(large), urgent)
      await bob.request(alice.id, 'data', noise(large), urgent)
      return job.signal.aborted
    },
    { at },
  )
  const job = await bob.jobs.submit('q', 1)
  await network.sendsOnce(3 * large, async () => assert.equal(await job.result(), false))
  assert.equal((await job.status()).losses, 0)
})

test('a worker that closes delivers its result, unless its limit is set', async (t) => {
  for (const drainMs of [undefined, 1000]) {
    const { network, alice, bob } = await start(t, narrow)
    const { promise: begun, resolve } = Promise.withResolvers<void>()
    const worker = alice.jobs.work(
      'q',
      () => {
        resolve()
        return noise(600_000)
      },
      { at },
    )
    const job = await bob.jobs.submit('q', 1)
    await network.run(begun)
    network.stallAfter(12_000)
    await network.run(worker.close({ drainMs }), drainMs ? 3100 : 40_000)
    assert.equal((await job.status()).state, drainMs ? 'running' : 'done')
  }
})

test('a worker that closes does not wait for a far keeper that has closed', async (t) => {
  const { network, alice, bob } = await start(t, narrow)
  alice.jobs.work('q', numbered, { at })
  await network.run((await bob.jobs.submit('q', 1)).parts().next())
  await network.run(Promise.all([alice.close(), bob.close()]), drainMsDefault + 6000)
})

test('a worker names the job that it cuts off at the default limit', async (t) => {
  const warning = t.mock.method(process, 'emitWarning', () => {})
  const { network, bob } = await start(t, narrow)
  const begun = Promise.withResolvers<void>()
  const worker = bob.jobs.work('q', ({ signal }) => {
    begun.resolve()
    return new Promise((_, reject) => signal.addEventListener('abort', reject))
  })
  const job = await bob.jobs.submit('q', 1)
  await network.run(begun.promise)
  await network.run(worker.close(), drainMsDefault + 6000)
  assert.match(String(warning.mock.calls[0]?.arguments[0]), new RegExp(`${job.id} still ran 10 s`))
})

const count = 400
const filler = noise(65_536)

function* numbered() {
  for (let index = 0; index < count; index += 1) yield [index, filler]
}

async function readAll(job: AsyncIterable<unknown>, each?: (index: number) => void) {
  let next = 0
  for await (const part of job) {
    assert.equal((part as number[])[0], next++)
    each?.(next)
  }
  assert.equal(next, count)
}

for (const way of ['from the worker', 'to the reader'] as const) {
  const begin = async (t: TestContext) => {
    const { network, alice, bob } = await start(t, far)
    const [worker, reader] = way === 'from the worker' ? [alice, bob] : [bob, alice]
    worker.jobs.work('q', numbered, { at })
    await network.run(sleep(network.clock, 3000))
    return { network, alice, bob, job: await network.run(reader.jobs.submit('q', 1, { at })) }
  }

  test(`output fills a far link ${way}`, async (t) => {
    const { network, job } = await begin(t)
    const times: number[] = []
    await network.sendsOnce(count * filler.length, () =>
      readAll(job, () => times.push(network.clock.monotonicMs())),
    )
    const kbit = (8 * 200 * filler.length) / (Number(times[390]) - Number(times[190]))
    assert.ok(kbit > 0.9 * far.kbit, `${kbit}`)
  })

  test(`output stays whole if the session ends with batches in flight ${way}`, async (t) => {
    const { network, alice, bob, job } = await begin(t)
    await network.run(readAll(job, (index) => index === 150 && void alice.disconnect(bob.id)))
    assert.ok(network.connections > 1)
    assert.equal((await network.run(job.status())).failures, 0)
  })
}

test('a batch that a full keeper refuses is not overtaken by a smaller one', async (t) => {
  const network = new VirtualHosts(t, { tripMs: 300, kbit: 20_000 })
  const [alice, bob] = await network.pair({ jobs: { bytesMax: 4_000_000 } })
  const ballast = await bob.jobs.submit('other', noise(3_500_000))
  const sizes = [...Array(12).fill(300_000), 1_000_000, 270_000, 270_000]
  await alice.jobs.queues()
  alice.jobs.work(
    'q',
    function* () {
      yield* sizes.map(noise)
    },
    { at },
  )
  const job = await bob.jobs.submit<void, Uint8Array>('q', 1, { attempts: 1 })
  await network.run(sleep(network.clock, 15_000))
  assert.equal((await job.status()).parts, 12)
  await ballast.delete()
  assert.deepEqual(await network.run(Array.fromAsync(job, ({ length }) => length)), sizes)
})

test('a closing agent delivers a large result, unless it is given a limit', async (t) => {
  for (const drainMs of [undefined, 1000]) {
    const { network, alice, bob } = await start(t, narrow)
    const begun = Promise.withResolvers<void>()
    const work = () => {
      network.clock.setTimer(2000, begun.resolve)
      return noise(1_500_000)
    }
    alice.jobs.work('q', work, { at })
    const job = await bob.jobs.submit('q', 1)
    await network.run(begun.promise)
    await network.run(alice.close({ drainMs }), drainMs === undefined ? 120_000 : 10_000)
    assert.equal((await job.status()).state === 'done', drainMs === undefined)
  }
})
