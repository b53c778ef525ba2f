// Each task with each of its defences. Every training loses a worker after its first round, and its coordinator is
// restarted after the second. Where the defence is one against lies, another worker lies throughout.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '@myelin/base/system'
import { Refusal } from '@myelin/fabric'
import { robustRules, SeededRandom } from '@myelin/learning'
import { joinSession, runSession } from '@myelin/learning/devices'
import {
  loadCheckpoint,
  saveCheckpoint,
  type TableOutcome,
} from '../../src/tables/training/table-checkpoint.ts'
import { type Cast, withCast } from './cast.ts'
import { type Lie, tables } from './table-task.ts'
import { devices, digits, ownModel, type Training } from './tasks.ts'

const slow = { tags: ['slow'] }
const privacy = { epsilon: 200, delta: 1e-5, clip: 1, noise: 0.5 }
const modelPrivacy = { epsilon: 5_000, clip: 1, noise: 0.04 }
const isPrivate = true
/** Steps that stay within the range of a hidden update. */
const gentle = { learningRate: 1, batchSize: 20, examples: 1_000 }

const undefended: Record<string, Training> = {
  digits: digits({}),
  'own model': ownModel({}),
  tables: tables({}),
  devices: devices({}),
}

const hiding: Record<string, Training> = {
  'digits, masks': digits({ isPrivate }),
  'digits, two servers': digits({ ...gentle, hasSecondServer: true }),
  'digits, budget': digits({ privacy }),
  'digits, masks and budget': digits({ isPrivate, privacy: { ...privacy, noiseBy: 'members' } }),
  'digits, noise of the coordinator': digits({ privacy: { ...privacy, noiseBy: 'coordinator' } }),
  'digits, compression': digits({ compression: '8-bit' }),
  'digits, asynchronous': digits({ strategy: 'fedbuff' }),
  'own model, masks': ownModel({ isPrivate }),
  'own model, budget': ownModel({ privacy: modelPrivacy }),
  'own model, masks and budget': ownModel({ isPrivate, privacy: modelPrivacy }),
  'tables, masks': tables({ isPrivate, sites: 4 }),
  'tables, budget': tables({ epsilon: 20 }),
  'tables, masks and budget': tables({ isPrivate, epsilon: 20, sites: 4 }),
  'devices, budget': devices({}, modelPrivacy),
  'devices, noise': devices({}, { clip: 1, noise: 0.05 }),
}

const againstLies: Record<string, Training> = {
  'digits, masks and median': digits({ ...gentle, isPrivate, rule: 'median', workers: 10 }),
  'digits, budget and median': digits({ privacy, rule: 'median' }),
  'own model, masks and median': ownModel({ isPrivate, rule: 'median', workers: 10 }),
  'own model, masks, budget and median': ownModel({
    isPrivate,
    privacy: modelPrivacy,
    rule: 'median',
    workers: 10,
  }),
  'own model, bounds': ownModel({ examplesMax: 10, weightMax: 10 }),
  'own model, budget and median': ownModel({ privacy: modelPrivacy, rule: 'median' }),
  'tables, masks, budget and median': tables({ isPrivate, epsilon: 20, rule: 'median', sites: 10 }),
  'tables, budget and median': tables({ epsilon: 20, rule: 'median' }),
  'devices, budget and median': devices({ rule: 'median' }, modelPrivacy),
  'devices, bounds': devices({ examplesMax: 10, rmsMax: 10 }),
}
for (const rule of robustRules) {
  // A liar may also get the shard of the lost worker.
  againstLies[`digits, ${rule}`] = digits({ rule, workers: 7 })
  againstLies[`own model, ${rule}`] = ownModel({ rule, workers: 6 })
  againstLies[`tables, ${rule}`] = tables({ rule })
  againstLies[`devices, ${rule}`] = devices({ rule })
}

