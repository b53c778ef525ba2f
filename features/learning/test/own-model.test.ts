import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Clock, silentLogger, utf8Decode } from '@myelin/base'
import { memoryStore, systemClock } from '@myelin/base/system'
import {
  type ModelEvent,
  type ModelPlan,
  modelFromFile,
  modelToFile,
  runModelCoordinator,
} from '@myelin/learning'
import { eventually, VirtualClock } from '@myelin/testkit'
import { modelPlanOf } from '../src/feature/learn/learn-options.ts'
import { withModelPrivacy } from '../src/feature/learn/model-privacy.ts'
import { gapNotes, gapSummary } from '../src/feature/learn/round-gaps.ts'
import { enter, type TrainingRecord } from '../src/feature/learn/training-record.ts'
import { trainingLines } from '../src/feature/learn/training-view.ts'
import { ModelAverage } from '../src/own-model/model-average.ts'
import { withUsableVariances } from '../src/own-model/model-statistics.ts'
import { valuesOf, withValues } from '../src/own-model/tensor-values.ts'
import { ServerOptimiser } from '../src/sessions/server-optimiser.ts'
import { encodeSafetensors, type Tensor, type TensorType } from '../src/tensors/safetensors.ts'
import { ScriptedWorkers } from './scripted-workers.ts'

const first = { shapes: new Map([['w', [1]]]), weights: Float32Array.of(0) }

function tensor(type: TensorType, cells: ArrayBufferView & { length: number }): Tensor {
  return { type, shape: [cells.length], data: new Uint8Array(cells.buffer) }
}

/** A coordinator, and workers that answer each task with the same weight. */
function begin(plan: ModelPlan, gatherMs = 30_000, clock: Clock = systemClock) {
  const workers = new ScriptedWorkers()
  const events: ModelEvent[] = []
  const outcome = runModelCoordinator({
    clock,
    logger: silentLogger,
    signal: new AbortController().signal,
    agent: workers.agent,
    store: memoryStore(),
    model: first,
    plan,
    gatherMs,
    onEvent: (event) => void events.push(event),
  })
  const places = new Set<string>()
  /** Resolves to the last words of the coordinator. */
  const serve = async (name: string, value: number, examples = 1) => {
    await workers.register(name)
    const data = modelToFile({ ...first, weights: Float32Array.of(value) })
    for (;;) {
      const { kind, taskId, round, body, parameters } = (await workers.ask(name))!
      if (kind === 'end' || kind === 'failed') return `${kind}${utf8Decode(body)}`
      places.add(`${name} ${parameters.shardIndex}`)
      const status = { state: 'done', taskId, metrics: { examples, loss: value } }
      const update = { model: 'own', kind: 'weights', encoding: 'safetensors', data }
      const answer = (await (kind === 'evaluate'
        ? workers.call(name, 'status-update', status)
        : workers.call(name, 'neural-update', { ...update, taskId, round, examples }))) as
        | { action: string; body: Uint8Array }
        | undefined
      if (answer?.action === 'rejected') return utf8Decode(answer.body)!
    }
  }
  return { workers, events, outcome, serve, places }
}

test('many rows and large weights count, and each worker keeps its place', async () => {
  const { outcome, serve, places } = begin({ workers: 2, rounds: 3 })
  await Promise.all([serve('large', 4e6, 3e9), serve('small', 0, 1e9)])
  const { model, rounds } = await outcome
  assert.deepEqual([model.weights[0], rounds.at(-1)?.metrics.loss], [3e6, 3e6])
  assert.ok(rounds.every(({ missing }) => missing === undefined))
  assert.equal(places.size, 2)
})

