// Pools of workers: how calls are spread, and when a call goes to another worker. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sleep } from '@myelin/base'
import { FabricError, Refusal } from '@myelin/fabric'
import { meshOf, patienceMs } from '@myelin/fixtures/agents/mesh-scene'
import { type AnycastOptions, jsonType, type NodeAgent } from '@myelin/node'
import { balances } from '@myelin/overlay'
import { Simulation, verifies } from '@myelin/testkit'

verifies('R080', 'R081')

const slow = { tags: ['slow'] }
const names = ['w1', 'w2', 'w3']
const meshAt = ({ mesh }: NodeAgent) => mesh ?? assert.fail('no mesh')
const numbers = (count: number) => Array.from({ length: count }, (_, i) => i)

/** Two callers and three workers, each of which needs a second for a call unless `work` says otherwise. */
async function pool(seed: number, work?: (worker: string) => unknown) {
  const simulation = new Simulation({ seed })
  const agents = await meshOf(simulation, ['ann', 'ben', ...names])
  const [ann, ben, ...workers] = agents as [NodeAgent, NodeAgent, NodeAgent, NodeAgent, NodeAgent]
  const runs: { worker: string; call: unknown }[] = []
  for (const agent of agents) agent.types.register(jsonType({ name: 'job' }))
  const serving = workers.map((worker) =>
    meshAt(worker).serve('jobs', 'job', async ({ payload: call }) => {
      runs.push({ worker: worker.name, call })
      await (work?.(worker.name) ?? sleep(simulation.host(worker.name).ports.clock, 1000))
      return worker.name
    }),
  )
  await simulation.advance(3000)
  const done = <Value>(all: Promise<Value>) => simulation.complete(all, 3 * patienceMs, 'the calls')
  /** Resolves to the name of the worker, or the code of the error. */
  const call = (number: number, options?: AnycastOptions, from = ann) =>
    meshAt(from)
      .anycast('jobs', 'job', number, options)
      .then(
        ({ payload }) => payload as string,
        (error) => error.code as string,
      )
  const burst = (size: number, options?: AnycastOptions) =>
    Promise.all(numbers(size).map((number) => call(number, options)))
  return { simulation, ann, ben, workers, serving, runs, done, call, burst }
}

function tally(outcomes: readonly string[]): Record<string, number> {
  const groups = Map.groupBy(outcomes, (one) => one)
  return Object.fromEntries([...groups].map(([one, all]) => [one, all.length]))
}

test('a burst is spread with every strategy, with sessions and without', slow, async () => {
  const { ann, workers, done, burst } = await pool(1)
  for (const isCold of [false, true])
    for (const balance of balances.filter((one) => one !== 'consistent-hash')) {
      if (isCold) await done(Promise.all(workers.map(({ id }) => ann.disconnect(id))))
      if (isCold) assert.ok(ann.peers().length < 4)
      const shares = tally(await done(burst(30, { balance })))
      const most = balance === 'two-choices' ? 12 : 10
      assert.deepEqual(Object.keys(shares).sort(), names, balance)
      assert.ok(Math.max(...Object.values(shares)) <= most, `${balance}: ${JSON.stringify(shares)}`)
    }
})

test(
  'a key has one worker for all callers, and moves only when that one has gone',
  slow,
  async () => {
    const { simulation, ann, ben, done, call } = await pool(2)
    const owners = (from: NodeAgent) =>
      done(Promise.all(numbers(30).map((number) => call(number, { key: `user-${number}` }, from))))
    const before = await owners(ann)
    assert.deepEqual([...new Set(before)].sort(), names)
    assert.deepEqual(await owners(ben), before)
    simulation.host('w2').crash()
    await simulation.advance(60_000)
    const after = await owners(ann)
    assert.deepEqual(await owners(ben), after)
    for (const [i, owner] of after.entries())
      assert.match(owner, before[i] === 'w2' ? /^w[13]$/ : new RegExp(`^${before[i]}$`))
  },
)

test(
  'calls pass a dead worker that still counts as a member, and each runs once',
  slow,
  async () => {
    const { simulation, ann, workers, runs, done, burst } = await pool(3)
    await done(ann.disconnect(workers[0].id))
    simulation.host('w1').crash()
    assert.equal(ann.mesh?.callable('jobs').length, 3)
    const startMs = simulation.nowMs
    assert.deepEqual(tally(await done(burst(12, { balance: 'least-busy' }))), { w2: 6, w3: 6 })
    assert.equal(runs.length, 12)
    assert.ok(simulation.nowMs - startMs < 4000)
  },
)

test('a worker that stops serving in the middle of a burst loses no call', slow, async () => {
  const { simulation, serving, runs, done, burst } = await pool(4)
  const first = burst(6)
  await simulation.until(() => runs.length === 6, 1000)
  serving[0]?.[Symbol.dispose]()
  const [early, late] = await done(Promise.all([first, burst(6)]))
  assert.deepEqual(tally(early), { w1: 2, w2: 2, w3: 2 })
  assert.deepEqual(tally(late), { w2: 3, w3: 3 })
  assert.equal(runs.length, 12)
})

test(
  'a worker that closes in the middle of a burst answers its calls, or leaves them to others',
  slow,
  async () => {
    const { simulation, workers, runs, done, call } = await pool(9)
    const calls: Promise<string>[] = []
    let closed: Promise<void> | undefined
    for (const number of numbers(60)) {
      calls.push(call(number, { balance: 'in-turn' }))
      if (number === 10) closed = workers[0].close()
      await simulation.advance(50)
    }
    const [outcomes] = await done(Promise.all([Promise.all(calls), closed]))
    assert.deepEqual(Object.keys(tally(outcomes)).sort(), names)
    assert.equal(runs.length, 60)
  },
)

