// Applies a model to the rows of a table, batch by batch. The columns are found by their names.

import { is } from '@myelin/base/options'
import {
  type BatchOptions,
  columnName,
  type RowBatch,
  refusal,
  respellings,
  type Table,
  tableOfRows,
} from '@myelin/tables'
import { checkOptions } from '../../errors.ts'
import { vectorBackend } from '../../models/vector-backend.ts'
import { layersOf, type Network } from '../../network.ts'
import { shiftsOf } from '../class-weights.ts'
import {
  expand,
  inputCount,
  inputNames,
  outputCount,
  type TableSchema,
  type TargetColumn,
} from '../schema.ts'
import { requireDenseForm, type TableModel } from '../table-model.ts'
import { batchCoder, readingFor, withInputNames } from './batch-coder.ts'

/** So many rows are computed at once: with the widest layer, they take 4 MiB. */
const rowsAtOnce = 256
/** What 32-bit floats can tell. */
const floatDigits = 7

/** What a model says about one row. */
export interface Prediction {
  /** A number, or a class as a table has it: the class 1 is a number too. */
  readonly prediction: number | string
  /** For classes, if you ask for them: one for each class of the schema, in that order. */
  readonly probabilities?: readonly number[]
}

/** Rows of a table with their predictions. */
export interface PredictedBatch extends RowBatch {
  readonly predictions: readonly Prediction[]
  /**
   * For each input of the schema, how many of these cells the model does not know: new categories, unreadable cells
   * that count as empty, and empty cells in a column that had none.
   * The former count as no category, and empty numbers as the mean.
   */
  readonly unknownCells: readonly number[]
  /** For each input, how many of these numbers and dates lie far outside those of the training. */
  readonly farCells: readonly number[]
}

/** Options of `predict`. */
export interface PredictOptions extends Pick<BatchOptions, 'keepsTexts' | 'signal'> {
  readonly hasProbabilities?: boolean
}

/**
 * Reads a table in a stream and yields its rows with their predictions. Its columns may have any order and letter case,
 * and those that the model does not use are copied. Throws `LEARNING_DATASET_INVALID` for a text where a number belongs, and for a
 * missing column.
 */
export async function* predict(
  { schema, network }: TableModel,
  table: Table,
  options: PredictOptions = {},
): AsyncGenerator<PredictedBatch> {
  checkOptions('predict', options, {
    hasProbabilities: is.flag,
    signal: is.signal,
    keepsTexts: is.flag,
  })
  yield* predictBy({ schema, rowsAtOnce, score: forwardPass(network) }, table, options)
}

/** Computes the outputs of a model, here or elsewhere. */
export interface Scorer {
  readonly schema: TableSchema
  readonly rowsAtOnce: number
  /** Takes and returns the numbers row by row. Both are valid until the next call. `lines` has the line of each row. */
  score(
    inputs: Float32Array,
    rows: number,
    lines: readonly number[],
  ): Float32Array | Promise<Float32Array>
}

/** Does what `predict` does, with the outputs of a scorer. */
export async function* predictBy(
  { schema, rowsAtOnce, score }: Scorer,
  given: Table,
  { hasProbabilities = false, ...options }: PredictOptions = {},
): AsyncGenerator<PredictedBatch> {
  const table = withInputNames(schema, given)
  const code = batchCoder(schema, table)
  const read = outputReader(schema.target, hasProbabilities)
  const [stride, width] = [schema.inputs.length, outputCount(schema)]
  const inputs = new Float32Array(rowsAtOnce * inputCount(schema))
  const reading = { ...options, ...readingFor(schema), copiesOthers: true }
  for await (const whole of table.batches(reading)) {
    const { codes, ...counts } = code(whole)
    const { texts: _, ...batch } = whole
    const predictions: Prediction[] = []
    for (let first = 0; first < batch.rows.length; first += rowsAtOnce) {
      const count = Math.min(rowsAtOnce, batch.rows.length - first)
      expand(schema, { codes: codes.subarray(first * stride), count, stride }, inputs)
      const outputs = await score(inputs, count, batch.lines.slice(first, first + count))
      for (let row = 0; row < count; row += 1) {
        const one = read(outputs.subarray(row * width, (row + 1) * width))
        if (one === undefined) {
          const place = { name: table.name, line: batch.lines[first + row] }
          throw refusal(place, 'the model overflows for this row. Check its numbers.')
        }
        predictions.push(one)
      }
    }
    yield { ...(options.keepsTexts ? whole : batch), predictions, ...counts }
  }
}

