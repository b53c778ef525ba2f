// What a training says about its model, above all with a rare class.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tablePlanOf } from '../../../src/feature/tables/table-plan.ts'
import { withDecision } from '../../../src/tables/class-weights.ts'
import { predictRows, reportLines, reportPage, type TableModel } from '../../../src/tables/index.ts'
import { Learner } from '../../../src/tables/training/learner.ts'
import { addScore, qualityOf, scoreLength } from '../../../src/tables/training/scores.ts'
import { SparseRows } from '../../../src/tables/training/sparse-rows.ts'
import {
  biasWarnings,
  qualityWarnings,
  withVerdict,
} from '../../../src/tables/use/report-verdict.ts'
import { report } from '../use/samples.ts'
import { madeUp, planned, trained } from './sites.ts'

const slow = { tags: ['slow'] }
const riskOf = (x: number) => 1 / (1 + Math.exp(3 - 0.8 * x))
const rare = (rows: number) =>
  madeUp('t', rows, (random) => {
    const x = random.normal()
    return { x, y: Number(random.unit() < riskOf(x)) }
  })

async function assertAtOne(model: TableModel, prediction: number): Promise<void> {
  const [one] = await predictRows(model, [{ x: 1 }], { hasProbabilities: true })
  assert.equal(one!.prediction, prediction)
  assert.ok(Math.abs(one!.probabilities![1]! - riskOf(1)) < 0.02, `${one!.probabilities}`)
}

test('AUC, recall and precision follow their definitions', slow, () => {
  const target = { kind: 'classes', name: 'y', classes: ['no', 'yes'] } as const
  // In three of the four pairs, the row of "yes" has the higher probability. One row is above a half.
  const codes = Float32Array.from(
    [0.1, 0.4, 0.35, 0.8].flatMap((chance, at) => [Math.log(chance / (1 - chance)), at >> 1]),
  )
  const inputs = [{ kind: 'number', name: 'x', mean: 0, scale: 1, hasGaps: false }] as const
  const learner = new Learner(new SparseRows({ inputs, target }))
  learner.rows.read({ codes, count: 4, stride: 2 })
  learner.setWeights(Float64Array.of(0, 1, 0, 0))
  learner.measure()
  const score = new Float64Array(scoreLength(target))
  addScore(score, target, { learner, first: learner })
  assert.deepEqual(qualityOf(score, target)?.classes, [
    { name: 'no', rows: 2, recall: 1, precision: 2 / 3, auc: 0.75 },
    { name: 'yes', rows: 2, recall: 0.5, precision: 1, auc: 0.75 },
  ])
})

test('a model that finds nobody says so in the terminal, the page and JSON', slow, async () => {
  const { model, quality } = await trained([rare(3000)], { activation: 'none' })
  const whole = withVerdict({ ...report, schema: model.schema, quality: quality! })
  for (const text of [reportLines(whole).join(), reportPage(whole), JSON.stringify(whole)])
    for (const part of [
      /no better than guessing/,
      /finds 0 of \d+ rows/,
      /recall/,
      /a number with mean/,
    ])
      assert.match(text, part)
})

test('only a model of noise is no better than guessing', slow, async () => {
  for (const targetOf of [Math.sign, Number])
    for (const signal of [0, 1]) {
      const table = madeUp('t', 500, (random) => {
        const x = random.normal()
        return { x, y: targetOf(signal * x + random.normal()) }
      })
      const { quality } = await trained([table], { activation: 'none' })
      assert.equal(/model is no better/.test(qualityWarnings(quality!).join()), signal === 0)
    }
})

test(
  'class weights and a threshold move the decision, and not the probabilities',
  slow,
  async () => {
    const { model, quality } = await trained([rare(8000)], {
      activation: 'none',
      decision: { kind: 'balanced' },
    })
    assert.ok(quality!.classes!.every(({ recall = 0 }) => recall > 0.5))
    await assertAtOne(model, 1)
    await assertAtOne(withDecision(model, { kind: 'threshold', label: '1', probability: 0.13 }), 0)
    await assertAtOne(withDecision(model, { kind: 'threshold', label: '0', probability: 0.93 }), 1)
    assert.throws(
      () => withDecision(model, { kind: 'weights', weights: [['yes', 2]] }),
      /classes are "0", "1"/,
    )
  },
)

test('with a budget, probabilities are right, or are not called so', slow, async () => {
  await assertAtOne((await trained([rare(12_000)], { epsilon: 8, rounds: 10 })).model, 0)
  const { schema } = await planned([rare(800)], {
    epsilon: 2,
    classes: ['0', '1'],
    categorical: ['y'],
  })
  assert.match(
    biasWarnings({ schema, privacy: { epsilon: 2, delta: 1e-5 } }).join(),
    /no calibrated/,
  )
})

test('with a budget, no class is invented', slow, async () => {
  const table = rare(1500)
  for (let turn = 0; turn < 20; turn += 1) {
    const { target } = (await planned([table], { epsilon: 3 })).schema
    assert.deepEqual(target.kind === 'classes' && target.classes, ['0', '1'])
  }
})

test('a class that was not measured does not pass for one that is found', () => {
  const classes = [
    { name: 'no', rows: 98, recall: 1 },
    { name: 'yes', rows: 2 },
  ]
  const metrics = { accuracy: 0.98 }
  assert.match(
    `${qualityWarnings({ rows: 100, metrics, guessing: metrics, classes })}`,
    /no better than guessing.*whether the model finds "yes"/,
  )
})

test('balanced weights favour a class that a budget hides', slow, async () => {
  const table = madeUp('t', 3000, (random, at) => ({
    x: random.normal(),
    y: at < 9 ? 'yes' : 'no',
  }))
  const {
    schema: { target },
    notes,
  } = await planned([table], { epsilon: 1, classes: ['no', 'yes'], decision: { kind: 'balanced' } })
  assert.ok(target.kind === 'classes' && target.weights![1]! > 10 * target.weights![0]!)
  assert.match(`${notes}`, /"yes" are too few to count/)
})

test('a misspelt class is refused before it costs a budget', () =>
  assert.throws(
    () => tablePlanOf({ target: 'y', classes: 'no,yes', threshold: 'Yes=0.1' }),
    /names "Yes"/,
  ))

test('the report of a site counts the rows without a target', slow, async () => {
  const { sites } = await planned([
    madeUp('t', 9, (_, at) => ({ x: at, y: ['EU', 'NA', 'AS'][at % 3] })),
  ])
  const site = await sites[0]!.report('t', { kind: 'scores', numbers: new Float64Array(4) })
  assert.match(
    `${withVerdict({ ...report, sites: [site] }).warnings}`,
    /leaves out 3 of 9 rows.*NA/,
  )
})