test('a refused worker is told why, and each round that lacks it says so', async () => {
  const { outcome, serve, events } = begin({ workers: 3, rounds: 2, weightMax: 5 })
  const told = await Promise.all([serve('a', 1), serve('b', Number.NaN), serve('c', 6)])
  assert.match(
    told.join('\n'),
    /^end\nthe tensor "w" contains NaN.*\nthe tensor "w" .* bound of 5$/,
  )
  assert.equal((await outcome).rounds[2]?.missing?.updates, 2)
  const record = { workers: [], results: [] } as unknown as TrainingRecord
  for (const swarm of events) enter(record, { event: 'swarm', swarm })
  const summary = /^3 rounds lack .*\nround 2 lacks 2 updates and 2 measurements: b was refused/
  assert.match(gapSummary(record).join('\n'), summary)
  const workers = ['a', 'b'].map((name) => ({ name, agent: name, state: 'away', updates: 0 }))
  const ended = { ...record, workers, state: 'ended', options: {} } as TrainingRecord
  assert.match(trainingLines(ended, 'home').join('\n'), /^a +a +done .*\nb +b +away /m)
})

test('the user hears that a round waits for its only worker', async () => {
  const clock = new VirtualClock()
  const { workers, events } = begin({ workers: 1, rounds: 1 }, 30_000, clock)
  await workers.register('quiet')
  const record = { workers: [] } as unknown as TrainingRecord
  const notes = () => events.flatMap((swarm) => gapNotes(record, { event: 'swarm', swarm }))
  await eventually(async () => {
    await clock.advance(100_000)
    return notes().length > 0
  })
  assert.match(notes()[0]!, /^quiet has had its task for \d+ min; the round waits for it$/)
})

test('the command refuses privacy that it could not give', async () => {
  const planOf = (given: object) => withModelPrivacy(modelPlanOf(given), given)
  await assert.rejects(planOf({ private: true, agents: '2' }), /--private needs --agents 3 or more/)
  await assert.rejects(
    planOf({ private: true, average: 'median' }),
    /--private with --average median needs --agents 9/,
  )
  await assert.rejects(planOf({ clip: '2' }), /--clip needs --epsilon/)
  await assert.rejects(planOf({ epsilon: '8', 'noise-by': 'tree' }), /leave out --noise-by/)
})

test('the task of a lost worker goes to no other one, and the round ends without it', async () => {
  const { outcome, serve, workers } = begin({ workers: 2, rounds: 1 }, 200)
  await workers.register('lost')
  const working = serve('a', 1)
  await workers.ask('lost')
  workers.lose('lost')
  await working
  const reasons = { lost: 'has left' }
  assert.deepEqual((await outcome).rounds[1]?.missing, { updates: 1, measurements: 1, reasons })
})

test('a training begins without a worker that does not come, and says so', async () => {
  const { outcome, serve } = begin({ workers: 2, rounds: 1 }, 200)
  await serve('a', 1)
  assert.deepEqual((await outcome).rounds[1]?.missing, { updates: 1, measurements: 1, reasons: {} })
})

test('a round without an update fails at the coordinator and at the workers', async () => {
  const { outcome, serve } = begin({ workers: 2, rounds: 1, examplesMax: 5 })
  const failed = assert.rejects(outcome, { code: 'LEARNING_SWARM_FAILED', message: /claims 6/ })
  const [empty] = await Promise.all([serve('empty', Number.NaN, 0), serve('large', 1, 6)])
  assert.match(empty, /^failedround 1 gave no usable update: .*has no examples/)
  await failed
})

test('the command sets the bounds that the user gives, and no others', () => {
  const plain = modelPlanOf({})
  assert.deepEqual([plain.examplesMax, plain.weightMax], [undefined, undefined])
  const bounded = modelPlanOf({ 'max-rows': '5000', 'max-weight': '0.5' })
  assert.deepEqual([bounded.examplesMax, bounded.weightMax], [5000, 0.5])
  assert.throws(() => modelPlanOf({ 'max-rows': 'many' }), /--max-rows "many"/)
})

test('a training to which no worker comes ends with an error', async () => {
  await assert.rejects(begin({ workers: 1, rounds: 1 }, 1).outcome, /no worker is there/)
})