/**
 * Does what `predict` does for objects such as `{ age: 52, ward: 'north' }`. Write `null` for an empty cell: a column
 * that no object has counts as missing, because its name is probably misspelt.
 */
export async function predictRows(
  model: TableModel,
  rows: Iterable<object>,
  options: Omit<PredictOptions, 'keepsTexts'> = {},
): Promise<Prediction[]> {
  checkOptions('predictRows', options, {
    signal: is.signal,
    hasProbabilities: is.flag,
  })
  const inputsOf = inputPicker(model.schema)
  // What is no object is left for `tableOfRows` to refuse.
  const objects = [...rows].map((row) =>
    Object(row) === row && !Array.isArray(row) ? inputsOf(row) : row,
  )
  if (objects.length === 0) return []
  const all: Prediction[] = []
  for await (const { predictions } of predict(model, tableOfRows('rows', objects), options))
    for (const one of predictions) all.push(one)
  return all
}

/** Each object may spell its keys in its own way. Other fields may hold anything. */
function inputPicker(schema: TableSchema): (row: object) => object {
  const names = inputNames(schema)
  const used = new Set(names)
  return (row) => {
    const entries = Object.entries(row)
    const columns = entries.map(([key]) => columnName(key))
    const renamed = respellings({ name: 'rows', columns }, names, [schema.target.name])
    const named = entries.map(
      ([key, value], at) => [renamed.get(columns[at]!) ?? key, value] as const,
    )
    return Object.fromEntries(named.filter(([key]) => used.has(columnName(key))))
  }
}

/** A class as the cell that it was made of. */
export function classCell(label: string): number | string {
  const number = Number(label)
  return Number.isFinite(number) && `${number}` === label ? number : label
}

/** The result of the function is valid until its next call. */
function forwardPass(network: Network): (inputs: Float32Array, rows: number) => Float32Array {
  const { weights } = network
  const { shape, activation } = requireDenseForm(network)
  const layers = layersOf(shape)
  const buffers = layers.map(({ outputs }) => new Float32Array(rowsAtOnce * outputs))
  return (first, rows) =>
    layers.reduce((a, { inputs: inner, outputs: columns, matrixAt, biasAt }, index) => {
      const values = index > 0 ? rows * inner : 0
      if (activation === 'square') for (let at = 0; at < values; at += 1) a[at]! *= a[at]!
      else for (let at = 0; at < values; at += 1) if (a[at]! < 0) a[at] = 0
      const out = buffers[index]!
      const biases = weights.subarray(biasAt, biasAt + columns)
      for (let row = 0; row < rows; row += 1) out.set(biases, row * columns)
      const b = weights.subarray(matrixAt, biasAt)
      vectorBackend.multiply({ a, b, out, rows, inner, columns, adds: true })
      return out
    }, first)
}

/** Returns undefined for outputs that are not finite. */
type OutputReader = (outputs: Float32Array) => Prediction | undefined

function outputReader(target: TargetColumn, hasProbabilities: boolean): OutputReader {
  if (target.kind === 'number')
    return (outputs) => {
      const value = target.mean + target.scale * outputs[0]!
      if (!Number.isFinite(value)) return undefined
      // A value far from 0 with a small spread, such as a time, needs more digits.
      const more = Math.max(0, Math.ceil(Math.log10(Math.abs(value) / target.scale)))
      return { prediction: Number(value.toPrecision(Math.min(17, floatDigits + more))) }
    }
  const cells = target.classes.map(classCell)
  const shifts = shiftsOf(target)
  return (outputs) => {
    let best = 0
    for (let at = 0; at < outputs.length; at += 1) {
      if (!Number.isFinite(outputs[at])) return undefined
      if (outputs[at]! > outputs[best]!) best = at
    }
    const prediction = cells[best]!
    if (!hasProbabilities) return { prediction }
    const powers = Array.from(outputs, (score, at) =>
      Math.exp(score - outputs[best]! - shifts[at]!),
    )
    const sum = powers.reduce((a, b) => a + b)
    const probabilities = powers.map((power) => Number((power / sum).toPrecision(floatDigits)))
    return { prediction, probabilities }
  }
}
