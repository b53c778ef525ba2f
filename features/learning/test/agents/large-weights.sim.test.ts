// What weights cost on the way, and what a program learns of each round.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { type Model, type ModelPlan, type ModelTask, SeededRandom } from '@myelin/learning'
import { hourMs, minuteMs, modelOfShapes, plus, VirtualTraining } from './virtual-training.ts'

const slow = { tags: ['slow'], timeout: 600_000 }
const adding = ({ model }: ModelTask) => ({ model: plus(model, 1), examples: 1 })
const evaluate = () => ({ metrics: { loss: 1 }, examples: 1 })

function noisy(shapes: Record<string, number[]>): Model {
  const random = new SeededRandom(1)
  return modelOfShapes(shapes, () => random.unit())
}

/** Resolves to the outcome, and to the models that each round after the first has moved. */
async function trainOne(
  t: TestContext,
  model: Model,
  train: (task: ModelTask) => { model: Model; examples: number },
  plan: Partial<ModelPlan> = {},
) {
  const net = new VirtualTraining(t)
  await net.coordinate({ model, plan: { workers: 1, rounds: 3, ...plan } })
  await net.work({ train, evaluate })
  const outcome = await net.finish(minuteMs)
  return { ...outcome, models: outcome.rounds.at(-1)!.bytes / model.weights.byteLength }
}

test('weights go down once and up once in a round', async (t) => {
  const { models } = await trainOne(t, noisy({ w: [100_000] }), adding)
  assert.ok(models > 2 && models < 2.05, `${models}`)
})

test('tied weights travel once, and frozen ones not at all', async (t) => {
  const first = noisy({ frozen: [200_000], embedding: [100_000], head: [100_000] })
  first.weights.copyWithin(300_000, 200_000, 300_000)
  const step = (weights: Float32Array) => weights.map((one, at) => (at < 200_000 ? one : one + 1))
  const train = ({ model }: ModelTask) => ({
    model: { ...model, weights: step(model.weights) },
    examples: 1,
  })
  const { model, models } = await trainOne(t, first, train)
  assert.deepEqual(model.weights, step(step(step(first.weights))))
  assert.ok(models > 0.5 && models < 0.52, `${models}`)
})

for (const [compression, share, error] of [
  ['8-bit', 1 / 4, 1e-4],
  ['4-bit', 1 / 8, 2e-3],
  ['sign', 1 / 32, 0.05],
] as const)
  test(`an update with ${compression} is that much smaller, and what it leaves out comes later`, async (t) => {
    const first = noisy({ matrix: [301, 333], variance: [7] })
    const change = (at: number) => 0.01 * Math.sin(at)
    const train = ({ model }: ModelTask) => ({
      model: { ...model, weights: model.weights.map((one, at) => one + change(at)) },
      examples: 1,
    })
    const { model, models } = await trainOne(t, first, train, { compression, rounds: 20 })
    const errors = model.weights.map((one, at) =>
      Math.abs(one - first.weights[at]! - 20 * change(at)),
    )
    assert.ok(errors.reduce((a, b) => Math.max(a, b)) < error)
    assert.ok(errors.slice(-7).every((one) => one < 1e-5))
    assert.ok(models > 1 && models < 1.03 + share, `${models}`)
  })

test('weights cross a slow line only once, although it is reset every minute', slow, async (t) => {
  const first = noisy({ w: [1_000_000] })
  const net = new VirtualTraining(t, { tripMs: 100, kbit: 256 })
  await net.coordinate({ model: first, plan: { workers: 1, rounds: 1 } })
  await net.work({ train: (task) => net.pause(5 * minuteMs).then(() => adding(task)), evaluate })
  const { model } = await net.finish(hourMs, async () => {
    for (;;) await net.pause(minuteMs).then(() => net.resetConnections())
  })
  assert.deepEqual(model.weights, plus(first, 1).weights)
  const models = net.bytes / first.weights.byteLength
  assert.ok(models < 3.2, `${models}`)
  const directions = net.events.flatMap((one) => (one.kind === 'transfer' ? one.direction : []))
  assert.deepEqual(new Set(directions), new Set(['down', 'up']))
})

test('the weights of a task raise no alarm at either end, unlike a flood', slow, async (t) => {
  const net = new VirtualTraining(t, { tripMs: 100, kbit: 2_000 })
  await net.coordinate({ model: noisy({ w: [900_000] }), plan: { workers: 1, rounds: 1 } })
  await net.work({ train: (task) => net.pause(50 * minuteMs).then(() => adding(task)), evaluate })
  const alarms: string[] = []
  const site = net.sites[0]!
  for (const agent of [net.chief, site])
    agent.security.log.watch(({ detail = '' }) => /than usual/.test(detail) && alarms.push(detail))
  await net.finish(2 * hourMs)
  assert.deepEqual(alarms, [])
  net.chief.handle('status-update', () => {})
  const status = { state: 'busy', detail: 'x'.repeat(4_000) } as const
  await net.run(site.sendMany(net.chief.id, 'status-update', Array(900).fill(status)))
  await net.run(net.pause(20_000))
  assert.notDeepEqual(alarms, [])
})

test('a program chooses the values of each round, and gets its loss and its weights', async (t) => {
  const net = new VirtualTraining(t)
  const kept: (number | undefined)[] = []
  let stale = (): unknown => undefined
  await net.coordinate({
    model: modelOfShapes({ w: [1] }),
    plan: { workers: 2, rounds: 3 },
    valuesFor: (round, earlier) => ({ clip: round + (earlier.at(-1)?.loss ?? 0) }),
    onRound: async (_, weights) => {
      await net.pause(5_000)
      kept.push(weights().weights[0])
      stale = weights
    },
  })
  for (const examples of [1, 3])
    await net.work({
      train: ({ model, values }) => ({
        model: plus(model, Number(values.clip)),
        examples,
        loss: 4 * examples,
      }),
    })
  const { rounds } = await net.finish(minuteMs)
  assert.deepEqual(
    rounds.map(({ loss }) => loss),
    [undefined, 10, 10, 10],
  )
  assert.deepEqual(kept, [0, 1, 1 + 12, 1 + 12 + 13])
  assert.throws(stale, /weights of round 3 are gone/)
})