test('each tensor keeps its type and its precision in the mean', () => {
  const modelOf = (step: number) =>
    new Map([
      ['count', tensor('I64', BigInt64Array.of(BigInt(3 * step), 2n ** 62n + 1n))],
      ['double', tensor('F64', Float64Array.of(1 + step * 2 ** -40, 0.1))],
      ['single', tensor('F32', Float32Array.of(0.1, step * 2 ** 100))],
      ['small', tensor('F32', Float32Array.of(0.1, step))],
      ['flag', tensor('BOOL', Uint8Array.of(step > 0 ? 1 : 0))],
      ['mask', tensor('F32', Float32Array.of(Number.NEGATIVE_INFINITY))],
      ['half', tensor('F16', Uint16Array.of(0x3c00 + step))],
      ['brain', tensor('BF16', Uint16Array.of(0x3f80 + step))],
    ])
  const mean = new ModelAverage(modelOf(0), undefined)
  mean.add(modelOf(0), 1)
  mean.add(modelOf(4), 3)
  assert.deepEqual(mean.finish(undefined), modelOf(3))
  const median = new ModelAverage(modelOf(0), 'geometric-median')
  for (const step of [2, 2, 2]) median.add(modelOf(step), 1)
  assert.deepEqual(median.finish(undefined).get('mask'), modelOf(2).get('mask'))
  const file = encodeSafetensors(Object.fromEntries(modelOf(1)))
  const read = modelFromFile(file)
  assert.deepEqual(read.ok && modelToFile(read.value), file)
})

test('floats of 16 bits are read and rounded as the platform does it', () => {
  const cells = Uint16Array.from({ length: 0x7c00 }, (_, at) => at | (at % 3 === 0 ? 0x8000 : 0))
  const all = tensor('F16', cells)
  const values = Array.from(valuesOf(all))
  assert.deepEqual(values, [...new Float16Array(cells.buffer)])
  for (const factor of [1, 0.5, 1 + 2 ** -11, 1.37]) {
    const scaled = values.map((value) => value * factor)
    assert.deepEqual(withValues(all, scaled).data, new Uint8Array(new Float16Array(scaled).buffer))
  }
  const brain = valuesOf(tensor('BF16', cells))
  assert.deepEqual(brain, new Float32Array(Uint32Array.from(cells, (cell) => cell << 16).buffer))
  assert.deepEqual(withValues(tensor('BF16', cells), brain), tensor('BF16', cells))
})

test('a strategy leaves statistics at their mean, and takes no variance of another name below zero', () => {
  const names = ['bn.running_var', 'bn/moving_mean:0', '3', 'signed']
  const modelOf = (value: number) =>
    new Map(
      names.map((name) => [
        name,
        tensor('F64', Float64Array.of(value, name === 'signed' ? -1 : 1)),
      ]),
    )
  const average = new ModelAverage(modelOf(1), undefined)
  average.add(modelOf(0.125), 1)
  const next = average.finish(new ServerOptimiser({ strategy: 'diloco' }))
  const values = [...next.values()].map((one) => valuesOf(one)[0]!)
  assert.deepEqual(values.slice(0, 3), [0.125, 0.125, 0.125])
  assert.ok(values[3]! < 0)
  const rising = new ModelAverage(modelOf(1), undefined)
  rising.add(modelOf(2), 1)
  const risen = rising.finish(new ServerOptimiser({ strategy: 'diloco' }))
  assert.deepEqual(
    [...risen.values()].map((one) => valuesOf(one)[0]! > 2),
    [false, false, true, true],
  )
})

test('a variance that noise takes below zero keeps its value', () => {
  const modelOf = (...values: number[]) =>
    new Map(
      ['1.running_var', '1.running_mean'].map((name) => [
        name,
        tensor('F32', Float32Array.from(values)),
      ]),
    )
  const next = withUsableVariances(modelOf(-3, 2), modelOf(1, 1))
  assert.deepEqual(
    [...next.values()].map((one) => Array.from(valuesOf(one))),
    [
      [1, 2],
      [-3, 2],
    ],
  )
})
