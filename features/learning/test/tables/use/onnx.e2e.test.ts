// ONNX Runtime as the judge: from the file and the cells alone, it predicts what Myelin predicts.

import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { SeededRandom } from '@myelin/learning'
import { patientMs, runTool } from '@myelin/testkit'
import { predictRows, type TableSchema, tableModelToOnnx } from '../../../src/tables/index.ts'
import { numberSchema, randomModel, ruledSchema, schema, squareModel } from './samples.ts'

/** Prints the names of the inputs, and the outputs. */
const program = `
import json, sys
import numpy as np
import onnxruntime
session = onnxruntime.InferenceSession(sys.argv[1])
columns = json.load(open(sys.argv[2], encoding="utf-8"))
feed = {
    one.name: np.array(cells, object if one.type == "tensor(string)" else np.float64)
    for one, cells in zip(session.get_inputs(), columns)
}
print(json.dumps([list(feed), *(output.tolist() for output in session.run(None, feed))]))
`
const { code } = await runTool('python3', ['-c', 'import onnxruntime']).catch(() => ({ code: 1 }))
const skip = code !== 0 && 'onnxruntime for Python is not installed'

const random = new SeededRandom(2)
const columns = [
  [null, 20, 47.5, 61, 88, 1e300],
  ['north', 'süd', '', '3', '3.0', 'moon'],
  [null, 0.1, 0.7, -2],
  ['True', 'TRUE', 'false', '', 'maybe'],
  [null, 1_704_065_400, 1_709_164_800, 1_690_000_123],
].map((cells) => Array.from({ length: 300 }, () => cells[random.below(cells.length)]))
const oddNames = ['prediction', 'step.1', 'prediction_', 'größe (cm)']
const odd: TableSchema = {
  ...schema,
  inputs: schema.inputs.map((input, at) => ({ ...input, name: oddNames[at]! })),
}

const trials = [
  { title: 'a network for classes', model: randomModel(schema, [16, 8]) },
  { title: 'a network with squares', model: squareModel(schema, 5) },
  { title: 'a linear model for a number', model: randomModel(numberSchema) },
  { title: 'bins, dates, markers and class weights', model: randomModel(ruledSchema, [16]) },
  { title: 'columns with the names of its outputs', model: randomModel(odd) },
]

for (const { title, model } of trials)
  test(`ONNX Runtime gives the same answers for ${title}`, { skip }, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'myelin-onnx-'))
    t.after(() => rm(folder, { recursive: true, force: true }))
    const files = [join(folder, 'model.onnx'), join(folder, 'columns.json')] as const
    await writeFile(files[0], tableModelToOnnx(model))
    await writeFile(files[1], JSON.stringify(columns))
    const options = { timeoutMs: patientMs(180_000) }
    const { stdout, stderr } = await runTool('python3', ['-c', program, ...files], options)
    assert.notEqual(stdout, '', stderr)
    const [inputs, predictions, probabilities] = JSON.parse(stdout)
    const names = [...new Set(model.schema.inputs.map(({ name }) => name))]
    assert.deepEqual(
      inputs,
      names.map((name) => (name === 'prediction' ? 'prediction__' : name)),
    )
    const rows = columns[0]!.map((_, row) =>
      Object.fromEntries(names.map((name, at) => [name, columns[at]![row]])),
    )
    const ours = await predictRows(model, rows, { hasProbabilities: true })
    for (const [row, one] of ours.entries()) {
      if (typeof one.prediction === 'string') assert.equal(predictions[row], one.prediction)
      else assertClose(predictions[row], one.prediction)
      for (const [at, chance] of one.probabilities?.entries() ?? [])
        assertClose(probabilities[row][at], chance)
    }
  })

function assertClose(theirs: number, ours: number): void {
  assert.ok(Math.abs(theirs - ours) < 1e-5 * (1 + Math.abs(ours)), `${theirs} and ${ours}`)
}
