import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger, sleep } from '@myelin/base'
import { memoryStore, systemClock } from '@myelin/base/system'
import { signerOf } from '@myelin/fixtures/learning/cohort'
import { AgentKeys } from '@myelin/identity'
import {
  defaultPlan,
  modelToFile,
  runModelCoordinator,
  runSwarmCoordinator,
  type SwarmEvent,
  testDigits,
} from '@myelin/learning'
import { SeededRandom } from '@myelin/testkit'
import { findSecondServer } from '../src/digits/halved-updates.ts'
import { roundDeadlineMsMax, taskClipMin, taskNoiseMax, workerMetricsMax } from '../src/limits.ts'
import { modelCheckpointPath } from '../src/own-model/model-checkpoint.ts'
import { NoisyDescent } from '../src/privacy/noisy-descent.ts'
import { deadlineMs } from '../src/rounds/deadline.ts'
import { keyMessage } from '../src/two-servers/messages.ts'
import { SecondServer } from '../src/two-servers/second-server.ts'
import { ScriptedWorkers } from './scripted-workers.ts'

const ports = { clock: systemClock, logger: silentLogger, signal: new AbortController().signal }
const model = { shapes: new Map([['mean', [1]]]), weights: Float32Array.of(3e38) }

test('only workers are heard, and one that was sent away neither keeps its task nor reports it', async () => {
  const size = { workers: 1, rounds: 1, examples: 20, testExamples: 2, shape: [784, 10] }
  const plan = { ...defaultPlan, ...size }
  const workers = new ScriptedWorkers()
  const events: SwarmEvent[] = []
  const outcome = runSwarmCoordinator({
    ...ports,
    agent: workers.agent,
    plan,
    test: testDigits(plan),
    store: memoryStore(),
    onEvent: (event) => void events.push(event),
  })
  await workers.register('liar')
  const task = (await workers.ask('liar'))!
  await workers.call('stranger', 'status-update', { state: 'busy' })
  assert.equal(await workers.send('stranger', task, { examples: 2 ** 53 }), 'rejected')
  assert.ok(!JSON.stringify(events).includes('stranger'))
  assert.equal(await workers.send('liar', task, { taskId: 'other', round: 2 ** 32 }), 'rejected')
  assert.equal(await workers.send('liar', task), 'rejected')
  await workers.register('honest')
  assert.equal(await workers.work('honest'), 1)
  assert.equal((await outcome).rejected, 1)
})

/** Runs rounds of your own model with one worker, which sends these metrics and the same weights each time. */
async function ownRounds(rounds: number, store: ReturnType<typeof memoryStore>, metrics: object) {
  const workers = new ScriptedWorkers()
  const plan = { workers: 1, rounds, strategy: 'diloco' as const }
  const outcome = runModelCoordinator({ ...ports, agent: workers.agent, store, model, plan })
  await workers.register('a')
  const data = modelToFile({ ...model, weights: Float32Array.of(-3e38) })
  for (
    let task = await workers.ask('a');
    task && task.kind !== 'end';
    task = await workers.ask('a')
  ) {
    const status = { state: 'done', taskId: task.taskId, metrics }
    if (task.kind === 'evaluate') await workers.call('a', 'status-update', status)
    else await workers.send('a', task, { model: 'own', encoding: 'safetensors', data })
  }
  return await outcome
}

test('metrics and weights that overflow do not reach the checkpoint of your own model', async () => {
  const store = memoryStore()
  const many = Object.fromEntries(Array.from({ length: 200 }, (_, at) => [`m${at}`, 1]))
  const first = await ownRounds(1, store, { examples: 1000, huge: 1e308, loss: 2, ...many })
  assert.ok(first.model.weights.every(Number.isFinite))
  const { metrics } = first.rounds.at(-1)!
  assert.deepEqual([metrics.huge, metrics.loss], [undefined, 2])
  assert.equal(Object.keys(metrics).length, workerMetricsMax)
  assert.deepEqual((await ownRounds(2, store, {})).rounds.slice(0, 2), first.rounds)
})

test('a fast worker does not take the task of a slow one, whose data counts', async () => {
  const workers = new ScriptedWorkers()
  const [store, plan] = [memoryStore(), { workers: 2, rounds: 1 }]
  const outcome = runModelCoordinator({ ...ports, agent: workers.agent, store, model, plan })
  const serve = async (name: string, value: number, pauseMs: number) => {
    await workers.register(name)
    const data = modelToFile({ ...model, weights: Float32Array.of(value) })
    for (let task = await workers.ask(name); task?.kind !== 'end'; task = await workers.ask(name)) {
      if (task === undefined) continue
      const status = { state: 'done', taskId: task.taskId, metrics: { examples: 1, loss: value } }
      if (task.kind === 'evaluate') await workers.call(name, 'status-update', status)
      else await workers.send(name, task, { model: 'own', encoding: 'safetensors', data })
      if (pauseMs > 0) await sleep(systemClock, pauseMs)
    }
  }
  await Promise.all([serve('fast', 1, 0), serve('slow', 3, 100)])
  const last = (await outcome).rounds.at(-1)
  assert.deepEqual([last?.updates, last?.metrics.loss], [2, 2])
})

test('a checkpoint with a metric that has overflowed opens without it', async () => {
  const store = memoryStore()
  const round = { round: 1, updates: 1, metrics: { loss: null, size: 3 }, bytes: 0, messages: 0 }
  await store.put(
    modelCheckpointPath,
    modelToFile(model, { 'myelin.rounds': JSON.stringify([round]) }),
  )
  assert.deepEqual((await ownRounds(2, store, {})).rounds[0]?.metrics, { size: 3 })
})

test('workers cannot drive the limit for gradients or a deadline beyond all bounds', () => {
  for (const shortShare of [-1e300, 1e300]) {
    const privacy = { clip: 1, isClipAdaptive: true as const }
    const descent = new NoisyDescent({ ...defaultPlan, privacy })
    const none = new Float32Array(1)
    for (let round = 0; round < 500; round += 1)
      descent.step(0, none, { gradient: none, shortShare })
    assert.equal(descent.clip, shortShare < 0 ? taskNoiseMax : taskClipMin)
  }
  let tookMs: number | undefined
  for (let round = 0; round < 40; round += 1) tookMs = deadlineMs('digits', tookMs)
  assert.equal(tookMs, roundDeadlineMsMax)
})

test('a worker cannot take the place of the second server', async () => {
  const random = new SeededRandom('second servers')
  const registration = async () => {
    const keys = AgentKeys.generate(random)
    using server = new SecondServer(random)
    const metadata = keyMessage.encode(await server.key(signerOf(keys)))
    return { agent: keys.agent, metadata, registeredMs: 0 }
  }
  const [second, worker] = [await registration(), await registration()]
  const coordinator = { workers: [second] }
  assert.equal(findSecondServer(coordinator)?.agent, second.agent)
  coordinator.workers = [worker, second]
  assert.equal(findSecondServer(coordinator)?.agent, second.agent)
  coordinator.workers = [worker]
  assert.equal(findSecondServer(coordinator), undefined)
})