const refused: readonly (readonly [Training, RegExp])[] = [
  [digits({ privacy: { ...privacy, noiseBy: 'tree' }, isPrivate }), /noiseBy needs single/],
  [digits({ strategy: 'fedbuff', privacy }), /strategy fedbuff cannot be combined with privacy/],
  [digits({ isPrivate, rule: 'median' }), /isPrivate with rule median needs workers 9 or more/],
  [digits({ hasSecondServer: true, rule: 'median' }), /rule needs single.*hasSecondServer/],
  [digits({ hasSecondServer: true, isPrivate }), /hasSecondServer cannot be combined/],
  [digits({ privacy: { ...privacy, noiseBy: 'coordinator' }, rule: 'krum' }), /noiseBy cannot be/],
  [ownModel({ isPrivate, rule: 'median' }), /isPrivate with rule median needs workers 9 or more/],
  [ownModel({ isPrivate, rule: 'krum', workers: 9 }), /rule krum needs workers 15 or more/],
  [ownModel({ isPrivate, rule: 'median', workers: 9, sumBits: 32 }), /without a robust rule/],
  [ownModel({ isPrivate, weightMax: 1 }), /weightMax needs single/],
  [tables({ isPrivate, rule: 'median' }), /isPrivate with rule median needs workers 9 or more/],
  [tables({ sites: 4, rule: 'krum' }), /rule krum needs workers 5 or more/],
  [devices({ isPrivate } as object), /isPrivate/],
  [devices({ rule: 'mode' as 'median' }), /rule must be one of/],
]

for (const [name, training] of Object.entries({ ...undefended, ...hiding, ...againstLies }))
  test(`${name}: the training outlasts a lost worker and a restart`, slow, async () => {
    const quality = await trainThroughFaults(training, name in againstLies)
    assert.ok(quality > 0.5, `the quality is ${quality}`)
  })

for (const [name, training] of Object.entries(undefended))
  test(`${name}: without a defence, the same liar ruins the model`, slow, async () => {
    const quality = await trainThroughFaults(training, true)
    assert.ok(quality < 0.5, `the quality is ${quality}`)
  })

test('a combination that cannot work is refused by name', slow, () =>
  withCast(0, async ({ chief }) => {
    for (const [{ coordinate }, message] of refused)
      await assert.rejects(coordinate(chief, { store: memoryStore(), onRound() {} }), {
        code: 'LEARNING_OPTION_INVALID',
        message,
      })
  }),
)

test('a device leaves when its budget is spent, and gets none back by a restart', slow, () =>
  withCast(1, async ({ chief, workers: [phone] }) => {
    const [sessionId, rounds] = ['test', [] as number[]]
    const terms = { maxRounds: 9, roundTimeoutSec: 60, targetParticipants: 1, minParticipants: 1 }
    // The coordinator refuses an update that tells its five examples.
    const model = { weights: new Float32Array(1), config: { examplesMax: 1 } }
    runSession(chief.agent, { ...chief.ports, ...terms, ...model, sessionId }).catch(() => {})
    // By Balle and Wang (2018), two rounds with this noise cost 6.6, and three 8.4.
    const budget = { clip: 1, noise: 1, epsilon: 7.5, store: memoryStore() }
    const train = (_: Float32Array, { round }: { round: number }) => {
      rounds.push(round)
      return { weights: Float32Array.of(Number.NaN), examples: 5 }
    }
    const options = { ...phone!.ports, ...budget, sessionId, coordinator: chief.agent.id, train }
    await assert.rejects(joinSession(phone!.agent, { ...options, noise: 0 }), /epsilon needs/)
    const { store: _store, ...storeless } = options
    await assert.rejects(joinSession(phone!.agent, storeless), /give it a store/)
    for (const _ of ['start', 'restart'])
      await assert.rejects(joinSession(phone!.agent, options), /exceed the budget/)
    assert.deepEqual(rounds, [1, 2])
  }),
)

const random = new SeededRandom(1)
const everywhere = (change: (honest: number) => number): Lie => ({
  answer: (all) => all.map(change),
})
const siteLies: Record<string, Lie> = {
  'huge numbers': everywhere(() => 1e99),
  'reversed numbers': everywhere((honest) => -1e6 * honest),
  zeros: everywhere(() => 0),
  'random numbers': everywhere(() => (random.unit() - 0.3) * 10 ** (12 * random.unit() - 6)),
  'rows that no rank reaches': {
    answer: (all, { kind, numbers }) =>
      kind === 'ranks' ? all.map((_, at) => (numbers[5 * at + 4]! >= 2e30 ? 1e9 : 0)) : all,
  },
  'false scores': { answer: (all, { kind }) => (kind === 'scores' ? all.fill(1e9) : all) },
  'invented labels': { cells: { town: 'Atlantis', y: 'YES' } },
  'text among numbers': { cells: { size: 'large' } },
  'far values': { cells: { size: 1e25 } },
  'a column too many': { cells: { extra: 1 } },
  'a missing column': { columns: ['y'] },
  'another version': { presence: { version: 99 } },
  'a fault': { status: { state: 'failed', detail: 'none' } },
  NaN: everywhere(() => Number.NaN),
  'short answers': { answer: (all) => all.subarray(1) },
  refusals: { answer: () => Promise.reject(new Refusal('no')) },
  'progress without end': {
    answer: () => new Promise(() => {}),
    status: { state: 'busy' },
  },
}

