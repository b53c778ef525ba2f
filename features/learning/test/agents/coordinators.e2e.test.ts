// Several coordinators of one training, in one process.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import {
  defaultPlan,
  runSwarmCoordinator,
  runSwarmWorker,
  type SwarmEvent,
  type TrainingCluster,
  testDigits,
} from '@myelin/learning'
import { createAgent, type NodeAgent } from '@myelin/node'

const plan = { ...defaultPlan, workers: 1, rounds: 3, examples: 200, epochs: 1, testExamples: 100 }
const ports = { clock: systemClock, random: systemRandom, logger: silentLogger }
const training = { ...ports, plan, test: testDigits(plan) }

interface Scene extends AsyncDisposable {
  readonly coordinators: readonly NodeAgent[]
  readonly signal: AbortSignal
  /** Starts a worker that asks these coordinators in turn. */
  work(coordinators: readonly NodeAgent[]): Promise<void>
}

async function sceneOf(count: number): Promise<Scene> {
  const stop = new AbortController()
  const open = new AsyncDisposableStack()
  const newAgent = async (name: string, listen: readonly string[] = []) => {
    const agent = await createAgent({ name, listen: [...listen] })
    open.defer(() => agent.close({ drainMs: 0 }))
    return agent
  }
  const coordinators: NodeAgent[] = []
  for (let i = 0; i < count; i += 1) {
    const agent = await newAgent(`chief-${i}`, ['/ip4/127.0.0.1/tcp/0'])
    for (const other of coordinators)
      await agent.join(await other.invite({ roles: ['member'] }), { roles: ['member'] })
    coordinators.push(agent)
  }
  return {
    coordinators,
    signal: stop.signal,
    work: async (chiefs) => {
      const agent = await newAgent('worker')
      for (const chief of chiefs)
        await agent.join(await chief.invite({ roles: ['worker'] }), { roles: ['coordinator'] })
      let turn = 0
      const coordinator = () => chiefs[turn++ % chiefs.length]?.id ?? ''
      const backoff = { firstMs: 50, maxMs: 100 }
      const { signal } = stop
      const working = runSwarmWorker({ agent, coordinator, signal, backoff, ...ports })
      open.defer(() => working)
    },
    [Symbol.asyncDispose]: async () => {
      stop.abort()
      await open.disposeAsync()
    },
  }
}

test('a training goes on without the coordinator that led it, and all others learn the outcome', async () => {
  await using scene = await sceneOf(3)
  const { coordinators, signal } = scene
  const members = coordinators.map(({ id }) => id)
  await Promise.all(coordinators.map(({ cluster }) => cluster.start(members)))
  await scene.work(coordinators)
  const events: SwarmEvent[] = []
  const runs = coordinators.map((agent) => {
    const gone = new AbortController()
    return runSwarmCoordinator({
      ...training,
      store: memoryStore(),
      agent,
      cluster: agent.cluster,
      signal: AbortSignal.any([signal, gone.signal]),
      onEvent: (event) => {
        events.push(event)
        // The first leader disappears with its work on the second round.
        if (event.kind !== 'round-started' || event.round !== 2) return
        if (events.some(({ kind }) => kind === 'resumed')) return
        gone.abort(new Error('gone'))
        void agent.close({ drainMs: 0 })
      },
    })
  })
  const settled = await Promise.allSettled(runs)
  const outcomes = settled.flatMap((run) => (run.status === 'fulfilled' ? [run.value] : []))
  assert.equal(outcomes.length, 2)
  assert.deepEqual(outcomes[0], outcomes[1])
  assert.deepEqual(
    events.flatMap((event) => (event.kind === 'round-finished' ? [event.round] : [])),
    [1, 2, 3],
  )
  const fences = events.flatMap((event) => (event.kind === 'leading' ? [event.fence] : []))
  assert.ok(fences.length === 2 && fences[0]! < fences[1]!, `${fences}`)
})

test('of two coordinators that both believe to lead, none replaces a round of the other', async () => {
  await using scene = await sceneOf(2)
  const stored: { readonly rounds: number; readonly before: number }[] = []
  const shared = sharedValues((key, value, before) => {
    // The number of finished rounds, as checkpoint.ts writes it.
    const rounds = (bytes: Uint8Array) => Buffer.from(bytes).readUInt32BE(33)
    if (key === 'swarm.checkpoint')
      stored.push({ rounds: rounds(value), before: before === undefined ? 0 : rounds(before) })
  })
  const { coordinators, signal } = scene
  for (const chief of coordinators) await scene.work([chief])
  const outcomes = await Promise.all(
    coordinators.map((agent) =>
      runSwarmCoordinator({ ...training, store: memoryStore(), agent, cluster: shared, signal }),
    ),
  )
  assert.deepEqual(
    stored.map(({ rounds, before }) => rounds - before),
    stored.map(() => 1),
  )
  for (const { rounds } of outcomes) assert.equal(rounds.length, plan.rounds)
})

/** Values as in a cluster, and a lock that everybody gets. */
function sharedValues(
  storing: (key: string, value: Uint8Array, before: Uint8Array | undefined) => void,
): TrainingCluster {
  const values = new Map<string, { readonly value: Uint8Array; readonly revision: number }>()
  const watchers = new Set<Parameters<TrainingCluster['watch']>[0]>()
  let last = 0
  return {
    get: async (key) => values.get(key),
    put: async (key, value, options) => {
      const before = values.get(key)
      const revision = before?.revision ?? 0
      if (options?.if !== undefined && options.if !== revision) return { isDone: false, revision }
      storing(key, value, before?.value)
      last += 1
      values.set(key, { value: value.slice(), revision: last })
      for (const watcher of watchers) watcher({ kind: 'value', key })
      return { isDone: true, revision: last }
    },
    delete: async (key) => void values.delete(key),
    lock: async () => ({
      fence: 1,
      signal: new AbortController().signal,
      [Symbol.asyncDispose]: async () => {},
    }),
    status: async () => ({ members: { voters: [] } }),
    watch: (watcher) => {
      watchers.add(watcher)
      return { [Symbol.dispose]: () => void watchers.delete(watcher) }
    },
  }
}
