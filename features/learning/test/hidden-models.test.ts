// Your own model with masks and noise, between real agents in memory.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { type TestContext, test } from 'node:test'
import { type Store, silentLogger } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import type { Agent } from '@myelin/fabric'
import { type WorkerAgent, workLoop } from '@myelin/fabric'
import { publicKeyOf } from '@myelin/identity'
import {
  type Model,
  type ModelEvent,
  type ModelPlan,
  type ModelWorkerOptions,
  runModelCoordinator,
  runModelWorker,
} from '@myelin/learning'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { modelOf, tensorsOf } from '../src/own-model/model.ts'
import { valuesOf, withValues } from '../src/own-model/tensor-values.ts'
import { type Tensor, type TensorType, tensorTypes } from '../src/tensors/safetensors.ts'

const slow = { tags: ['slow'] }
const ports = { clock: systemClock, random: systemRandom, logger: silentLogger }
const small = modelWith({ w: ['F32', [0, 1]] })
const noisy = { privacy: { epsilon: 2, clip: 1, noise: 3.6 }, noiseRatioMax: 100 }

type Payload = { readonly action?: string; readonly body?: Uint8Array }

function modelWith(tensors: Record<string, readonly [TensorType, ArrayLike<number>]>): Model {
  const all = Object.entries(tensors).map(([name, [type, values]]): [string, Tensor] => {
    const data = new Uint8Array(values.length * tensorTypes[type])
    return [name, withValues({ type, shape: [values.length], data }, values)]
  })
  return modelOf(new Map(all))
}

function valuesIn(model: Model, name: string): number[] {
  return Array.from(valuesOf(tensorsOf(model).get(name)!))
}

/** A worker that adds `step` to every weight, and measures it as its loss. */
function adding(step: number, examples = 1): Pick<ModelWorkerOptions, 'train' | 'evaluate'> {
  return {
    train: ({ model }) => {
      const moved = [...tensorsOf(model)].map(([name, tensor]): [string, Tensor] => {
        const values = Float64Array.from(valuesOf(tensor)).map((value) => value + step)
        return [name, withValues(tensor, values)]
      })
      return { model: modelOf(new Map(moved)), examples }
    },
    evaluate: () => ({ metrics: { loss: step, [`own-${step}`]: 1 }, examples }),
  }
}

async function begin(
  t: TestContext,
  plan: ModelPlan,
  model = small,
  store: Store = memoryStore(),
  gatherMs = 600_000,
) {
  const chief = await createAgent({ name: 'chief', listen: [`/memory/hidden-${randomUUID()}`] })
  const stop = new AbortController()
  const agents = [chief]
  t.after(async () => {
    stop.abort()
    await Promise.all(agents.map((agent) => agent.close()))
  })
  const events: ModelEvent[] = []
  const outcome = runModelCoordinator({
    ...ports,
    agent: chief,
    store,
    model,
    plan,
    signal: stop.signal,
    gatherMs,
    onEvent: (event) => void events.push(event),
  })
  // On a busy machine, a worker may miss the end.
  outcome.finally(() => stop.abort()).catch(() => {})
  const join = async () => {
    const agent = await createAgent({})
    agents.push(agent)
    await agent.join(await chief.invite({ roles: ['worker'] }), { roles: ['coordinator'] })
    return agent
  }
  /** Resolves to the error of the worker, if any. It vanishes instead of sending what `isLast` picks. */
  const work = async (
    options: Pick<ModelWorkerOptions, 'train'> & Partial<ModelWorkerOptions>,
    isLast = (_type: string, _payload: Payload) => false,
  ) => {
    const agent = await join()
    const gone = new AbortController()
    const watched =
      (method: 'send' | 'request') =>
      async (to: never, type: never, payload: never, how: never) => {
        if (!isLast(type, payload))
          return await (agent as Pick<Agent, typeof method>)[method](to, type, payload, how)
        gone.abort()
        await agent.close()
        throw new Error('gone')
      }
    const connect = agent.connect.bind(agent)
    return await runModelWorker({
      ...ports,
      coordinator: chief.id,
      signal: AbortSignal.any([stop.signal, gone.signal]),
      agent: {
        connect,
        send: watched('send'),
        request: watched('request'),
      } as unknown as WorkerAgent,
      signer: { publicKey: publicKeyOf(agent.id), sign: agent.security.sign },
      ...options,
    }).then(() => '', String)
  }
  return { outcome, events, work, join, stop, chief }
}

