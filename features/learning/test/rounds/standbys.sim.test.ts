// Three coordinators of one training, whose leader disappears.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Store, sleep } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import {
  type ModelCoordinatorOptions,
  type ModelPlan,
  PrivacyLedger,
  runModelCoordinator,
  runModelWorker,
} from '@myelin/learning'
import { runTableCoordinator } from '../../src/tables/training/table-coordinator.ts'
import { runTableWorker } from '../../src/tables/training/table-worker.ts'
import { madeUp } from '../tables/training/sites.ts'
import { type Chiefs, type Party, withChiefs } from './cast.ts'

const slow = { tags: ['slow'] }
/** So many weights do not fit a value of the cluster. */
const manyWeights = 300_000
const privacy = { epsilon: 5_000, clip: 1, noise: 0.04 }

function coordinate(
  { agent, logger, signer, ports }: Party,
  plan: Partial<ModelPlan>,
  { weights = 1, ...more }: Partial<ModelCoordinatorOptions> & { weights?: number } = {},
) {
  return runModelCoordinator({
    ...ports,
    agent,
    logger,
    signer,
    cluster: agent.cluster,
    store: memoryStore(),
    plan: { workers: 1, rounds: 3, ...plan },
    model: { shapes: new Map([['w', [weights]]]), weights: new Float32Array(weights) },
    ...more,
  })
}

/** Each worker adds 1 in a round. `onTask` is called before it does. */
function work({ chiefs, workers }: Chiefs, onTask: (round: number) => unknown = () => {}) {
  return Promise.all(
    workers.map(async ({ agent, logger, signer, ports }) => {
      const [trained, confirmed] = [[] as number[], [] as unknown[]]
      await runModelWorker({
        ...ports,
        agent,
        logger,
        signer,
        coordinator: chiefs.map((chief) => chief.agent.id),
        onReceipt: (event) => confirmed.push('round' in event ? event.round : event.reason),
        train: async ({ model, round }) => {
          trained.push(round)
          await onTask(round)
          return { model: { ...model, weights: model.weights.map((one) => one + 1) }, examples: 5 }
        },
      })
      return { trained, confirmed }
    }),
  )
}

/** The first leader disappears while its workers train round 2. Resolves to the outcomes of the others. */
async function outliveLeader(cast: Chiefs, plan: Partial<ModelPlan>, weights = 1) {
  const leaders: Party[] = []
  const stores = cast.chiefs.map(() => memoryStore())
  const runs = cast.chiefs.map((chief, at) =>
    coordinate(chief, plan, {
      weights,
      store: stores[at]!,
      onEvent: ({ kind }) => kind === 'leading' && leaders.push(chief),
    }),
  )
  const working = work(cast, (round) => round === 2 && leaders[0]!.stop())
  const outcomes = (await Promise.allSettled(runs)).flatMap((run) =>
    run.status === 'fulfilled' ? [run.value] : [],
  )
  assert.deepEqual([leaders.length, outcomes.length], [2, 2])
  assert.deepEqual(outcomes[0], outcomes[1])
  const left = stores.filter((_, at) => cast.chiefs[at] !== leaders[0])
  return { outcome: outcomes[0]!, workers: await working, stores: left }
}

for (const [name, plan, weights] of [
  ['a small model', {}, 1],
  ['a model that travels as a file', {}, manyWeights],
  ['a masked model', { workers: 3, isPrivate: true }, 20_000],
] as const)
  test(`${name} outlives its coordinator, and no worker trains a round twice`, slow, () =>
    withChiefs(3, 'workers' in plan ? plan.workers : 1, async (cast) => {
      const { outcome, workers, stores } = await outliveLeader(cast, plan, weights)
      assert.ok(outcome.model.weights.every((weight) => weight === 3))
      for (const worker of workers)
        assert.deepEqual(worker, { trained: [1, 2, 3], confirmed: [1, 2, 3] })
      for (const store of stores) {
        assert.ok(await store.get('model.safetensors'))
        assert.ok((await store.list('myelin-replicas/model')).length <= 2)
      }
    }),
  )

