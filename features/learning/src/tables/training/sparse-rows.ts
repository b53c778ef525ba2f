// The inputs of `expand` as a few terms for each row, so that a step costs the same for any number of categories
// and bins. A term is a value, and the row of the first layer's weights that it multiplies.
//
// Of a column's bins, those below a value are 0.5 and all but one of the others -0.5. So each bin has a further row
// after the bias, its base: what all bins of the column give at its lower edge.

import {
  type CodedRows,
  type InputColumn,
  inputCount,
  inputsOf,
  scaledEdges,
  type TableSchema,
} from '../schema.ts'
import { sliceRows } from './row-store.ts'

interface Bins {
  /** The place of their column, their first input, and their first base. */
  readonly column: number
  readonly input: number
  readonly base: number
  readonly edges: readonly number[]
}

/** Holds one slice at a time. */
export class SparseRows {
  readonly schema: TableSchema
  /** The terms of each row. The last one is the bias. */
  readonly terms: number
  /** The rows of weights: the inputs, the bias and the bases. */
  readonly height: number
  readonly places: Int32Array
  readonly values: Float32Array
  /** The place of each class, or each scaled number. */
  readonly targets: Float32Array = new Float32Array(sliceRows)
  count = 0
  readonly #bins: Bins[] = []

  constructor(schema: TableSchema) {
    const { inputs } = schema
    const bias = inputCount(schema)
    let [input, base] = [inputs.reduce((sum, column) => sum + inputsOf(column), 0), bias + 1]
    for (const [column, edges] of inputs.map(scaledEdges).entries()) {
      if (edges.length === 0) continue
      this.#bins.push({ column, input, base, edges })
      input += edges.length - 1
      base += edges.length - 1
    }
    this.schema = schema
    this.height = base
    this.terms = inputs.reduce((sum, column) => sum + termsOf(column), 2 * this.#bins.length + 1)
    this.places = new Int32Array(sliceRows * this.terms).fill(bias)
    this.values = new Float32Array(sliceRows * this.terms).fill(1)
  }

  /** The last number of each row is its target. */
  read(rows: CodedRows): void {
    const { codes, count, stride } = rows
    this.count = count
    for (let row = 0; row < count; row += 1) this.targets[row] = codes[(row + 1) * stride - 1]!
    let [term, input] = [0, 0]
    for (const bins of this.#bins) {
      this.#readBins(rows, bins, term)
      term += 2
    }
    for (const [index, column] of this.schema.inputs.entries()) {
      this.#readColumn(rows, index, { term, input })
      term += termsOf(column)
      input += inputsOf(column)
    }
  }

  /** The sum of the squares of a row's inputs, and of the 1 of the bias. */
  squaresOf(row: number): number {
    const { values, terms } = this
    let [sum, at] = [0, row * terms]
    for (const { edges } of this.#bins) {
      sum += (edges.length - 2) / 4 + (values[at]! - 0.5) ** 2
      at += 2
    }
    for (; at < (row + 1) * terms; at += 1) sum += values[at]! ** 2
    return sum
  }

  /** Computes the bases in a matrix of weights whose rows have `width` numbers. */
  writeBases(weights: Float32Array, width: number): void {
    for (const { input, base, edges } of this.#bins)
      for (let unit = 0; unit < width; unit += 1) {
        const end = (edges.length - 1) * width
        let sum = 0
        for (let at = unit; at < end; at += width) sum -= weights[input * width + at]! / 2
        for (let at = unit; at < end; at += width) {
          weights[base * width + at] = sum
          sum += weights[input * width + at]!
        }
      }
  }

  /** Adds the gradients of the bases to those of the weights that they consist of. */
  foldBases(gradients: Float32Array, width: number): void {
    for (const { input, base, edges } of this.#bins)
      for (let unit = 0; unit < width; unit += 1) {
        const end = (edges.length - 1) * width
        let sum = 0
        for (let at = unit; at < end; at += width) sum += gradients[base * width + at]! / 2
        for (let at = unit; at < end; at += width) {
          sum -= gradients[base * width + at]!
          gradients[input * width + at]! += sum
        }
      }
  }

  #readBins({ codes, count, stride }: CodedRows, bins: Bins, term: number): void {
    const { column, input, base, edges } = bins
    const { places, values, terms } = this
    for (let row = 0, at = term; row < count; row += 1, at += terms) {
      const value = codes[row * stride + column] || 0
      // A binary search without branches, which the processor could not foresee.
      let bin = 0
      for (let left = edges.length - 1; left > 1; left -= left >> 1)
        bin += (left >> 1) * +(value >= edges[bin + (left >> 1)]!)
      const low = edges[bin]!
      const high = edges[bin + 1]!
      values[at] = value >= high ? 1 : value <= low ? 0 : (value - low) / (high - low)
      places[at] = input + bin
      places[at + 1] = base + bin
    }
  }

  #readColumn(
    { codes, count, stride }: CodedRows,
    index: number,
    { term, input }: Record<'input' | 'term', number>,
  ): void {
    const { places, values, terms } = this
    const column = this.schema.inputs[index]!
    const isCategory = column.kind === 'category'
    const gap = Number(column.kind === 'number' && column.hasGaps)
    const bound = (column.kind === 'number' && column.bound) || Infinity
    const points = column.kind === 'cycle' ? column.points : 0
    for (let row = 0, at = term; row < count; row += 1, at += terms) {
      const code = codes[row * stride + index]!
      const isEmpty = Number.isNaN(code)
      if (isCategory) {
        places[at] = code >= 0 ? input + code : input
        values[at] = code >= 0 ? 1 : 0
      } else if (points === 0) {
        places[at] = isEmpty ? input + gap : input
        values[at] = isEmpty ? gap : code > bound ? bound : code < -bound ? -bound : code
      } else {
        const before = code | 0
        places[at] = input + (before % points)
        places[at + 1] = input + ((before + 1) % points)
        values[at] = isEmpty ? 0 : 1 - (code - before)
        values[at + 1] = isEmpty ? 0 : code - before
      }
    }
  }
}

function termsOf({ kind }: InputColumn): number {
  return kind === 'cycle' ? 2 : 1
}
