// How the rows of a table become the inputs of a network. The sites of a training agree on it, and the
// saved model has it.

import type { Cell } from './table.ts'

/** One input, (value - mean) / scale, which is 0 for an empty cell. */
export interface NumberColumn {
  readonly kind: 'number'
  readonly name: string
  readonly mean: number
  readonly scale: number
  /** Whether a second input follows, which is 1 for an empty cell. */
  readonly hasGaps: boolean
}

/** One input for each category. All are 0 for any other value. */
export interface CategoryColumn {
  readonly kind: 'category'
  readonly name: string
  /** As `labelOf` writes them, so '' stands for an empty cell. */
  readonly categories: readonly string[]
}

/** A column from which a model predicts. */
export type InputColumn = NumberColumn | CategoryColumn

/** The column that a model predicts: one output for each class, or one for (value - mean) / scale. */
export type TargetColumn =
  | { readonly kind: 'classes'; readonly name: string; readonly classes: readonly string[] }
  | {
      readonly kind: 'number'
      readonly name: string
      readonly mean: number
      readonly scale: number
    }

/** The columns of a model and their preprocessing. */
export interface TableSchema {
  readonly inputs: readonly InputColumn[]
  readonly target: TargetColumn
}

/** A scaled value is cut off here, so that 32-bit floats do not overflow. */
export const scaledMax = 1e6

/** A cell as a category or class. So 1 and 1.0 are the same one, in any locale. */
export function labelOf(cell: Cell): string {
  return cell === null ? '' : `${cell}`
}

/** Labels with the same key are the same category: pandas writes True, and Excel TRUE. */
export function keyOf(label: string): string {
  return label.length <= 5 && /^(?:true|false)$/i.test(label) ? label.toLowerCase() : label
}

export function inputsOf(column: InputColumn): number {
  return column.kind === 'category' ? column.categories.length : column.hasGaps ? 2 : 1
}

export function inputCount({ inputs }: TableSchema): number {
  return inputs.reduce((sum, column) => sum + inputsOf(column), 0)
}

export function outputCount({ target }: TableSchema): number {
  return target.kind === 'classes' ? target.classes.length : 1
}

/**
 * Turns a cell into one number: its scaled value or NaN if it is empty, or the place of its category or
 * -1. Returns undefined for a text where a number belongs.
 */
export type CellCoder = (cell: Cell) => number | undefined

export function coderOf(column: InputColumn | TargetColumn): CellCoder {
  if (column.kind === 'number') {
    const { mean, scale } = column
    return (cell) => {
      if (typeof cell !== 'number') return cell === null ? Number.NaN : undefined
      return Math.max(-scaledMax, Math.min(scaledMax, (cell - mean) / scale))
    }
  }
  const labels = column.kind === 'classes' ? column.classes : column.categories
  const places = new Map(labels.map((label, at) => [keyOf(label), at]))
  return (cell) => places.get(keyOf(labelOf(cell))) ?? -1
}

/** Rows as their coders have written them. A row has `stride` numbers, and begins with the inputs. */
export interface CodedRows {
  readonly codes: Float32Array
  readonly count: number
  readonly stride: number
}

/** Writes `inputCount` numbers for each row. */
export function expand(schema: TableSchema, rows: CodedRows, out: Float32Array): Float32Array {
  const { codes, count, stride } = rows
  const width = inputCount(schema)
  out.fill(0, 0, count * width)
  let first = 0
  for (const [index, column] of schema.inputs.entries()) {
    const isCategory = column.kind === 'category'
    const hasGaps = !isCategory && column.hasGaps
    for (let row = 0, at = first; row < count; row += 1, at += width) {
      const code = codes[row * stride + index]!
      if (isCategory) {
        if (code >= 0) out[at + code] = 1
      } else if (!Number.isNaN(code)) out[at] = code
      else if (hasGaps) out[at + 1] = 1
    }
    first += inputsOf(column)
  }
  return out
}
