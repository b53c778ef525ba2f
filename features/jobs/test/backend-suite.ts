// What jobs do wherever their queue lives. Each backend runs this suite.

import assert from 'node:assert/strict'
import { type TestContext, type TestOptions, test } from 'node:test'
import { aborted, reaches, served } from '@myelin/fixtures/jobs/job-scene'
import { verifyJobResult } from '@myelin/jobs'
import { type NodeAgent, Refusal } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'

/** Agents whose calls reach one new, empty backend without an option. */
export interface Cast {
  readonly submitter: NodeAgent
  /** An agent that may manage the queues, if the submitter may not. */
  readonly manager?: NodeAgent
  /** Whether the submitter may not read the causes of errors. */
  readonly isOutsider?: boolean
  /** Each call gives a further agent, unless all work is done by the submitter. */
  worker(): Promise<NodeAgent>
}

const range = (length: number, from = 0) => Array.from({ length }, (_, i) => from + i)

export function backendSuite(
  backend: string,
  cast: (t: TestContext) => Promise<Cast>,
  options: TestOptions = {},
) {
  const it = (
    title: string,
    run: (parts: { jobs: NodeAgent['jobs']; hand: NodeAgent } & Cast) => Promise<void>,
  ) =>
    test(`${backend}: ${title}`, options, async (t) => {
      const agents = await cast(t)
      await run({ ...agents, jobs: agents.submitter.jobs, hand: await agents.worker() })
    })

  it('a job streams its parts and ends with a result that its worker has signed', async ({
    jobs,
    hand,
    submitter,
  }) => {
    verifies('R078')
    hand.jobs.work<string>('split', async function* ({ input, submitter: by }) {
      yield* input.split(' ')
      return { by }
    })
    const job = await jobs.submit('split', 'one two three')
    assert.deepEqual(await Array.fromAsync(job), ['one', 'two', 'three'])
    const { value, worker, proof } = await job.signedResult()
    assert.deepEqual([value, worker], [{ by: submitter.id }, hand.id])
    const proven = verifyJobResult(proof, { queue: 'split', input: 'one two three', result: value })
    assert.deepEqual(proven.ok && [proven.value.id, proven.value.worker], [job.id, hand.id])
    const again = await jobs.get(job.id)
    assert.deepEqual(
      [await Array.fromAsync(again), await again.result()],
      [['one', 'two', 'three'], value],
    )
  })

  it('a handler gets the labels of its job in each attempt, and none of another job', async ({
    jobs,
    hand,
  }) => {
    const labels = { shop: 'north', constructor: 'Zoë' }
    const orders = [{ labels }, {}, { idempotencyKey: 'a' }, { idempotencyKey: 'b', labels }]
    const all = await Promise.all(
      orders.map((one) => jobs.submit('q', 0, { ...one, backoffMs: 0 })),
    )
    hand.jobs.work('q', (job) =>
      job.id === all[0]?.id && job.attempt < 2 ? assert.fail() : job.labels,
    )
    assert.deepEqual(await Promise.all(all.map((job) => job.result())), [labels, {}, {}, labels])
  })

  it('values come back the same, and others are refused before anything is stored', async ({
    jobs,
    hand,
  }) => {
    hand.jobs.work('echo', ({ input }) => input)
    const values = [
      undefined,
      null,
      '',
      '\ufeffé😀',
      -0,
      5n,
      Number.NaN,
      new Uint8Array(0),
      { a: [{ b: 2n ** 63n }] },
    ]
    for (const value of values)
      assert.deepEqual(await (await jobs.submit('echo', value)).result(), value)
    assert.deepEqual(await (await jobs.submit('echo', { a: 1, b: undefined })).result(), { a: 1 })
    const circle: unknown[] = []
    circle.push(circle, circle)
    for (const value of [new Map(), () => {}, circle, '\ud83d', new Uint8Array(8 * 2 ** 20)])
      await assert.rejects(jobs.submit('echo', value), { code: 'JOB_INPUT' })
    assert.equal((await jobs.list()).length, values.length + 1)
  })

  it('a job without a worker waits, and says so', async ({ jobs, hand }) => {
    const job = await jobs.submit('typo', 1)
    await assert.rejects(job.result({ timeoutMs: 20 }), {
      code: 'JOB_TIMEOUT',
      message: /no worker serves the queue "typo"/,
    })
    hand.jobs.work('typo', () => 2)
    assert.equal(await job.result(), 2)
  })

  it('jobs run by priority, then by age, and a delayed one waits', async ({ jobs, hand }) => {
    const priorities = [0, -1, 5, 0, 5]
    const submitted = []
    for (const [i, priority] of priorities.entries())
      submitted.push(await jobs.submit('order', i, { priority }))
    const late = await jobs.submit('order', 'late', { delayMs: 3_600_000, priority: 9 })
    const order: unknown[] = []
    hand.jobs.work('order', ({ input }) => void order.push(input))
    await Promise.all(submitted.map((job) => job.result()))
    await (await jobs.submit('order', 'soon', { delayMs: 20 })).result()
    assert.deepEqual(order, [2, 4, 0, 3, 1, 'soon'])
    assert.equal((await late.status()).state, 'delayed')
  })

  it('a handler that throws is tried again, and its job is then dead until it is retried', async ({
    jobs,
    hand,
  }) => {
    const fences: number[] = []
    hand.jobs.work('flaky', ({ attempt, fence }) => {
      if (fences.push(fence) <= 3) throw new Error(`broken ${attempt}`)
      return attempt
    })
    const job = await jobs.submit('flaky', 0, { attempts: 3, backoffMs: 5 })
    await assert.rejects(job.result(), { code: 'JOB_DEAD', message: /broken 3$/ })
    assert.deepEqual(
      (await jobs.list({ state: 'dead' })).map(({ id }) => id),
      [job.id],
    )
    await job.retry()
    assert.equal(await job.result(), 1)
    assert.deepEqual(
      fences,
      [...new Set(fences)].sort((a, b) => a - b),
    )
    await assert.rejects(job.retry(), { code: 'JOB_CONFLICT' })
  })

  it('a refusal, and a result that cannot be stored, end the job at once', async ({
    jobs,
    hand,
  }) => {
    hand.jobs.work('final', ({ input }) => {
      if (input === 'refuse') throw new Refusal('not mine')
      return input === 'large' ? new Uint8Array(8 * 2 ** 20) : new Map()
    })
    for (const [input, message] of Object.entries({
      refuse: /: not mine$/,
      large: /limit is 8 MiB/,
      map: /class/,
    })) {
      const job = await jobs.submit('final', input)
      await assert.rejects(job.result(), { code: 'JOB_DEAD', message })
      assert.equal((await job.status()).attempt, 1)
    }
  })

  it('a handler that never ends loses its place at the time limit', async ({ jobs, hand }) => {
    const reasons: Promise<{ code: string }>[] = []
    hand.jobs.work('stuck', ({ signal }) => new Promise(() => void reasons.push(aborted(signal))), {
      graceMs: 1,
    })
    const job = await jobs.submit('stuck', 0, { timeLimitMs: 30, attempts: 2, backoffMs: 0 })
    await assert.rejects(job.result(), { code: 'JOB_DEAD', message: /time limit of 30 ms/ })
    assert.deepEqual(
      (await Promise.all(reasons)).map(({ code }) => code),
      ['JOB_TIME_LIMIT', 'JOB_TIME_LIMIT'],
    )
  })

  it('a cancellation reaches the handler, and what it returns after that does not count', async ({
    jobs,
    hand,
  }) => {
    const { promise: reason, resolve } = Promise.withResolvers<{ code: string }>()
    hand.jobs.work('long', async function* ({ signal }) {
      yield 'begun'
      resolve(await aborted(signal))
      return 'too late'
    })
    const job = await jobs.submit('long')
    for await (const _ of job) assert.equal(await job.cancel(), true)
    assert.equal((await reason).code, 'JOB_CANCELLED')
    await assert.rejects(job.result(), { code: 'JOB_CANCELLED' })
    await assert.rejects(Array.fromAsync(await jobs.get(job.id)), { code: 'JOB_CANCELLED' })
  })

  it('an idempotency key gives the same job, and is refused for another input', async ({
    jobs,
    hand,
  }) => {
    let runs = 0
    hand.jobs.work('once', () => ++runs)
    const submit = (input: number) => jobs.submit('once', input, { idempotencyKey: 'bill 7' })
    const [first, second] = await Promise.all([submit(1), submit(1)])
    assert.deepEqual(
      [second.id, await first.result(), await (await submit(1)).result()],
      [first.id, 1, 1],
    )
    await assert.rejects(submit(2), { code: 'JOB_CONFLICT' })
    assert.equal(await first.cancel(), false)
  })

  it('the next attempt goes on at the checkpoint, and readers see each part once', async ({
    jobs,
    hand,
  }) => {
    const starts: number[] = []
    hand.jobs.work<void, number>('count', async function* ({ checkpoint = 0, attempt, save }) {
      starts.push(checkpoint)
      for (const i of range(10 - checkpoint, checkpoint)) {
        yield i
        if (i % 3 === 2) await save(i + 1)
        if (i === 3 * attempt + 1 && i < 9) throw new Error('crash')
      }
    })
    const job = await jobs.submit('count', undefined, { backoffMs: 0 })
    assert.deepEqual(await Array.fromAsync(job), range(10))
    assert.deepEqual(starts, [0, 3, 6])
  })

  it('a reader is told when a later attempt replaces what it has read', async ({ jobs, hand }) => {
    const { promise: read, resolve } = Promise.withResolvers<void>()
    hand.jobs.work('guess', async function* ({ attempt }) {
      yield* attempt === 1 ? ['a', 'b', 'c'] : ['a', 'x']
      if (attempt === 1) throw await read
    })
    const job = await jobs.submit('guess', 0, { backoffMs: 0 })
    const rewinds: number[] = []
    const [plain, told] = [job.parts(), job.parts({ onRewind: (index) => rewinds.push(index) })]
    let cursor = ''
    for (const part of ['a', 'b', 'c'])
      assert.deepEqual([(await plain.next()).value, (await told.next()).value], [part, part])
    for await (const event of job.events()) {
      cursor = event.cursor
      if (event.index === 2) break
    }
    resolve()
    await job.result()
    await assert.rejects(plain.next(), { code: 'JOB_REWOUND' })
    assert.deepEqual([await Array.fromAsync(told), rewinds], [['x'], [1]])
    const later = await Array.fromAsync(job.events({ after: cursor }))
    assert.deepEqual(
      later.map(({ kind, index }) => `${kind} ${index}`),
      ['rewind 1', 'part 1'],
    )
    assert.deepEqual(await Array.fromAsync(job), ['a', 'x'])
  })

  it('many parts arrive in order, also from a stored cursor', async ({ jobs, hand }) => {
    hand.jobs.work('many', function* () {
      yield* range(20_000)
    })
    const job = await jobs.submit('many')
    const events = await Array.fromAsync(job.events())
    assert.deepEqual(
      events.map((event) => event.kind === 'part' && event.value),
      range(20_000),
    )
    const rest = await Array.fromAsync(job.events({ after: events[19_989]?.cursor }))
    assert.deepEqual(rest, events.slice(19_990))
  })

  it('a worker runs as many jobs as it may, and a slow one gets fewer', async ({
    jobs,
    hand,
    worker,
    submitter,
  }) => {
    verifies('R080')
    const { promise: gate, resolve } = Promise.withResolvers<string>()
    hand.jobs.work('spread', () => gate, { concurrency: 2 })
    const submitted = await Promise.all(range(20).map((i) => jobs.submit('spread', i)))
    await eventually(async () => (await jobs.queues())[0]?.running === 2)
    ;(await worker()).jobs.work('spread', () => 'fast')
    await eventually(async () => (await jobs.queues())[0]?.done === 18)
    await served(submitter, 2)
    resolve('slow')
    const results = await Promise.all(submitted.map((job) => job.result()))
    assert.equal(results.filter((one) => one === 'slow').length, 2)
  })

  it('jobs with one affinity key go to one worker', async ({ jobs, worker, submitter }) => {
    await (await jobs.submit('sticky', -1)).cancel()
    for (const name of range(3))
      (await worker()).jobs.work('sticky', () => name, { concurrency: 4 })
    await served(submitter, 3)
    const run = async (key: number) =>
      await (await jobs.submit('sticky', key, { affinity: `${key}` })).result()
    const [first, second] = [
      await Promise.all(range(40).map(run)),
      await Promise.all(range(40).map(run)),
    ]
    assert.deepEqual(second, first)
    assert.equal(new Set(first).size, 3)
  })

  it('the job of a worker that closes goes to another one', async ({ jobs, hand, worker }) => {
    verifies('R081')
    const started = Promise.withResolvers<void>()
    const first = hand.jobs.work('move', ({ signal }) => {
      started.resolve()
      return aborted(signal)
    })
    const job = await jobs.submit('move', 0, { backoffMs: 3_600_000 })
    await started.promise
    await first.close({ drainMs: 0 })
    ;(await worker()).jobs.work('move', ({ attempt }) => attempt)
    assert.equal(await job.result(), 2)
  })

  it('a failed attempt keeps its causes and its stack, without logins', async ({
    jobs,
    hand,
    isOutsider,
  }) => {
    hand.jobs.work('ask', function askTheModel() {
      throw new TypeError('fetch failed', {
        cause: new Error('refused by https://me:hunter2@model.test/'),
      })
    })
    const job = await jobs.submit('ask', 0, { attempts: 1 })
    if (isOutsider) {
      await assert.rejects(job.result(), { message: /fetch failed$/ })
      return assert.equal((await job.status()).stack, undefined)
    }
    await assert.rejects(job.result(), { message: /fetch failed; caused by refused by/ })
    const status = await job.status()
    assert.match(
      status.stack ?? '',
      /^TypeError: fetch failed\n +at askTheModel.*caused by Error: refused/s,
    )
    assert.doesNotMatch(JSON.stringify(status), /hunter2/)
    assert.equal((await jobs.list())[0]?.stack, undefined)
  })

  it('handovers cost no attempts, but a job with one attempt runs at most once', async ({
    jobs,
    hand,
  }) => {
    const [job, once] = [
      await jobs.submit('long', 0, { attempts: 2 }),
      await jobs.submit('long', 1, { attempts: 1 }),
    ]
    let runs = 0
    for (const deploy of range(4)) {
      const old = hand.jobs.work('long', ({ signal }) => ++runs && aborted(signal), {
        concurrency: 2,
      })
      await eventually(() => runs === deploy + 2)
      await old.close({ drainMs: 0 })
    }
    hand.jobs.work('long', () => 'done')
    assert.equal(await job.result(), 'done')
    const { attempt, failures, losses, handovers } = await job.status()
    assert.deepEqual([attempt, failures, losses, handovers], [5, 0, 0, 4])
    await assert.rejects(once.result(), { code: 'JOB_DEAD', message: /its worker has stopped/ })
  })

  it('jobs are deleted by id, queue, state and age, but not while they run', async ({
    jobs,
    hand,
  }) => {
    hand.jobs.work('a', ({ input, signal }) => (input === 'long' ? aborted(signal) : input))
    const done = await jobs.submit('a', 'x'.repeat(5000), { idempotencyKey: 'key' })
    await done.result()
    const running = await jobs.submit('a', 'long')
    const [cancelled, named, waiting] = [
      await jobs.submit('b'),
      await jobs.submit('b'),
      await jobs.submit('b'),
    ]
    await cancelled.cancel()
    await reaches(running, 'running')
    assert.equal((await jobs.list()).length, 5)
    await assert.rejects(jobs.delete({ queue: undefined }), { code: 'JOB_INPUT' })
    await assert.rejects(running.delete(), { code: 'JOB_CONFLICT' })
    assert.equal(await jobs.delete({ olderThanMs: 3_600_000 }), 0)
    assert.equal(await jobs.delete({ queue: 'b' }), 1)
    await named.delete()
    await assert.rejects(named.delete(), { code: 'JOB_UNKNOWN' })
    const reading = assert.rejects(waiting.result(), { code: /JOB_UNKNOWN|JOB_CANCELLED/ })
    assert.equal(await jobs.delete({ state: 'waiting' }), 1)
    await reading
    await eventually(async () => (await jobs.delete({ olderThanMs: 1 })) === 1)
    assert.deepEqual(
      (await jobs.queues()).map((one) => [one.queue, one.done, one.running]),
      [['a', 0, 1]],
    )
    assert.equal((await jobs.submit('a', 'other', { idempotencyKey: 'key' })).id, done.id)
  })

  it('two deletions at once count each job once, and a deleted handle spares its successor', async ({
    jobs,
  }) => {
    await Promise.all(range(10).map(async () => (await jobs.submit('a')).cancel()))
    const [one, other] = await Promise.all([
      jobs.delete({ queue: 'a' }),
      jobs.delete({ queue: 'a' }),
    ])
    assert.equal(one + other, 10)
    const first = await jobs.submit('a', 1, { idempotencyKey: 'key' })
    await first.delete()
    await jobs.submit('a', 2, { idempotencyKey: 'key' })
    await assert.rejects(first.cancel(), { code: 'JOB_UNKNOWN' })
  })

  it('a paused queue accepts jobs, and starts them when it is resumed', async ({
    jobs,
    hand,
    submitter,
    manager = submitter,
  }) => {
    hand.jobs.work('a.é', () => 'ran')
    hand.jobs.work('b', () => {})
    await (await jobs.submit('a.é')).result()
    if (manager !== submitter) await assert.rejects(jobs.pause('a.é'), { code: 'JOB_FORBIDDEN' })
    await manager.jobs.pause('a.é')
    const job = await jobs.submit('a.é')
    await (await jobs.submit('b')).result()
    await assert.rejects(job.result({ timeoutMs: 30 }), { code: 'JOB_TIMEOUT' })
    assert.partialDeepStrictEqual(await job.status(), { state: 'waiting', isPaused: true })
    assert.deepEqual(
      (await jobs.queues()).map(({ isPaused }) => isPaused),
      [true, false],
    )
    await manager.jobs.resume('a.é')
    assert.equal(await job.result(), 'ran')
  })

  it('jobs are listed in pages, the newest first', async ({ jobs }) => {
    const ids: string[] = []
    for (const i of range(5)) ids.unshift((await jobs.submit(i === 2 ? 'b' : 'a', i)).id)
    const list = async (filter: object) => (await jobs.list(filter)).map(({ id }) => id)
    assert.deepEqual(await list({ limit: 2 }), ids.slice(0, 2))
    assert.deepEqual(await list({ before: ids[1] }), ids.slice(2))
    assert.deepEqual(await list({ queue: 'b', state: 'waiting' }), [ids[2]])
    assert.deepEqual(
      (await jobs.queues()).map(({ queue, waiting }) => `${queue} ${waiting}`),
      ['a 4', 'b 1'],
    )
    await assert.rejects(jobs.get('0'.repeat(32)), { code: 'JOB_UNKNOWN' })
  })
}
