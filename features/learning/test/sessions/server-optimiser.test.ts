import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  decodeTask,
  defaultPlan,
  encodeTask,
  firstNetwork,
  loadShard,
  planRound,
  runTask,
  ServerOptimiser,
  type Strategy,
} from '@myelin/learning'

const changes = [1, 0.5]

/** The weight after two rounds whose updates lie above it by these changes. */
function after(strategy: Strategy, rate = 0.1): number {
  const optimiser = new ServerOptimiser({ strategy, rate })
  let weights = new Float32Array(1)
  for (const change of changes)
    weights = optimiser.step(
      weights,
      weights.map((weight) => weight + change),
    ) as typeof weights
  return weights[0]!
}

test('each strategy makes the steps of its paper', () => {
  // Computed by hand from algorithm 2 of Reddi et al. 2021, with beta 0.9 and 0.99, and tau 1e-3.
  const tau = 1e-3
  const first = {
    m: 0.1 * 1,
    adagrad: tau ** 2 + 1,
    adam: 0.99 * tau ** 2 + 0.01,
    yogi: tau ** 2 + 0.01,
  }
  const second = {
    m: 0.9 * first.m + 0.1 * 0.5,
    adagrad: first.adagrad + 0.25,
    adam: 0.99 * first.adam + 0.01 * 0.25,
    yogi: first.yogi + 0.01 * 0.25,
  }
  const adaptive = (m: readonly number[], v: readonly number[]) =>
    m.reduce((sum, one, at) => sum + (0.1 * one) / (Math.sqrt(v[at]!) + tau), 0)
  const expected: Record<Strategy, number> = {
    fedavg: 0.1 * 1.5,
    fedavgm: 0.1 * (1 + (0.5 + 0.5)),
    fedadagrad: adaptive(changes, [first.adagrad, second.adagrad]),
    fedadam: adaptive([first.m, second.m], [first.adam, second.adam]),
    fedyogi: adaptive([first.m, second.m], [first.yogi, second.yogi]),
    scaffold: 0.1 * 1.5,
    fedbuff: 0.1 * 1.5,
    // Nesterov's momentum of 0.9, as PyTorch computes it.
    diloco: 0.1 * (1 + 0.9 * 1 + (0.5 + 0.9 * (0.9 + 0.5))),
  }
  for (const [strategy, value] of Object.entries(expected))
    assert.ok(Math.abs(after(strategy as Strategy) - value) < 1e-6, `${strategy}`)
})

test('FedProx holds the weights of a worker near those it began with', { tags: ['slow'] }, () => {
  const plan = { ...defaultPlan, examples: 1_000, epochs: 2 }
  const { weights } = firstNetwork(plan)
  const distanceWith = (proximal?: number) => {
    const [planned] = planRound({ ...plan, ...(proximal && { proximal }) }, 0)
    const task = decodeTask(encodeTask(planned!))
    assert.ok(task.ok)
    const work = runTask(task.value, weights, loadShard(task.value))
    let step = work.next()
    while (step.done !== true) step = work.next()
    const { update } = step.value
    return Math.hypot(...update.weights.map((weight, at) => weight - weights[at]!).slice(0, 10_000))
  }
  const free = distanceWith()
  assert.ok(distanceWith(1) < 0.8 * free && distanceWith(1) > 0)
})