test(
  'a private round gives the weighted mean for every type, and no worker sends its own',
  slow,
  async (t) => {
    const typed = (step: number) =>
      modelWith({
        z: ['F32', [step - 0.5]],
        mask: ['F32', [-Infinity]],
        half: ['F16', [step]],
        brain: ['BF16', [step]],
        double: ['F64', [step + 2 ** -40]],
        count: ['I64', [2 ** 50 + step]],
        byte: ['U8', [200 + step]],
      })
    const { outcome, work } = await begin(t, { workers: 3, rounds: 1, isPrivate: true }, typed(0))
    const types = new Set<string>()
    const note = (type: string) => types.add(type).size === 0
    await Promise.all(
      [adding(1, 4e9), adding(-2, 2e9), adding(12, 2e9)].map((one) => work(one, note)),
    )
    const { model, rounds } = await outcome
    assert.deepEqual(tensorsOf(model), tensorsOf(typed(3)))
    assert.deepEqual([rounds[1]?.updates, rounds[1]?.metrics], [3, { loss: 3 }])
    assert.deepEqual([...types], ['coordination'])
  },
)

for (const [answers, mean, updates] of [
  [2, 2, 3],
  [3, 4, 4],
] as const)
  test(
    `a private round survives a worker that is lost after ${answers} steps of its sum`,
    slow,
    async (t) => {
      const { outcome, work } = await begin(t, { workers: 4, rounds: 1, isPrivate: true })
      // The sum of the first measurement has five steps.
      let left = 5 + answers
      const lost = work(adding(10), (_, { action }) => action === 'answer' && left-- === 0)
      await Promise.all([lost, ...[1, 2, 3].map((step) => work(adding(step)))])
      const { model, rounds } = await outcome
      assert.deepEqual([model.weights[0], rounds[1]?.updates], [mean, updates])
    },
  )

test(
  'a value that does not fit is refused by name, and two workers give no sum',
  slow,
  async (t) => {
    const plan = { workers: 3, rounds: 1, isPrivate: true }
    const { outcome, work } = await begin(t, plan, small, memoryStore(), 2_000)
    const told = await Promise.all([1, 2, 1e30].map((step) => work(adding(step))))
    assert.match(told[2]!, /the tensor "w" does not fit a masked sum/)
    await assert.rejects(outcome, /needs three workers: .*the tensor "w"/)
  },
)

test('a name that a worker has made up does not leave it in an error', slow, async (t) => {
  const plan = { workers: 3, rounds: 1, isPrivate: true }
  const { outcome, work } = await begin(t, plan)
  const train = () => ({
    model: modelWith({ w: ['F32', [0, 1]], patient: ['F32', [0]] }),
    examples: 1,
  })
  await Promise.all([1, 2, 3].map(() => work({ train })))
  await assert.rejects(outcome, /^(?!.*patient).*not those of the model/)
})

test('a large model is masked in pieces, within the stated error', slow, async (t) => {
  const large = modelWith({ w: ['F64', new Float32Array(2_100_000)], count: ['I64', [0]] })
  const { outcome, work } = await begin(t, { workers: 3, rounds: 1, isPrivate: true }, large)
  await Promise.all([0.001, 0.002, 0.006].map((step) => work({ train: adding(step).train })))
  const values = valuesIn((await outcome).model, 'w')
  assert.ok(values.every((value) => Math.abs(value - 0.003) < 3e-8))
})

test('a worker with demands does not train for a coordinator that hides less', slow, async (t) => {
  const { outcome, work } = await begin(t, { workers: 2, rounds: 1 })
  const [train, evaluate] = [() => assert.fail('trained'), () => assert.fail('measured')]
  const demands = [{ isPrivate: true }, { epsilon: 8, store: memoryStore() }]
  const told = await Promise.all(demands.map((one) => work({ train, evaluate, ...one })))
  assert.match(told.join('\n'), /lacks --private\n.*lacks --epsilon$/)
  await assert.rejects(outcome, { code: 'LEARNING_SWARM_FAILED' })
})

