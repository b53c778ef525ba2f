import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { type Agent, Coordinator } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { defaultPlan, parameterCount, swarmModel, weightsToBytes } from '@myelin/learning'
import { VirtualClock } from '@myelin/testkit'
import type { TaskAssignment } from '@myelin/wire'
import { TaskRounds } from '../src/digits/task-rounds.ts'
import type { SwarmEvent } from '../src/rounds/events.ts'
import { Roster } from '../src/rounds/roster.ts'

const shape = [784, 10]
const length = parameterCount(shape)
const plan = { ...defaultPlan, shape, examples: 40, workers: 4, strategy: 'fedbuff' as const }
const filled = (value: number) => new Float32Array(length).fill(value)
const noBytes = new Uint8Array(0)

/** A coordinator whose workers call its handlers directly. */
function openRounds() {
  type Handler = (message: { payload: unknown; from: AgentId }) => unknown
  const handlers = new Map<string, Handler>()
  const agent = {
    handle: (type: string, handler: Handler) => {
      handlers.set(type, handler)
      return { [Symbol.dispose]: () => handlers.delete(type) }
    },
    sessions: { watch: () => ({ [Symbol.dispose]: () => {} }) },
    peers: () => [],
  } as unknown as Agent
  const clock = new VirtualClock()
  const events: SwarmEvent[] = []
  const coordinator = new Coordinator({ agent, clock, logger: silentLogger })
  const signal = new AbortController().signal
  const tell = (event: SwarmEvent) => void events.push(event)
  const payRepeat = async () => true
  const roster = new Roster(plan.workers)
  const trainer = new TaskRounds({
    roster,
    agent,
    coordinator,
    clock,
    plan,
    signal,
    tell,
    payRepeat,
  })
  const call = async (from: string, type: string, payload: unknown) => {
    const answer = await handlers.get(type)!({ payload, from: from as AgentId })
    return answer as { readonly payload: unknown }
  }
  return {
    rounds: {
      async train(round: number, weights: Float32Array) {
        const trained = await trainer.train(round, weights)
        assert.ok(trained.ok)
        return trained.value
      },
    },
    trainer,
    roster,
    events,
    coordinator,
    register: (worker: string) =>
      call(worker, 'coordination', { action: 'register', body: noBytes }),
    takeTask: async (worker: string) =>
      (await call(worker, 'coordination', { action: 'request-task', body: noBytes }))
        .payload as TaskAssignment,
    send: async (worker: string, { taskId, round }: TaskAssignment, value: number) => {
      const update = { model: swarmModel, kind: 'weights', taskId, round, examples: 10 }
      const data = weightsToBytes(filled(value))
      const answer = await call(worker, 'neural-update', { ...update, data, shapes: [[length]] })
      return (answer.payload as { readonly action: string }).action
    },
  }
}

test('a round ends without the slow workers, whose updates count in the next one', async () => {
  const { rounds, trainer, roster, coordinator, register, takeTask, send, events } = openRounds()
  for (const worker of ['a', 'b', 'c', 'd']) await register(worker)
  const first = rounds.train(0, filled(0))
  const tasks = new Map<string, TaskAssignment>()
  for (const worker of ['a', 'b', 'c', 'd']) tasks.set(worker, await takeTask(worker))
  assert.equal(new Set([...tasks.values()].map(({ taskId }) => taskId)).size, 4)
  assert.equal(await send('a', tasks.get('a')!, 0.125), 'accepted')
  assert.equal(await send('a', tasks.get('a')!, 0.125), 'too-late')
  assert.equal(await send('b', tasks.get('b')!, 0.375), 'accepted')
  const { weights, updates, sent } = await first
  assert.deepEqual([updates, weights[0], weights.at(-1)], [2, 0.25, 0.25])
  assert.deepEqual(
    sent.map(({ worker }) => worker),
    ['a', 'b'],
  )

  // This update comes between two rounds.
  assert.equal(await send('c', tasks.get('c')!, 0.5), 'accepted')
  const second = rounds.train(1, weights)
  const again = await takeTask('a')
  assert.equal(again.round, 1)
  assert.equal(await send('a', again, 0.75), 'accepted')
  const result = await second
  const expected = (0.25 + 0.5 / Math.SQRT2 + 0.75) / 2
  assert.ok(Math.abs(result.weights[0]! - expected) < 1e-6, `${result.weights[0]}`)
  // The receipt of a round is only for those that began with its weights.
  assert.deepEqual(
    result.sent.map(({ worker }) => worker),
    ['a'],
  )

  // An update that cannot be used removes its worker, and another one gets the task.
  const third = rounds.train(2, result.weights)
  assert.equal(await send('d', tasks.get('d')!, Number.NaN), 'rejected')
  assert.deepEqual([roster.rejected, [...roster.refusals.keys()]], [1, ['d']])
  const taken = [await takeTask('b'), await takeTask('a')]
  assert.ok(taken.some(({ taskId }) => taskId === tasks.get('d')!.taskId))
  for (const [at, worker] of ['b', 'a'].entries()) await send(worker, taken[at]!, 0.5)
  assert.equal((await third).updates, 2)
  assert.equal(events.filter(({ kind }) => kind === 'update-accepted').length, 6)
  trainer[Symbol.dispose]()
  coordinator[Symbol.dispose]()
})
