// Models and reports that no training has made.

import { createNetwork, SeededRandom } from '@myelin/learning'
import { inputCount, outputCount, type TableSchema } from '../../../src/tables/schema.ts'
import { denseNetwork, type TableModel } from '../../../src/tables/table-model.ts'
import type { TableReport } from '../../../src/tables/table-report.ts'

export const schema: TableSchema = {
  inputs: [
    { kind: 'number', name: 'age', mean: 50, scale: 10, hasGaps: true },
    { kind: 'category', name: 'ward', categories: ['north', 'süd', '', '3'] },
    { kind: 'number', name: 'dose', mean: 0.5, scale: 0.25, hasGaps: false },
    { kind: 'category', name: 'smokes', categories: ['True', 'False'] },
  ],
  target: { kind: 'classes', name: 'outcome', classes: ['well', 'ill', '=1+1'] },
}

export const numberSchema: TableSchema = {
  inputs: schema.inputs,
  target: { kind: 'number', name: 'days', mean: 100, scale: 20 },
}

/** It has every rule that an ONNX graph follows. */
export const ruledSchema: TableSchema = {
  inputs: [
    {
      kind: 'number',
      name: 'age',
      mean: 50,
      scale: 10,
      hasGaps: true,
      marker: 61,
      range: [30, 80],
      isCut: true,
      edges: [35, 45, 70],
      bound: 1,
    },
    ...schema.inputs.slice(1),
    { kind: 'number', name: 'seen', mean: 1.7e9, scale: 1e8, hasGaps: true, date: {} },
    { kind: 'cycle', name: 'seen', date: {}, period: 'day', points: 24 },
    { kind: 'cycle', name: 'seen', date: {}, period: 'week', points: 7 },
    { kind: 'cycle', name: 'seen', date: {}, period: 'year', points: 4 },
  ],
  target: { kind: 'classes', name: 'outcome', classes: ['well', 'ill'], weights: [1, 3] },
  rules: { missing: ['-2', 'moon'] },
}

export function randomModel(of: TableSchema, hidden: readonly number[] = []): TableModel {
  const random = new SeededRandom(7)
  const network = createNetwork([inputCount(of), ...hidden, outputCount(of)], random)
  // New biases are 0, which would hide a mistake with them.
  for (const [at, weight] of network.weights.entries())
    if (weight === 0) network.weights[at] = 0.1 * random.normal()
  return { schema: of, network }
}

export function squareModel(of: TableSchema, hidden: number): TableModel {
  const { shape, weights } = randomModel(of, [hidden]).network
  return { schema: of, network: denseNetwork({ shape, activation: 'square' }, weights) }
}

/** days = 100 + 2 (age - 50), plus 20 in the north, and 40 for an empty age. */
export const daysModel: TableModel = {
  schema: numberSchema,
  network: { shape: [9, 1], weights: Float32Array.of(1, 2, 1, 0, 0, 0, 0, 0, 0, 0) },
}

/** Well below 50, ill above, and the third class in the south. */
export const outcomeModel: TableModel = {
  schema,
  network: {
    shape: [9, 3],
    weights: Float32Array.from({ length: 30 }, (_, at) => ({ 0: -1, 1: 1, 11: 50 })[at] ?? 0),
  },
}

export const report: TableReport = {
  schema,
  shape: [9, 32, 3],
  rounds: [
    { round: 1, updates: 2, missing: [], metrics: { accuracy: 0.7, loss: 0.9 } },
    { round: 2, updates: 1, missing: ['east'], metrics: { accuracy: 0.9, loss: 0.3 } },
  ],
  quality: {
    rows: 300,
    metrics: { accuracy: 0.9, loss: 0.3 },
    confusion: [
      [100, 10, 0],
      [15, 120, 0],
      [5, 0, 50],
    ],
  },
  sites: [
    {
      name: 'west',
      rows: 1500,
      together: { rows: 300, metrics: { accuracy: 0.9, loss: 0.3 } },
      alone: { rows: 300, metrics: { accuracy: 0.825, loss: 0.5 } },
    },
    { name: 'east', rows: 4 },
  ],
  isPrivate: false,
  notes: ['the column "id" was left out'],
}
