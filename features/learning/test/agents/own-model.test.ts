// A model that the coordinator cannot compute: each worker has a number, and pulls the weights towards it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Store, silentLogger, sleep } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { type WorkerAgent, workLoop } from '@myelin/fabric'
import {
  type Model,
  type ModelEvent,
  type ModelOutcome,
  modelFromFile,
  modelToFile,
  runModelCoordinator,
} from '@myelin/learning'
import { createAgent } from '@myelin/node'
import type { NeuralUpdate } from '@myelin/wire'

const ports = { clock: systemClock, random: systemRandom, logger: silentLogger }
const first: Model = {
  shapes: new Map([
    ['a', [2]],
    ['b', []],
  ]),
  weights: new Float32Array(3),
}

type Change = (update: NeuralUpdate) => NeuralUpdate

/** Moves all weights half of the way to `goal`, and measures how far they are from it. */
async function work(
  agent: WorkerAgent,
  goal: number,
  examples: number,
  signal: AbortSignal,
  change?: Change,
) {
  const stop = new AbortController()
  await workLoop({
    ...ports,
    agent,
    coordinator: 'chief',
    signal: AbortSignal.any([signal, stop.signal]),
    work: async ({ taskId, round, kind, body }, { coordinator }) => {
      if (kind === 'end') return stop.abort()
      const read = modelFromFile(body)
      assert.ok(read.ok)
      const { shapes, weights } = read.value
      if (kind === 'evaluate') {
        const metrics = { distance: Math.abs(goal - weights[0]!), examples }
        await agent.send(coordinator, 'status-update', { state: 'done', taskId, metrics })
        return
      }
      const data = modelToFile({ shapes, weights: weights.map((one) => (one + goal) / 2) })
      const update: NeuralUpdate = {
        model: 'own',
        taskId,
        round,
        kind: 'weights',
        examples,
        shapes: [],
        encoding: 'safetensors',
        data,
      }
      await agent.request(coordinator, 'neural-update', change?.(update) ?? update)
    },
  })
}

async function train(
  workers: readonly (readonly [goal: number, examples: number, change?: Change])[],
  { rounds = 1, store = memoryStore() }: { rounds?: number; store?: Store } = {},
): Promise<{ readonly outcome: ModelOutcome; readonly events: readonly ModelEvent[] }> {
  const place = `/memory/own-${Math.random()}`
  await using chief = await createAgent({ name: 'chief', listen: [place] })
  const stop = new AbortController()
  const working = workers.map(async ([goal, examples, change], at) => {
    await using agent = await createAgent({ name: `worker-${at}` })
    await agent.join(await chief.invite({ roles: ['worker'] }), { roles: ['coordinator'] })
    await work(agent, goal, examples, stop.signal, change)
  })
  const events: ModelEvent[] = []
  const outcome = await runModelCoordinator({
    ...ports,
    agent: chief,
    store,
    model: first,
    signal: stop.signal,
    plan: { workers: workers.length, rounds },
    onEvent: (event) => events.push(event),
  })
  // Those that were sent away are not told that the training has ended.
  setTimeout(() => stop.abort(), 200)
  await Promise.all(working)
  return { outcome, events }
}

test('the weights of a round are the mean by examples, and the workers measure them', async () => {
  const { outcome } = await train([
    [8, 1],
    [0, 3],
  ])
  assert.deepEqual([...outcome.model.weights], [1, 1, 1])
  const [before, after] = outcome.rounds
  assert.deepEqual(before?.metrics, { distance: (8 + 0) / 4 })
  assert.deepEqual(after?.metrics, { distance: (7 + 3 * 1) / 4 })
  assert.equal(after?.updates, 2)
})

test('a worker that asks late for its next task still hears that the training has ended', async () => {
  await using chief = await createAgent({ name: 'chief', listen: [`/memory/own-${Math.random()}`] })
  await using agent = await createAgent({ name: 'slow' })
  await agent.join(await chief.invite({ roles: ['worker'] }), { roles: ['coordinator'] })
  const stop = new AbortController()
  const slow: WorkerAgent = {
    connect: agent.connect.bind(agent),
    send: agent.send.bind(agent),
    request: async (...all) => {
      await sleep(systemClock, 100)
      return await agent.request(...all)
    },
  }
  const working = work(slow, 8, 1, stop.signal).then(() => 'ended')
  await runModelCoordinator({
    ...ports,
    agent: chief,
    store: memoryStore(),
    model: first,
    signal: stop.signal,
    plan: { workers: 1, rounds: 1 },
  })
  await chief.close()
  const heard = await Promise.race([working, sleep(systemClock, 10_000, stop.signal)])
  stop.abort()
  assert.equal(heard, 'ended')
})

test('a training goes on after its last finished round', async () => {
  const store = memoryStore()
  await train([[8, 1]], { rounds: 1, store })
  const { outcome, events } = await train([[8, 1]], { rounds: 2, store })
  assert.deepEqual([...outcome.model.weights], [6, 6, 6])
  assert.deepEqual(
    outcome.rounds.map(({ round }) => round),
    [0, 1, 2],
  )
  assert.ok(events.some((event) => event.kind === 'resumed' && event.round === 1))
})

test('an update that cannot be one of the model is refused by name, and the others finish the round', {
  tags: ['slow'],
}, async () => {
  const other = modelToFile({ shapes: new Map([['a', [3]]]), weights: new Float32Array(3) })
  const infinite = modelToFile({
    ...first,
    weights: Float32Array.of(0, Number.POSITIVE_INFINITY, 0),
  })
  const wrong: readonly (readonly [Change, RegExp])[] = [
    [(update) => ({ ...update, data: other }), /^model_tensors_differ$/],
    [(update) => ({ ...update, data: infinite }), /^model_not_finite$/],
    [(update) => ({ ...update, model: 'digits-mlp' }), /another model/],
    [(update) => ({ ...update, data: update.data.subarray(0, 20) }), /^tensors_truncated$/],
  ]
  for (const [change, reason] of wrong) {
    const { outcome, events } = await train([
      [8, 1],
      [100, 1, change],
    ])
    assert.deepEqual([...outcome.model.weights], [4, 4, 4], String(reason))
    assert.equal(outcome.rejected, 1)
    const refused = events.find((event) => event.kind === 'update-rejected')
    assert.match(refused?.reason ?? '', reason)
  }
})
