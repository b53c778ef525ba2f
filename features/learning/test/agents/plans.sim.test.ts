// Plans that are checked before round 1, sites that fail, and the controls of an experiment, on a virtual clock.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '@myelin/base/system'
import { type ModelPlan, type ModelWorkerOptions, noiseFor } from '@myelin/learning'
import { TaskAccount } from '../../src/task-account.ts'
import { hourMs, minuteMs, modelOfShapes, plus, VirtualTraining } from './virtual-training.ts'

const slow = { tags: ['slow'] }
const budget = { epsilon: 8, delta: 1e-5 }
const model = modelOfShapes({ w: [4] }, () => 0)
const adding = (step: number, examples = 1): Pick<ModelWorkerOptions, 'train'> => ({
  train: (task) => ({ model: plus(task.model, step), examples }),
})
const noisy = (rounds: number, delta = budget.delta) => ({
  rounds,
  privacy: {
    epsilon: 8,
    delta,
    clip: 1,
    noise: noiseFor({ rate: 1, steps: rounds }, { epsilon: 8, delta }),
  },
})
const warningsOf = ({ events }: VirtualTraining) =>
  events.flatMap((event) => (event.kind === 'warning' ? [event.text] : []))

for (const [what, plan] of [
  ['the sum needs', { workers: 3, isPrivate: true }],
  ['the plan needs', { workers: 3, needsAll: true }],
] as const)
  test(
    `a plan that a site which ${what} cannot afford is refused before any site spends`,
    slow,
    async (t) => {
      const scene = new VirtualTraining(t)
      await scene.coordinate({ model, plan: { ...plan, ...noisy(4) } })
      const stores = [memoryStore(), memoryStore(), memoryStore()]
      const train = () => assert.fail('trained')
      for (const [at, store] of stores.entries())
        await scene.work({ train, store, epsilon: at === 1 ? 7 : 100 })
      const named = /refused before round 1: .*covers [123] of 4 rounds.*\(site-1, 12D3/
      await assert.rejects(scene.finish(minuteMs), named)
      for (const store of stores) assert.deepEqual(await store.list(''), [])
    },
  )

test(
  'a site that can afford a part takes part in that, and the user is warned first',
  slow,
  async (t) => {
    const scene = new VirtualTraining(t)
    await scene.coordinate({ model, plan: { workers: 2, ...noisy(4) } })
    await scene.work(adding(0))
    await scene.work({ ...adding(0), epsilon: 6, store: memoryStore() })
    const { rounds } = await scene.finish(minuteMs)
    assert.match(warningsOf(scene)[0]!, /will stop early.*covers 2 of 4 rounds.*site-1/)
    assert.deepEqual(
      rounds.map(({ updates }) => updates),
      [0, 2, 2, 1, 1],
    )
  },
)

test('a budget counts what its store has spent without one', slow, async (t) => {
  const store = memoryStore()
  for (const _ of [1, 2]) {
    const scene = new VirtualTraining(t)
    await scene.coordinate({ model, plan: { workers: 1, ...noisy(2) } })
    await scene.work({ ...adding(0), store })
    await scene.finish(minuteMs)
  }
  const { spent } = await TaskAccount.open(budget, store)
  // Two Gaussian mechanisms with ε = 8 each are one with √2 times their μ of 1.666.
  assert.ok(Math.abs(spent - 12.26) < 0.05, `${spent}`)
})

test('a site with a budget and no store is refused', slow, async (t) => {
  const scene = new VirtualTraining(t)
  await scene.coordinate({ model, plan: { workers: 1, ...noisy(1) } })
  const { ended } = await scene.work({ ...adding(0), epsilon: 8 })
  assert.match(await ended, /needs an account.*give it a store/)
})

test('a site counts with its own δ', slow, async (t) => {
  const scene = new VirtualTraining(t)
  await scene.coordinate({ model, plan: { workers: 1, ...noisy(1, 1e-3) } })
  await scene.work({ ...adding(0), epsilon: 8, delta: 1e-3, store: memoryStore() })
  const [, last] = (await scene.finish(minuteMs)).rounds
  assert.ok(Math.abs(last!.epsilon! - 8) < 0.01)
  const stricter = new VirtualTraining(t)
  await stricter.coordinate({ model, plan: { workers: 1, ...noisy(1, 1e-3) } })
  await stricter.work({ ...adding(0), epsilon: 8, store: memoryStore() })
  await assert.rejects(stricter.finish(minuteMs), /covers 0 of 1 rounds/)
})

for (const isPrivate of [false, true])
  test(
    `noise is foretold, and spares frozen weights${isPrivate ? ' in a sum' : ''}`,
    slow,
    async (t) => {
      const first = modelOfShapes({ body: [20_000], head: [20_000] }, () => 0.05)
      const plan: ModelPlan = { workers: 3, isPrivate, frozen: ['body'], ...noisy(2) }
      const scene = new VirtualTraining(t)
      await scene.coordinate({ model: first, plan: { ...plan, noiseRatioMax: 100 } })
      for (const _ of [1, 2, 3]) await scene.work({ train: (task) => ({ ...task, examples: 1 }) })
      const { model: last, rounds } = await scene.finish(minuteMs)
      const [body, head] = [last.weights.subarray(0, 20_000), last.weights.subarray(20_000)]
      assert.deepEqual(body, first.weights.subarray(0, 20_000))
      const noise = Math.sqrt(head.reduce((sum, one) => sum + (one - 0.05) ** 2, 0) / head.length)
      // Each site gets the head, and sends it with 4 bytes for each weight, or 16 with a mask.
      assert.ok(rounds[2]!.bytes < 1.2 * 3 * 20_000 * (isPrivate ? 20 : 8), `${rounds[2]!.bytes}`)
      const strict = new VirtualTraining(t)
      await strict.coordinate({ model: first, plan })
      const refusal = await strict.finish(minuteMs).then(() => 'it has trained', String)
      const [, foretold] =
        /bury the model: it adds about (\S+) to weights of about 0.050/.exec(refusal) ?? []
      assert.ok(Math.abs(noise / Number(foretold) - 1) < 0.08, `${noise} and ${refusal}`)
    },
  )

for (const plan of [{ isPrivate: true }, { quorum: 3 }])
  for (const trouble of ['train', 'evaluate', 'NaN'] as const)
    test(
      `with ${Object.keys(plan)}, a site that fails once in ${trouble} may come back`,
      slow,
      async (t) => {
        const scene = new VirtualTraining(t)
        await scene.coordinate({ model, plan: { workers: 3, rounds: 3, ...plan } })
        const evaluate = () => ({ metrics: { loss: 1 }, examples: 1 })
        const failing = ({ round }: { round: number }, step: string) =>
          round === 2 && step === trouble ? assert.fail('the card is full') : undefined
        const { ended } = await scene.work({
          train: (task) =>
            failing(task, 'train') ??
            adding(task.round === 2 && trouble === 'NaN' ? NaN : 3).train(task),
          evaluate: (task) => failing(task, 'evaluate') ?? evaluate(),
        })
        for (const _ of [1, 2]) await scene.work({ ...adding(0), evaluate })
        const { model: last } = await scene.finish(hourMs, async () => {
          await ended
          await scene.pause(30_000)
          await scene.workAgain(0, { ...adding(3), evaluate })
        })
        assert.equal(last.weights[0], 3)
        assert.match(warningsOf(scene).join(), /a worker (has failed|was refused).*\(site-0, 12D3/)
      },
    )

test('the error of a training names the site that has failed and stayed away', slow, async (t) => {
  const scene = new VirtualTraining(t)
  await scene.coordinate({ model, plan: { workers: 3, rounds: 1, isPrivate: true } })
  const { ended } = await scene.work(adding(1))
  await scene.work({ train: () => assert.fail('the card is full') })
  await scene.work(adding(1))
  const named = new RegExp(
    `a worker has failed: see its output \\(site-1, ${scene.sites[1]!.id}\\)`,
  )
  await assert.rejects(scene.finish(hourMs), named)
  assert.match(await scene.run(ended), named)
})

test('a program that fails at every site at once ends the training at once', slow, async (t) => {
  const scene = new VirtualTraining(t)
  await scene.coordinate({ model, plan: { workers: 2, rounds: 1 } })
  for (const _ of [1, 2]) await scene.work({ train: () => assert.fail('a typing error') })
  await assert.rejects(scene.finish(5_000), /has failed.*site-0.*site-1|has failed.*site-1.*site-0/)
})

test(
  'the figures of each site are in a result, unless the training is private',
  slow,
  async (t) => {
    for (const isPrivate of [false, true]) {
      const scene = new VirtualTraining(t)
      await scene.coordinate({ model, plan: { workers: 3, rounds: 1, isPrivate } })
      for (const accuracy of [0.95, 0.9, 0.125])
        await scene.work({
          train: ({ model }) => ({
            model,
            examples: 7,
            loss: 2,
            metrics: { accuracy: accuracy / 2 },
          }),
          evaluate: () => ({ metrics: { accuracy }, examples: 40 }),
        })
      const { sites } = (await scene.finish(minuteMs)).rounds[1]!
      const weak = {
        agent: scene.sites[2]!.id,
        name: 'site-2',
        trained: { examples: 7, loss: 2, metrics: { accuracy: 0.0625 } },
        measured: { examples: 40, metrics: { accuracy: 0.125 } },
      }
      assert.deepEqual(
        sites?.find(({ name }) => name === 'site-2'),
        isPrivate ? undefined : weak,
      )
      assert.equal(sites?.length, isPrivate ? undefined : 3)
    }
  },
)

test('a sample of the sites trains in each round, the same for the same seed', slow, async (t) => {
  const run = async (seed: number) => {
    const scene = new VirtualTraining(t)
    const plan = { workers: 5, rounds: 6, sample: 2, parameters: { seed } }
    await scene.coordinate({ model, plan })
    const trained: string[] = []
    for (const site of [0, 1, 2, 3, 4])
      await scene.work({
        train: (task) => {
          trained.push(`${task.round}:${site}`)
          return adding(1).train(task)
        },
      })
    const { rounds } = await scene.finish(minuteMs)
    assert.deepEqual(
      rounds.slice(1).map(({ updates, missing }) => [updates, missing]),
      Array(6).fill([2, undefined]),
    )
    assert.ok(new Set(trained.map((one) => one.at(-1))).size > 2)
    return trained.sort()
  }
  const first = await run(1)
  assert.equal(first.length, 12)
  assert.deepEqual(await run(1), first)
  assert.notDeepEqual(await run(2), first)
})

test('the server rate scales the mean change', slow, async (t) => {
  const scene = new VirtualTraining(t)
  await scene.coordinate({ model, plan: { workers: 2, rounds: 2, serverRate: 0.25 } })
  await scene.work(adding(1, 3))
  await scene.work(adding(5, 1))
  assert.deepEqual([...(await scene.finish(minuteMs)).model.weights], [1, 1, 1, 1])
})

test(
  'a worker in TypeScript refuses noise for each example, which it would not add',
  slow,
  async (t) => {
    const scene = new VirtualTraining(t)
    const examples = { rate: 0.1, steps: 10, metricNoise: 10 }
    const privacy = { epsilon: 8, clip: 1, noise: 1, examples }
    await scene.coordinate({ model, plan: { workers: 1, rounds: 1, privacy } })
    await scene.work({ train: () => assert.fail('trained') })
    await assert.rejects(scene.finish(minuteMs), /refused before round 1.*needs a worker in Python/)
  },
)

test(
  'sums of 32 bits halve the updates, and a restart makes no site train again',
  slow,
  async (t) => {
    const scene = new VirtualTraining(t)
    const first = modelOfShapes({ w: [1_100_000], running_var: [8] }, () => 0)
    await scene.coordinate({
      model: first,
      plan: { workers: 3, rounds: 3, isPrivate: true, sumBits: 32 },
    })
    let trained = 0
    for (const site of [adding(0.001, 5_000), adding(-0.002, 3_000), adding(0.0155, 2_000)])
      await scene.work({
        train: async (task) => {
          trained += 1
          await scene.pause(20_000)
          return site.train(task)
        },
      })
    const { model: last, rounds } = await scene.finish(hourMs, async () => {
      while (trained < 9) await scene.pause(1_000)
      await scene.restart(1_000)
    })
    assert.ok(last.weights.every((weight) => Math.abs(weight - 0.009) < 1e-7))
    // 4 bytes go down for each weight, and 8 or 4 come up.
    assert.ok(Math.abs(rounds[2]!.bytes / rounds[1]!.bytes - 8 / 12) < 0.02)
    assert.equal(trained, 9)
  },
)

test('with noise and no masks, a site that has failed gets its task again', slow, async (t) => {
  const scene = new VirtualTraining(t)
  await scene.coordinate({ model, plan: { workers: 2, quorum: 2, ...noisy(2) } })
  const { ended } = await scene.work({
    train: (task) => (task.round === 2 ? assert.fail('the card is full') : adding(0).train(task)),
  })
  await scene.work(adding(0))
  const { rounds } = await scene.finish(hourMs, async () => {
    await ended
    await scene.workAgain(0, adding(0))
  })
  assert.equal(rounds[2]?.updates, 2)
})

test('a sum has 64 bits in a round with a site that the one before lacked', slow, async (t) => {
  const scene = new VirtualTraining(t)
  await scene.coordinate({ model, plan: { workers: 4, rounds: 2, isPrivate: true, sumBits: 32 } })
  for (const _ of [1, 2, 3]) await scene.work(adding(1, 20))
  await scene.work({ train: (task) => adding(1, task.round === 1 ? 0 : 1e5).train(task) })
  const { model: last, rounds } = await scene.finish(minuteMs)
  assert.deepEqual([last.weights[0], rounds[2]?.updates], [2, 4])
})

test('a budget for all data is refused if its account has single examples', slow, async (t) => {
  const store = memoryStore()
  await (await TaskAccount.open(budget, store)).spend({ rate: 0.01, steps: 10, noise: 2 })
  const scene = new VirtualTraining(t)
  await scene.coordinate({ model, plan: { workers: 1, ...noisy(1) } })
  const { ended } = await scene.work({ ...adding(0), epsilon: 20, store })
  assert.match(await ended, /no budget holds for all its data/)
})

for (const who of ['a site', 'the coordinator'])
  test(`a masked round costs nothing more if ${who} restarts before its sum`, slow, async (t) => {
    const scene = new VirtualTraining(t)
    await scene.coordinate({ model, plan: { workers: 3, isPrivate: true, ...noisy(2) } })
    const first = new AbortController()
    await scene.work({ ...adding(0), signal: first.signal })
    await scene.work(adding(0))
    await scene.work({ train: (task) => scene.pause(20_000).then(() => adding(0).train(task)) })
    const { rounds } = await scene.finish(hourMs, async () => {
      await scene.pause(10_000)
      if (who === 'the coordinator') return await scene.restart(1_000)
      first.abort()
      await scene.workAgain(0, adding(0))
    })
    assert.equal(rounds.at(-1)?.round, 2)
    assert.ok(Math.abs(rounds[2]!.epsilon! - 8) < 0.01)
  })
