import assert from 'node:assert/strict'
import { test } from 'node:test'
import { predict, predictRows, type TableModel, tableOfRows } from '../../../src/tables/index.ts'
import { daysModel, outcomeModel, randomModel, schema } from './samples.ts'

const row = { smokes: true, dose: 0.5, ward: '3', age: 50 }

async function valuesOf(model: TableModel, rows: object[]): Promise<unknown[]> {
  return (await predictRows(model, rows)).map(({ prediction }) => prediction)
}

test('columns are found by name, and other columns do not matter', async () => {
  const rows = [
    { ...row, age: 60, id: 'a', days: 1 },
    { ...row, ward: 'north' },
    { ...row, age: null },
  ]
  assert.deepEqual(await valuesOf(daysModel, rows), [120, 120, 140])
  assert.deepEqual(await valuesOf(daysModel, []), [])
})

test('columns match in any letter case, and an exact name wins', async () => {
  const loud = { SMOKES: true, Dose: 0.5, Ward: '3', AGE: 60 }
  const rows = [loud, { ...row, age: 60, Age: 'x', AGE: [] }, { ...row, age: 60 }]
  assert.deepEqual(await valuesOf(daysModel, rows), [120, 120, 120])
  const [batch] = await Array.fromAsync(
    predict(daysModel, tableOfRows('t', [{ ...loud, AGE: '60.0' }])),
  )
  assert.deepEqual([batch?.predictions, batch?.rows[0]?.[3]], [[{ prediction: 120 }], 60])
})

test('a column is not guessed among several, and the target stands for no input', async () => {
  const { age: _, ...others } = row
  const unclear = /unclear whether "Age" or "AGE" is the column "age"/
  const twice = [{ ...others, Age: 1, AGE: 2 }]
  await assert.rejects(valuesOf(daysModel, twice), unclear)
  await assert.rejects(Array.fromAsync(predict(daysModel, tableOfRows('t', twice))), unclear)
  const target = { ...daysModel.schema.target, name: 'Age' }
  const model = { ...daysModel, schema: { ...daysModel.schema, target } }
  await assert.rejects(valuesOf(model, [{ ...others, Age: 1 }]), /"age" is missing/)
})

test('a class comes back as the table had it, with probabilities if they are asked for', async () => {
  const rows = [
    { ...row, age: 40 },
    { ...row, age: 60 },
    { ...row, ward: 'süd' },
  ]
  assert.deepEqual(await valuesOf(outcomeModel, rows), ['well', 'ill', '=1+1'])
  const target = { kind: 'classes', name: 'outcome', classes: ['0', '007', '1.5'] } as const
  const numbered = { ...outcomeModel, schema: { ...schema, target } }
  assert.deepEqual(await valuesOf(numbered, rows), [0, '007', 1.5])
  // The softmax of 1, -1 and 0.
  assert.deepEqual(await predictRows(outcomeModel, rows.slice(0, 1), { hasProbabilities: true }), [
    { prediction: 'well', probabilities: [0.665241, 0.09003057, 0.2447285] },
  ])
})

test('a number far from zero keeps the digits that tell rows apart', async () => {
  const target = { kind: 'number', name: 'time', mean: 1.7e12, scale: 2 } as const
  const model = { ...daysModel, schema: { ...schema, target } }
  assert.deepEqual(await valuesOf(model, [{ ...row, age: 52.5 }]), [1_700_000_000_000.5])
})

test('the prediction of a row does not depend on the rows around it', async () => {
  const model = randomModel(daysModel.schema, [7, 5])
  const rows = Array.from({ length: 600 }, (_, at) => ({ ...row, age: at % 7 ? at / 9 : null }))
  const all = await valuesOf(model, rows)
  for (const at of [0, 255, 256, 599])
    assert.deepEqual(await valuesOf(model, [rows[at]!]), [all[at]])
})

test('new categories and unexpected empty cells are counted', async () => {
  const rows = [
    { ...row, ward: 'moon', smokes: 'TRUE' },
    { age: null, ward: null, dose: null, smokes: null },
  ]
  const { value: batch } = await predict(daysModel, tableOfRows('rows', rows)).next()
  assert.deepEqual(batch?.unknownCells, [0, 1, 1, 1])
})

test('a missing column, a text for a number and an overflow are refused with their place', async () => {
  await assert.rejects(predictRows(daysModel, [{ aeg: 1, ward: 'north', smokes: true }]), {
    code: 'LEARNING_DATASET_INVALID',
    message: /^rows: the columns "age", "dose" are missing/,
  })
  const text = /rows, line 2, column "dose": "high" is not a number/
  await assert.rejects(predictRows(daysModel, [row, { ...row, dose: 'high' }]), text)
  for (const model of [randomModel(schema), randomModel(daysModel.schema)]) {
    model.network.weights.fill(3e38)
    await assert.rejects(predictRows(model, [row]), /line 1: the model overflows/)
  }
})
