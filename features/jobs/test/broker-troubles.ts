// What becomes of jobs when their broker, or the way to it, fails. Each broker runs this suite.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { storedKeys } from '@myelin/fixtures/jobs/broker-insides'
import { type BrokerKind, brokerScene, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { aborted, reaches, served } from '@myelin/fixtures/jobs/job-scene'
import { faultyLink } from '@myelin/fixtures/networks/faulty-link'
import type { NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

/** Only the request that begins an attempt, or renews one, has this text. */
const beginning = { Redis: '$7\r\nrunning\r\n', NATS: ',running,' }

const brokerIs = (agent: NodeAgent, wanted: string) =>
  eventually(async () =>
    (await agent.features.health()).some(
      ({ state, says }) => state === wanted && / at 127/.test(says),
    ),
  )

export async function troubleSuite(kind: BrokerKind) {
  const shared = await sharedServer(kind)
  const it = (title: string, run: (t: TestContext) => Promise<void>) =>
    test(`${kind.name}: ${title}`, { skip: kind.skip }, run)
  const sceneWithLink = async (t: TestContext, leaseMs?: number) => {
    const cast = await brokerScene(t, shared.url)
    const link = await faultyLink(shared.url)
    t.after(() => link[Symbol.dispose]())
    const at = cast.settings.at.replace(new URL(shared.url).host, link.host)
    return {
      ...cast,
      link,
      doomed: await cast.worker(['worker'], { at, ...(leaseMs && { leaseMs }) }),
    }
  }

  it('a broker that is killed shows in health, and its jobs go on when it is back', async (t) => {
    await using server = await kind.start()
    const { submitter, worker } = await brokerScene(t, server.url)
    const { promise: back, resolve } = Promise.withResolvers<void>()
    ;(await worker()).jobs.work('long', async function* ({ input, attempt }) {
      yield 'before'
      await back
      yield 'after'
      return [input, attempt]
    })
    const first = await submitter.jobs.submit('long', 1)
    const parts = first.parts()
    assert.equal((await parts.next()).value, 'before')
    const second = await submitter.jobs.submit('long', 2)
    const rest = Array.fromAsync(parts)
    await server.kill()
    await brokerIs(submitter, 'fault')
    await assert.rejects(first.status({ timeoutMs: 50 }), { code: 'JOB_UNREACHABLE' })
    const third = submitter.jobs.submit('long', 3)
    resolve()
    await server.start()
    assert.deepEqual(await rest, ['after'])
    const results = [first, second, await third].map((job) => job.result())
    assert.deepEqual(await Promise.all(results), [
      [1, 1],
      [2, 1],
      [3, 1],
    ])
    await brokerIs(submitter, 'ok')
  })

  it('a broker that comes back empty is said to have lost its jobs, and takes new ones', async (t) => {
    await using server = await kind.start()
    const { submitter } = await brokerScene(t, server.url)
    submitter.jobs.work('served', () => 'done')
    const job = await submitter.jobs.submit('unserved')
    await server.kill()
    await brokerIs(submitter, 'fault')
    server.wipe()
    await server.start()
    await brokerIs(submitter, 'warning')
    await assert.rejects(job.result(), { code: 'JOB_UNKNOWN', message: /has lost the jobs/ })
    assert.equal(await (await submitter.jobs.submit('served')).result(), 'done')
  })

  it('a broker that is frozen shows in health, and what was sent to it counts once', async (t) => {
    await using server = await kind.start()
    const { submitter } = await brokerScene(t, server.url)
    let runs = 0
    await submitter.jobs.work('count', () => ++runs).ready
    await served(submitter, 1)
    server.freeze()
    const submitting = submitter.jobs.submit('count')
    await brokerIs(submitter, 'fault')
    server.thaw()
    assert.equal(await (await submitting).result(), 1)
    assert.equal((await submitter.jobs.list()).length, 1)
  })

  it('the job of a worker whose connection ends runs elsewhere long before its lease would', async (t) => {
    const { submitter, doomed, link } = await sceneWithLink(t, 3_600_000)
    doomed.jobs.work('move', async function* ({ signal, save }) {
      yield 'a'
      await save('saved')
      yield 'b'
      await aborted(signal)
    })
    const job = await submitter.jobs.submit('move')
    await eventually(async () => (await job.status()).parts === 2)
    link[Symbol.dispose]()
    submitter.jobs.work('move', function* ({ attempt, checkpoint }) {
      yield* ['b', 'c']
      return [attempt, checkpoint]
    })
    assert.deepEqual(await Array.fromAsync(job), ['a', 'b', 'c'])
    assert.deepEqual(await job.result(), [2, 'saved'])
  })

  for (const lost of ['requests', 'answers'] as const)
    it(`a worker that is cut off from its ${lost} while it takes a job strands nothing`, async (t) => {
      const { submitter, doomed, link } = await sceneWithLink(t, 3_600_000)
      doomed.jobs.work('cut', () => 'doomed')
      await served(submitter, 1)
      link.stall(lost, beginning[kind.name])
      const job = await submitter.jobs.submit('cut')
      await (lost === 'answers' ? reaches(job, 'running') : eventually(() => link.isStalled()))
      link[Symbol.dispose]()
      submitter.jobs.work('cut', () => 'other')
      assert.equal(await job.result(), 'other')
    })

  it('a silent worker loses its lease, and what it reports later changes nothing', async (t) => {
    const { submitter, doomed, link } = await sceneWithLink(t, 1500)
    const { promise: stalled, resolve } = Promise.withResolvers<void>()
    const begun = Promise.withResolvers<AbortSignal>()
    const stale = doomed.jobs.work('late', async function* ({ signal }) {
      begun.resolve(signal)
      await stalled
      yield 'stale'
      await aborted(signal)
    })
    const job = await submitter.jobs.submit('late', 0, { attempts: 100 })
    const signal = await begun.promise
    link.stall('requests')
    resolve()
    assert.equal((await aborted(signal)).code, 'JOB_LOST')
    submitter.jobs.work('late', function* () {
      yield 'fresh'
      return 'fresh'
    })
    await job.result()
    void stale.close({ drainMs: 0 })
    await link.release()
    const again = await submitter.jobs.get(job.id)
    assert.deepEqual([await Array.fromAsync(again), await again.result()], [['fresh'], 'fresh'])
  })

  it('a retry that waits for a busy worker does not hold up the retries behind it', async (t) => {
    const { submitter, worker } = await brokerScene(t, shared.url)
    const { jobs } = submitter
    ;(await worker()).jobs.work('ask', ({ signal }) => aborted(signal))
    await reaches(await jobs.submit('ask'), 'running')
    jobs.work('ask', ({ attempt }) => (attempt === 1 ? assert.fail('once') : 'done'))
    await reaches(await jobs.submit('ask', 1, { attempts: 2, backoffMs: 0 }), 'waiting', 1)
    assert.equal(await (await jobs.submit('ask', 2, { backoffMs: 0 })).result(), 'done')
  })

  it('the largest input, checkpoint, part and result arrive whole', async (t) => {
    const { submitter } = await brokerScene(t, shared.url)
    const filled = (mib: number) => Buffer.alloc(mib * 2 ** 20 - 5, `${mib} large`)
    submitter.jobs.work<Uint8Array, Uint8Array>('large', async function* (job) {
      if (job.checkpoint !== undefined) return filled(4).equals(job.checkpoint) && job.input
      yield new Uint8Array(filled(1))
      await job.save(new Uint8Array(filled(4)))
      throw new Error('again')
    })
    const input = new Uint8Array(filled(8))
    const job = await submitter.jobs.submit<Uint8Array, Uint8Array>('large', input, {
      backoffMs: 0,
    })
    const parts = await Array.fromAsync(job)
    assert.deepEqual(
      parts.map((part) => filled(1).equals(part)),
      [true],
    )
    assert.ok(filled(8).equals(await job.result()))
  })

  it('a long delay ends, a job expires with its values, and its key is free again', async (t) => {
    const { submitter, settings } = await brokerScene(t, shared.url)
    const { jobs } = submitter
    jobs.work<string>('brief', ({ input }) => input)
    const terms = { keepMs: 1000, idempotencyKey: 'one' }
    const job = await jobs.submit('brief', 'x'.repeat(5000), { ...terms, delayMs: 2100 })
    await eventually(async () => (await storedKeys(settings.at)).length === 0)
    await assert.rejects(job.status(), { code: 'JOB_UNKNOWN' })
    assert.equal(await (await jobs.submit('brief', 'y', { idempotencyKey: 'one' })).result(), 'y')
  })
}