test('a worker that cannot mask is refused for good, and stops', async (t) => {
  const { join, chief, stop } = await begin(t, { workers: 3, rounds: 1, isPrivate: true })
  const old = { agent: await join(), coordinator: chief.id, signal: stop.signal }
  await assert.rejects(workLoop({ ...ports, ...old, work: async () => {} }), /upgrade this worker/)
})

for (const [isPrivate, quorum] of [
  [false, 1],
  [true, 2],
] as const)
  test(
    `with a budget${isPrivate ? ' and masks' : ''}, only a clipped change with noise leaves`,
    slow,
    async (t) => {
      const first = modelWith({ w: ['F32', new Float32Array(40_000)], count: ['I64', [7]] })
      const privacy = { epsilon: 100, clip: 200, noise: 0.1 }
      const { outcome, work } = await begin(t, { workers: 3, rounds: 1, isPrivate, privacy }, first)
      const broken = { ...first, weights: first.weights.map(() => Number.NaN) }
      const diverged = { train: () => ({ model: { ...broken, exact: new Map() }, examples: 0 }) }
      const told = await Promise.all(
        [adding(1e6, 1e9), adding(1e3), diverged].map((one) => work(one)),
      )
      const { model, rounds } = await outcome
      const values = valuesIn(model, 'w')
      const mean = values.reduce((sum, value) => sum + value) / values.length
      const variance = values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length
      // Each bound is over six standard errors wide.
      assert.ok(Math.abs(mean - 2 / 3) < 0.75, `${mean}`)
      assert.ok(Math.abs((variance * 3 * quorum) / 40 ** 2 - 1) < 0.05, `${variance}`)
      assert.deepEqual([told, valuesIn(model, 'count')], [['', '', ''], [7]])
      assert.deepEqual([rounds[1]?.updates, rounds[1]?.metrics], [3, {}])
    },
  )

test(
  'with a budget, workers weigh the same and their changes have the same norm',
  slow,
  async (t) => {
    const privacy = { epsilon: 1e9, clip: Math.SQRT2, noise: 1e-4 }
    const { outcome, work } = await begin(t, { workers: 2, rounds: 1, privacy })
    await Promise.all([work(adding(500, 1e6)), work(adding(-0.5))])
    assert.ok(Math.abs((await outcome).model.weights[0]! - 0.25) < 0.01)
  },
)

test('a round that was under way at a restart stays paid, at the coordinator', slow, async (t) => {
  const store = memoryStore()
  // This noise lasts for three rounds.
  const plan = { ...noisy, workers: 1, rounds: 3 }
  const before = await begin(t, plan, small, store)
  const train: ModelWorkerOptions['train'] = (task) => {
    if (task.round === 2) before.stop.abort()
    return adding(1).train(task)
  }
  await before.work({ train })
  await assert.rejects(before.outcome)
  const after = await begin(t, plan, small, store)
  await after.work(adding(1))
  assert.equal((await after.outcome).rounds.at(-1)?.round, 2)
  assert.ok(after.events.some(({ kind }) => kind === 'budget-spent'))
})

test('the account of a worker carries over to its next training', slow, async (t) => {
  const own = { ...adding(1), epsilon: 1.2, store: memoryStore() }
  const plan = { ...noisy, workers: 1, rounds: 1 }
  assert.equal(await (await begin(t, plan)).work(own), '')
  assert.match(await (await begin(t, plan)).work(own), /would exceed the budget of this worker/)
})

test('a worker that joins while a round is under way counts in it', async (t) => {
  const { outcome, work, events } = await begin(t, { workers: 1, rounds: 1 })
  let late: Promise<string> | undefined
  const train: ModelWorkerOptions['train'] = async (task) => {
    late = work(adding(4))
    await eventually(() => events.some(({ kind }) => kind === 'update-accepted'))
    return adding(2).train(task)
  }
  await work({ train })
  await late
  const { model, rounds } = await outcome
  assert.deepEqual([model.weights[0], rounds[1]?.updates], [3, 2])
})

