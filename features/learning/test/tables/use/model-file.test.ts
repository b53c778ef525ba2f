import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createNetwork, networkFromFile, networkToFile, SeededRandom } from '@myelin/learning'
import { tableModelFromFile, tableModelToFile } from '../../../src/tables/use/model-file.ts'
import { networkTensors } from '../../../src/tensors/network-file.ts'
import { encodeSafetensors, safetensorsMetadata } from '../../../src/tensors/safetensors.ts'
import { numberSchema, randomModel, ruledSchema, schema, squareModel } from './samples.ts'

const model = randomModel(schema, [5])

function faultOf(bytes: Uint8Array): string {
  const read = tableModelFromFile(bytes)
  return read.ok ? 'it was read' : read.fault
}

function faultWith(changes: Readonly<Record<string, string>>): string {
  const metadata = { ...safetensorsMetadata(tableModelToFile(model)), ...changes }
  return faultOf(encodeSafetensors(networkTensors(model.network), metadata))
}

test('a model comes back from its file with its columns and its guarantee', () => {
  const hidden = { ...randomModel(numberSchema), privacy: { epsilon: 3, delta: 1e-5 } }
  for (const value of [model, hidden, randomModel(ruledSchema)]) {
    const bytes = tableModelToFile(value)
    assert.deepEqual(tableModelFromFile(bytes), { ok: true, value })
    assert.deepEqual(networkFromFile(bytes), { ok: true, value: value.network })
  }
})

test('other files are named as what they are', () => {
  const fileOf = (shape: number[]) => networkToFile(createNetwork(shape, new SeededRandom(1)))
  assert.match(faultOf(fileOf([784, 10])), /pictures of digits/)
  assert.match(faultOf(fileOf([4, 2])), /not the columns of a table/)
  assert.match(faultOf(new TextEncoder().encode('age,ward\n1,2\n')), /not a safetensors file/)
  assert.match(faultOf(tableModelToFile(model).subarray(0, -1)), /cut short/)
  assert.match(faultWith({ table_model: '4', schema: 'other' }), /format 4, which is newer/)
})

test('only a model with squares has format 2, and other layers are refused by name', () => {
  const squares = squareModel(schema, 5)
  const file = tableModelToFile(squares)
  assert.deepEqual(tableModelFromFile(file), { ok: true, value: squares })
  const formats = [file, tableModelToFile(model)].map((one) => safetensorsMetadata(one).table_model)
  assert.deepEqual(formats, ['2', '1'])
  const network = { ...squares.network, model: 'dense:5 gelu dense:3' }
  assert.throws(() => tableModelToFile({ schema, network }), /gelu.* are not dense ones/)
})

test('a model with rules that older versions would ignore has format 3', () => {
  assert.equal(safetensorsMetadata(tableModelToFile(randomModel(ruledSchema))).table_model, '3')
})

test('damaged metadata is refused', () => {
  const [age, ward, ...rest] = schema.inputs
  const schemas = [
    null,
    { ...schema, inputs: [age, ward] },
    { ...schema, inputs: [{ ...age, scale: 0 }, ward, ...rest] },
    { ...schema, inputs: [{ ...age, mean: null }, ward, ...rest] },
    { ...schema, inputs: [{ ...age, name: 'dose' }, ward, ...rest] },
    { ...schema, inputs: [age, { ...ward, categories: ['a', 'b', 'true', 'TRUE'] }, ...rest] },
    { ...schema, target: { ...schema.target, classes: [1, 2, 3] } },
    numberSchema,
    ...[{ range: [2, 1] }, { date: { order: 'any' } }, { marker: '-' }].map((rule) => ({
      ...schema,
      inputs: [{ ...age, ...rule }, ward, ...rest],
    })),
    { ...schema, target: { ...schema.target, weights: [1, 0, 1] } },
    { ...schema, rules: { missing: [1] } },
  ]
  for (const one of schemas) assert.match(faultWith({ schema: JSON.stringify(one) }), /damaged/)
  assert.match(faultWith({ table_model: 'x' }), /damaged/)
  assert.match(faultWith({ privacy: '{"epsilon":3}' }), /damaged/)
})

test('a model that could not be read again is not saved', () => {
  const broken = randomModel(schema)
  broken.network.weights[0] = Number.NaN
  assert.throws(() => tableModelToFile(broken), { code: 'LEARNING_WEIGHTS_INVALID' })
})
