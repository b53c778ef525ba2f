// The scores of CKKS beside those of plain arithmetic, and the models that it refuses.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { lineModel, modelOf, plainScores } from '@myelin/fixtures/learning/inference-models'
import { createNetwork, SeededRandom } from '@myelin/learning'
import type { TableModel } from '@myelin/learning/tables'
import { circuitOf } from '../src/ckks/circuit.ts'
import { keysOf, rowsOf } from '../src/ckks/layout.ts'
import { frameAnswer, frameKey, frameQuery } from '../src/ckks/seal-form.ts'
import { ckksTasks } from '../src/ckks/tasks.ts'

const slow = { tags: ['slow'] }

/** Fills a query. Every other row has the greatest norm, along the weights of a unit, where values grow most. */
async function compare(shape: readonly number[], model: TableModel): Promise<void> {
  const circuit = circuitOf(model)
  const { layout, normMax } = circuit
  const { weights } = model.network
  const random = new SeededRandom(1)
  const rows = Array.from({ length: rowsOf(layout) }, (_, at) => {
    if (at % 2 === 1) return Float32Array.from({ length: layout.inputs }, () => random.normal())
    const unit = (at / 2) % shape[1]!
    const along = Float32Array.from(
      { length: layout.inputs },
      (_, from) => weights[from * shape[1]! + unit]! || 1,
    )
    const factor = normMax / Math.hypot(...along)
    return along.map((weight) => weight * factor)
  })
  const tasks = ckksTasks(circuit)
  for (const part of keysOf(layout).keys())
    await tasks.keep({ client: '', part, key: frameKey(layout, part, await tasks.key(part))! })
  const query = frameQuery(
    layout,
    await tasks.encrypt(Float32Array.from(rows.flatMap((row) => [...row]))),
  )!
  const answer = frameAnswer(layout, (await tasks.answer({ client: '', query })) as Uint8Array)!
  const scores = (await tasks.decrypt({ answer, rows: rows.length }))!
  const wanted = rows.flatMap((row) => plainScores(shape, weights, row))
  assert.equal(scores.length, wanted.length)
  for (const [at, want] of wanted.entries()) {
    const score = scores[at]!
    // Like those of the plain model, scores are 32-bit floats.
    assert.ok(Math.abs(score - want) < 1e-4 + Math.abs(want) * 2 ** -24, `${score} for ${want}`)
    assert.equal(score, Math.fround(Number(score.toFixed(5))), 'the noise is cut off')
  }
}

for (const shape of [
  [1, 1],
  [3, 20],
  [64, 10],
  [700, 3],
  [5, 16, 1],
  [70, 16, 10],
  [9, 3, 40],
])
  test(
    `the layers ${shape.join('-')} give the plain scores up to the edge of their range`,
    slow,
    () => compare(shape, modelOf(shape)),
  )

for (const factor of [0, 4])
  test(`weights that are ${factor} times as large give the plain scores`, slow, async () => {
    const { schema, network } = modelOf([6, 4, 2])
    const weights = network.weights.map((weight) => weight * factor)
    await compare([6, 4, 2], { schema, network: { ...network, weights } })
  })

test('other activations, too many units and huge weights are refused with a remedy', () => {
  const { schema } = lineModel
  const refuses = (network: TableModel['network'], message: RegExp) =>
    assert.throws(() => circuitOf({ schema, network }), { code: 'INFERENCE_MODEL_UNFIT', message })
  const random = new SeededRandom(1)
  refuses(
    createNetwork([2, 4, 1], random),
    /activation relu; train the model with --activation square/,
  )
  refuses(createNetwork([2, 1], random, 'dense:4 gelu dense:1'), /gelu.*--activation square/)
  refuses(modelOf([2, 129, 1]).network, /2-129-1 are too large/)
  refuses({ shape: [2, 1], weights: Float32Array.of(1e5, 1, 0) }, /weights are too large/)
  refuses({ shape: [2, 1], weights: Float32Array.of(1, 1, 3e5) }, /weights are too large/)
})
