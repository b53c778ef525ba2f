// Draws the samples of a challenge from a table, without replacement and in one pass (Vitter's algorithm R).

import type { Random } from '@myelin/base'
import {
  batchCoder,
  coderOf,
  expand,
  inputCount,
  inputNames,
  readingFor,
  refusal,
  withColumnNames,
} from '@myelin/learning/scoring'
import type { Table, TableSchema } from '@myelin/learning/tables'
import { quantiseInput } from './quantise.ts'
import { noClass, type Sample } from './statement.ts'

interface Drawing {
  readonly schema: TableSchema
  readonly count: number
  readonly random: Random
  readonly signal?: AbortSignal | undefined
}

/** Rows without a label are left out. A class that the model lacks counts against it. Throws `LEARNING_DATASET_INVALID`. */
export async function drawSamples(
  given: Table,
  { schema, count, random, signal }: Drawing,
): Promise<Sample[]> {
  const table = withColumnNames(given, [...inputNames(schema), schema.target.name])
  const code = batchCoder(schema, table)
  const labelAt = table.columns.indexOf(schema.target.name)
  const place = { name: table.name, column: schema.target.name }
  if (labelAt < 0) throw refusal(place, 'the model predicts this column, and the table lacks it.')
  const classOf = coderOf(schema.target)
  const stride = schema.inputs.length
  const inputs = new Float32Array(inputCount(schema))
  const samples: Sample[] = []
  let seen = 0
  for await (const batch of table.batches({ ...readingFor(schema, schema.target.name), signal })) {
    const { codes } = code(batch)
    // With 64 bits, the bias of the remainder cannot be noticed.
    const lots = new BigUint64Array(random.fill(new Uint8Array(8 * batch.rows.length)).buffer)
    for (const [row, cells] of batch.rows.entries()) {
      const cell = cells[labelAt] ?? null
      if (cell === null) continue
      const at = seen < count ? seen : Number(lots[row]! % BigInt(seen + 1))
      seen += 1
      if (at >= count) continue
      expand(schema, { codes: codes.subarray(row * stride), count: 1, stride }, inputs)
      const label = classOf(cell, batch.texts?.[row]?.[labelAt]) as number
      samples[at] = {
        inputs: Array.from(inputs, quantiseInput),
        label: label < 0 ? noClass : label,
      }
    }
  }
  if (seen === 0) throw refusal(place, 'no row has a class.')
  return samples
}