for (const [name, lie] of Object.entries(siteLies))
  test(`tables withstand one site of five that sends ${name}`, slow, () =>
    withCast(5, async (cast) => {
      const training = tables({ sites: 5, rule: 'trimmed-mean' }, lie, requireHonestReport)
      startWorkers(training, cast, true)
      const quality = await training.coordinate(cast.chief, { store: memoryStore(), onRound() {} })
      assert.ok(quality > 0.9, `the quality is ${quality}`)
    }),
  )

for (const name of ['zeros', 'huge numbers', 'random numbers'])
  test(`tables withstand one site of three that sends ${name}`, slow, () =>
    withCast(3, async (cast) => {
      const training = tables({ sites: 3, rule: 'median' }, siteLies[name])
      startWorkers(training, cast, true)
      assert.ok(
        (await training.coordinate(cast.chief, { store: memoryStore(), onRound() {} })) > 0.9,
      )
    }),
  )

test('with a robust rule, a site stays although it alone has a class or a text', slow, () =>
  withCast(3, async (cast) => {
    const firstCells = [{ y: 'maybe' }, { size: '<1' }]
    const training = tables({ sites: 3, rule: 'median' }, { firstCells }, ({ report }) =>
      assert.match(`${report.warnings}`, /at worker-0, the training leaves out 1 of 200 rows/),
    )
    startWorkers(training, cast, true)
    await training.coordinate(cast.chief, { store: memoryStore(), onRound() {} })
  }),
)

test('a training on tables does not go on without its privacy account', slow, () =>
  withCast(1, async (cast) => {
    const [training, store, other] = [
      tables({ sites: 1, epsilon: 20 }),
      memoryStore(),
      memoryStore(),
    ]
    startWorkers(training, cast, false)
    await assert.rejects(training.coordinate(cast.chief, { store, onRound: cast.chief.stop }))
    await saveCheckpoint(other, (await loadCheckpoint(store))!)
    await cast.chief.stop()
    await assert.rejects(
      training.coordinate(await cast.restart(), { store: other, onRound() {} }),
      /account .* is missing/,
    )
  }),
)

function requireHonestReport({ report: { schema, quality } }: TableOutcome): void {
  const [size, ...others] = schema.inputs
  assert.ok(
    size?.kind === 'number' && Math.abs(size.mean - 125) < 2 && Math.abs(size.scale - 14.4) < 1,
  )
  assert.ok(size.range![0] > 0 && size.range![1] < 250, `the range is ${size.range}`)
  assert.deepEqual(others, [{ kind: 'category', name: 'town', categories: ['Graz', 'Lyon'] }])
  assert.deepEqual(
    quality?.classes?.map(({ name }) => name),
    ['no', 'yes'],
  )
  const { accuracy = 0, loss = 0 } = quality!.metrics
  assert.ok(
    accuracy > 0.9 && accuracy <= 1 && loss > 0 && loss < 0.4 && quality!.rows < 600,
    JSON.stringify(quality),
  )
}

function startWorkers(
  { work }: Training,
  { chief, workers }: Pick<Cast, 'chief' | 'workers'>,
  hasLiar: boolean,
): void {
  for (const [place, worker] of workers.entries())
    work(worker, { coordinator: chief.agent.id, place, isLiar: hasLiar && place === 0 }).catch(
      () => {},
    )
}

function trainThroughFaults(training: Training, hasLiar: boolean): Promise<number> {
  return withCast(training.workers, async ({ chief, workers, restart }) => {
    startWorkers(training, { chief, workers }, hasLiar)
    const announced: number[] = []
    const onRound = (round: number) => {
      announced.push(round)
      if (round === 1) void workers[1]!.stop()
      if (round === 2) void chief.stop()
    }
    const run = { store: memoryStore(), onRound }
    await assert.rejects(training.coordinate(chief, run), { name: 'AbortError' })
    await chief.stop()
    const quality = await training.coordinate(await restart(), run)
    assert.deepEqual(announced, training.endsEarly ? [1, 2] : [1, 2, 3])
    return quality
  })
}