test('a round that loses one of three begins again with the next worker', slow, async (t) => {
  const { outcome, work, events } = await begin(t, { workers: 3, rounds: 1, isPrivate: true })
  let left = 7
  const others = [1, 2].map((step) => work(adding(step)))
  await work(adding(10), (_, { action }) => action === 'answer' && left-- === 0)
  await eventually(() => events.some(({ kind }) => kind === 'round-repeated'))
  await Promise.all([...others, work(adding(6))])
  assert.equal((await outcome).model.weights[0], 3)
})

test('a worker with fellows joins no sum of strangers', slow, async (t) => {
  const { work } = await begin(t, { workers: 3, rounds: 1, isPrivate: true })
  const [told] = await Promise.all(
    [[], undefined, undefined].map((fellows) => work({ ...adding(1), fellows })),
  )
  assert.match(told!, /not among the fellows/)
})

test('a worker gives up on a coordinator that stays away', slow, async (t) => {
  const { work } = await begin(t, { workers: 1, rounds: 1 })
  const told = await work({ ...adding(1), coordinator: 'unknown', patienceMs: 1 })
  assert.match(told, /has been away/)
})

test(
  'tied tensors stay equal under noise, and those that only begin equal do not',
  slow,
  async (t) => {
    const zeros = ['F32', new Float32Array(9)] as const
    const first = modelWith({ a: zeros, b: zeros, copy: zeros, short: ['F32', [0]] })
    const plan = { workers: 1, rounds: 1, privacy: { epsilon: 8, clip: 1, noise: 1 } }
    const { outcome, work } = await begin(t, { ...plan, ties: [['a', 'b']] }, first)
    await work(adding(1))
    const { model } = await outcome
    assert.deepEqual(valuesIn(model, 'a'), valuesIn(model, 'b'))
    assert.notDeepEqual(valuesIn(model, 'a'), valuesIn(model, 'copy'))
    for (const ties of [[['a', 'short']], [['none', 'a']], [['a', 'a']], ['a'] as never]) {
      const refused = await begin(t, { ...plan, ties }, first)
      await assert.rejects(refused.outcome, { code: 'LEARNING_OPTION_INVALID' })
    }
  },
)

for (const isPrivate of [false, true])
  test(
    `a round names the metric that is NaN at a worker, ${isPrivate ? 'with' : 'without'} masks`,
    slow,
    async (t) => {
      const { outcome, work } = await begin(t, { workers: 3, rounds: 1, isPrivate })
      const site = (loss: number) =>
        work({ ...adding(1), evaluate: () => ({ metrics: { loss, accuracy: 1 }, examples: 1 }) })
      await Promise.all([1, 1, Number.NaN].map(site))
      const { missing, metrics } = (await outcome).rounds[1]!
      assert.deepEqual([missing?.updates, missing?.measurements, metrics.accuracy], [0, 1, 1])
      assert.match(
        Object.values(missing!.reasons).join(),
        /^has no usable value for loss \([^)]*\)$/,
      )
    },
  )

test('noise leaves no variance negative', slow, async (t) => {
  const model = modelWith({ 'bn.running_var': ['F32', new Float32Array(64).fill(1)] })
  const privacy = { epsilon: 8, clip: 1, noise: 10 }
  const { outcome, work } = await begin(t, { workers: 1, rounds: 1, privacy }, model)
  await work(adding(0))
  assert.ok((await outcome).model.weights.every((value) => value > 0))
})

test('a worker that cannot afford a sum among strangers is told about fellows', slow, async (t) => {
  const { work } = await begin(t, { ...noisy, workers: 3, rounds: 1, isPrivate: true })
  const ends = await Promise.all(
    [1, 2, 3].map((step) => work({ ...adding(step), epsilon: 1.2, store: memoryStore() })),
  )
  assert.match(ends.join(), /exceed the budget.*name the other workers in "fellows"/)
})