/** With `losesLeader`, the first leader disappears in round 2. */
function trainOnTables(losesLeader: boolean) {
  return withChiefs(3, 2, async ({ chiefs, workers }) => {
    const columns = { target: 'y', ignore: [], categorical: [], activation: 'none' } as const
    const plan = { ...columns, sites: 2, rounds: 3, seed: 1, isPrivate: false }
    let isToLose = losesLeader
    const runs = chiefs.map(({ agent, logger, signer, ports, stop }) =>
      runTableCoordinator({
        ...ports,
        agent,
        logger,
        signer,
        plan,
        cluster: agent.cluster,
        store: memoryStore(),
        patienceMs: 5_000,
        gatherMs: 60_000,
        ownSites: 0,
        onNote() {},
        tell: (event) => {
          if (!isToLose || event.kind !== 'round-started' || event.round !== 2) return
          isToLose = false
          void sleep(ports.clock, 200).then(stop)
        },
      }),
    )
    const sites = workers.map(async ({ agent, logger, signer, ports }) => {
      const confirmed: unknown[] = []
      const { model } = await runTableWorker({
        ...ports,
        agent,
        logger,
        signer,
        name: agent.name,
        coordinator: chiefs.map((chief) => chief.agent.id),
        table: madeUp(agent.name, 60, (random, at) => ({ x: at / 7, y: at + random.unit() })),
        isPrivate: false,
        patienceMs: 60_000,
        pause: async () => {},
        onReceipt: (event) => confirmed.push('round' in event ? event.round : event.reason),
      })
      assert.deepEqual(confirmed, [1, 2, 3])
      return { model }
    })
    const ends = await Promise.allSettled([...runs, ...sites])
    return ends.flatMap((end) =>
      end.status === 'fulfilled' ? [end.value.model.network.weights] : [],
    )
  })
}

test(
  'a training on tables outlives its coordinator, and all get the same model',
  slow,
  async () => {
    const [undisturbed] = await trainOnTables(false)
    assert.deepEqual(await trainOnTables(true), Array(4).fill(undisturbed))
  },
)

test('the round that a lost leader has begun stays in the privacy account', slow, () =>
  withChiefs(3, 1, async (cast) => {
    const { outcome, stores } = await outliveLeader(cast, { privacy })
    const ledger = new PrivacyLedger({ epsilon: privacy.epsilon, delta: 1e-5 })
    ledger.charge({ rate: 1, steps: 4, noise: privacy.noise })
    assert.equal(outcome.rounds.at(-1)?.epsilon, ledger.spent)
    const alone = { cluster: undefined, store: stores[0]! }
    await assert.rejects(coordinate(cast.workers[0]!, { privacy }, alone), /may have spent more/)
  }),
)

test('a coordinator that lacks the last checkpoint leaves the lead to one that has it', slow, () =>
  withChiefs(3, 1, async (cast) => {
    const [first, late, third] = cast.chiefs as [Party, Party, Party]
    const [options, leaders] = [{ weights: manyWeights }, [] as string[]]
    const store = memoryStore()
    let isFull = true
    const put: Store['put'] = async (key, value) => {
      assert.ok(!isFull || value.length < manyWeights, 'the disk is full')
      await store.put(key, value)
    }
    const start = (chief: Party, more: object = {}) =>
      coordinate(
        chief,
        {},
        {
          ...options,
          ...more,
          onEvent: ({ kind }) => kind === 'leading' && leaders.push(chief.agent.name),
        },
      )
    const pause = () => sleep(late.ports.clock, 2_000)
    start(first).catch(() => {})
    // The lock goes to the one that has waited longest.
    const second = pause().then(() => start(late, { store: { ...store, put } }))
    const last = pause()
      .then(pause)
      .then(() => start(third))
    await work(cast, async (round) => {
      if (round !== 2) return
      await first.stop()
      isFull = false
    })
    assert.deepEqual(await second, await last)
    assert.deepEqual(leaders, [first.agent.name, third.agent.name])
  }),
)

test('a training that fails ends all its coordinators with the reason', slow, () =>
  withChiefs(3, 1, async (cast) => {
    const runs = cast.chiefs.map((chief) =>
      assert.rejects(coordinate(chief, {}), /no usable update/),
    )
    await assert.rejects(
      work(cast, () => assert.fail('no data')),
      /no data/,
    )
    await Promise.all(runs)
  }),
)

test('a coordinator with another plan, or with a training of its own, is refused', slow, () =>
  withChiefs(3, 1, async (cast) => {
    const [first, second] = cast.chiefs as [Party, Party]
    const store = memoryStore()
    await Promise.all([
      coordinate(second, {}, { store, cluster: undefined }),
      work({ ...cast, chiefs: [second] }),
    ])
    await assert.rejects(coordinate(second, {}, { store }), /these coordinators do not share/)
    const leads = Promise.withResolvers<void>()
    const onEvent = ({ kind }: { kind: string }) => kind === 'leading' && leads.resolve()
    coordinate(first, {}, { onEvent }).catch(() => {})
    await leads.promise
    for (const plan of [{ rule: 'median' }, { rounds: 2 }] as const)
      await assert.rejects(coordinate(second, plan), /train something else/)
  }),
)