test('the calls of a worker that dies run again only if they are repeatable', slow, async () => {
  for (const isRepeatable of [false, true]) {
    const { simulation, runs, done, burst } = await pool(5)
    const calls = burst(9, { isRepeatable })
    await simulation.until(() => runs.length === 9, 1000)
    simulation.host('w1').crash()
    const failed = (await done(calls)).filter((outcome) => !names.includes(outcome))
    assert.deepEqual([failed.length, runs.length], isRepeatable ? [0, 12] : [3, 9], `${failed}`)
  }
})

test(
  'a handler that fails is not repeated, even if its error says that there is none',
  slow,
  async () => {
    const passedOn = new FabricError('FABRIC_NO_HANDLER', 'of a request that the handler has made')
    let error: Error = passedOn
    const { runs, done, call } = await pool(6, () => Promise.reject(error))
    assert.equal(await done(call(1)), 'FABRIC_NO_HANDLER')
    error = new Refusal('no')
    assert.equal(await done(call(2, { isRepeatable: true })), 'FABRIC_HANDLER_REFUSED')
    error = new Error('broken')
    assert.equal(await done(call(3, { isRepeatable: true })), 'FABRIC_HANDLER_FAILED')
    assert.deepEqual(
      runs.map((run) => run.call),
      [1, 2, 3],
    )
  },
)

test('a signal and a time limit end a call, which no other worker gets', slow, async () => {
  const { simulation, ann, runs, done, call } = await pool(7, () => new Promise(() => {}))
  const stop = new AbortController()
  const { signal } = stop
  const asked = meshAt(ann).anycast('jobs', 'job', 1, { signal, isRepeatable: true })
  await simulation.until(() => runs.length === 1, 1000)
  stop.abort(new Error('enough'))
  await assert.rejects(asked, /enough/)
  await assert.rejects(meshAt(ann).anycast('jobs', 'job', 2, { signal }), /enough/)
  const late = call(3, { timeoutMs: 500, isRepeatable: true })
  assert.equal(await done(late), 'SESSION_REQUEST_TIMEOUT')
  assert.deepEqual(
    runs.map((run) => run.call),
    [1, 3],
  )
})

test(
  'a cancelled call reaches its handler, and a repeatable one survives a worker that gives up to close',
  slow,
  async () => {
    const { simulation, ann, workers, done } = await pool(10)
    const signals: AbortSignal[] = []
    for (const worker of workers)
      meshAt(worker).serve('waiters', 'json', async ({ signal }) => {
        signals.push(signal)
        await sleep(simulation.host(worker.name).ports.clock, 5000, signal)
        return worker.name
      })
    await simulation.advance(3000)
    const stop = new AbortController()
    const cancelled = meshAt(ann).anycast('waiters', 'json', 1, { signal: stop.signal })
    await simulation.until(() => signals.length === 1, 1000)
    stop.abort()
    await assert.rejects(cancelled)
    assert.ok(await simulation.until(() => signals[0]?.aborted === true, 1000))

    const calls = names.map(() => meshAt(ann).anycast('waiters', 'json', 1, { isRepeatable: true }))
    await simulation.until(() => signals.length === 4, 1000)
    const [answers] = await done(Promise.all([Promise.all(calls), workers[0].close()]))
    assert.deepEqual([signals.length, answers.some(({ payload }) => payload === 'w1')], [5, false])
  },
)

test(
  'streamed answers are spread while they last, and leaving one ends its handler',
  slow,
  async () => {
    const { simulation, ann, workers, done } = await pool(11)
    const ended: string[] = []
    const serving = workers.map((worker) =>
      meshAt(worker).serve('writers', 'json', async function* ({ signal }) {
        try {
          yield worker.name
          await sleep(simulation.host(worker.name).ports.clock, 5000, signal)
          yield 'done'
        } finally {
          ended.push(worker.name)
        }
      }),
    )
    await simulation.advance(3000)
    const open = () => meshAt(ann).anycastStream('writers', 'json', 1)
    const streams = names.map(open)
    const firsts: string[] = []
    for (const stream of streams) firsts.push((await done(stream.next())).value.payload)
    assert.deepEqual(firsts.toSorted(), names)
    await streams[0]?.return?.()
    assert.ok(await simulation.until(() => ended.length === 1, 1000))
    assert.deepEqual(ended, firsts.slice(0, 1))
    // The idle worker is chosen first, and has just stopped serving.
    serving[names.indexOf(firsts[0] ?? '')]?.[Symbol.dispose]()
    const [worker, ...rest] = await done(
      Array.fromAsync(open(), ({ payload }) => payload as string),
    )
    assert.deepEqual([firsts.slice(1).includes(worker ?? ''), rest], [true, ['done']])
  },
)

test('wrong options and too many topics are errors', slow, async () => {
  const { ann, call } = await pool(8)
  const wrong = [
    { balance: 'fair' },
    { balance: 'consistent-hash' },
    { balance: 'in-turn', key: 'a' },
    { key: 7 },
    { timeoutMs: 0 },
  ]
  for (const options of wrong)
    assert.equal(await call(1, options as AnycastOptions), 'FABRIC_OPTION')
  await assert.rejects(meshAt(ann).anycast('jobs', 'unknown', 1), { code: 'FABRIC_TYPE_UNKNOWN' })
  await assert.rejects(meshAt(ann).anycast('other', 'job', 1), { code: 'FABRIC_NO_SUBSCRIBER' })
  for (const number of numbers(62)) meshAt(ann).subscribe(`topic-${number}`, () => {})
  const serve = (topic: string) => meshAt(ann).serve(topic, 'job', () => {})
  assert.throws(() => serve('more'), { code: 'FABRIC_SUBSCRIPTIONS_FULL' })
  serve('topic-3')
})
