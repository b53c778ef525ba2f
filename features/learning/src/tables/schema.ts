// How the rows of a table become the inputs of a network. The sites of a training agree on it, and the
// saved model has it.

import type { Cell, DateOrder, ReadingRules } from '@myelin/tables'

/** How the dates of a column are read. Their value is the seconds since 1970. */
export interface DateRules {
  /** For dates such as 01/02/2024. */
  readonly order?: DateOrder
  /** Whether times with a zone are converted to UTC. Otherwise they count as their clock shows them. */
  readonly isUtc?: boolean
}

/** How the cells of a column become numbers. */
export interface NumberRules {
  /** What may stand beside a number, such as `$` or `%`. `*` allows any unit. */
  readonly unit?: string
  /** The decimal mark of amounts such as 1.250 €. */
  readonly decimal?: '.' | ','
  readonly date?: DateRules
  /** A number that stands for an empty cell, such as -999. */
  readonly marker?: number
  /** Whether a text that cannot be read counts as an empty cell. */
  readonly skipsTexts?: boolean
  /** A value outside it is far from those of the training. */
  readonly range?: readonly [low: number, high: number]
  /** Whether values are cut to the range. */
  readonly isCut?: boolean
}

/** A number as (value - mean) / scale. */
export interface ScaledColumn extends NumberRules {
  readonly kind: 'number'
  readonly name: string
  readonly mean: number
  readonly scale: number
}

/** One input, (value - mean) / scale, which is 0 for an empty cell. */
export interface NumberColumn extends ScaledColumn {
  /** Whether a second input follows, which is 1 for an empty cell. */
  readonly hasGaps: boolean
  /**
   * The edges of piecewise-linear bins, in rising order. The input of a bin rises from -0.5 to 0.5 between its edges.
   * The bins of all columns come after all other inputs.
   */
  readonly edges?: readonly number[]
  /** The first input is cut off at plus and minus this. Only models with bins have it. */
  readonly bound?: number
}

/** The place of a date in its day, week or year. It has an input for each point, and the two nearest ones share a 1. */
export interface CycleColumn {
  readonly kind: 'cycle'
  /** The number before it has the same name. */
  readonly name: string
  readonly date: DateRules
  readonly period: keyof typeof cycles
  readonly points: number
}

/** One input for each category. All are 0 for any other value. */
export interface CategoryColumn {
  readonly kind: 'category'
  readonly name: string
  /** As `labelOf` writes them, so '' stands for an empty cell. */
  readonly categories: readonly string[]
}

/** A column from which a model predicts. */
export type InputColumn = NumberColumn | CategoryColumn | CycleColumn

/** The column that a model predicts: one output for each class, or one for (value - mean) / scale. */
export type TargetColumn = ClassesColumn | ScaledColumn

export interface ClassesColumn {
  readonly kind: 'classes'
  readonly name: string
  readonly classes: readonly string[]
  /** The class with the highest product of weight and probability wins. A model's last biases include their logarithms. */
  readonly weights?: readonly number[]
  /** With a privacy budget: whether the training has kept the probabilities free of the bias of clipping. */
  readonly isUnbiased?: boolean
}

/** The columns of a model and their preprocessing. */
export interface TableSchema {
  readonly inputs: readonly InputColumn[]
  readonly target: TargetColumn
  /** The options with which the sites have read their tables. */
  readonly rules?: Pick<ReadingRules, 'decimal' | 'missing'>
}

/** Each cycle begins with 1970, and moves in whole steps. */
export const cycles = {
  day: { stepSeconds: 60, steps: 1_440 },
  week: { stepSeconds: 86_400, steps: 7 },
  year: { stepSeconds: 86_400, steps: 365.2425 },
} as const

export const anyUnit = '*'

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

/** Labels with the same one differ only in letter case or spaces. */
export function wordOf(label: string): string {
  return label.replace(/\s/g, '').toLowerCase().normalize()
}

/** The inputs of a column, without its bins. */
export function inputsOf(column: InputColumn): number {
  if (column.kind === 'cycle') return column.points
  return column.kind === 'category' ? column.categories.length : column.hasGaps ? 2 : 1
}

/** The edges of a column's bins, scaled as its values are. */
export function scaledEdges(column: InputColumn): readonly number[] {
  if (column.kind !== 'number') return []
  return column.edges?.map((edge) => Math.fround((edge - column.mean) / column.scale)) ?? []
}

export function inputCount({ inputs }: TableSchema): number {
  const binsOf = (column: InputColumn) =>
    column.kind === 'number' && column.edges ? column.edges.length - 1 : 0
  return inputs.reduce((sum, column) => sum + inputsOf(column) + binsOf(column), 0)
}

export function withoutBins(schema: TableSchema): TableSchema {
  const inputs = schema.inputs.map((column) => {
    if (column.kind !== 'number') return column
    const { edges: _edges, bound: _bound, ...rest } = column
    return rest
  })
  return { ...schema, inputs }
}

/** Whether a reader that knows only means, scales and categories would predict something else. */
export function hasRules(schema: TableSchema): boolean {
  const keys = [
    'rules',
    'unit',
    'date',
    'marker',
    'skipsTexts',
    'isCut',
    'edges',
    'bound',
    'weights',
  ]
  return [schema, schema.target, ...schema.inputs].some((part) => keys.some((key) => key in part))
}

/** The columns that a table must have. A date has several inputs of one name. */
export function inputNames({ inputs }: TableSchema): string[] {
  return [...new Set(inputs.map(({ name }) => name))]
}

export function outputCount({ target }: TableSchema): number {
  return target.kind === 'classes' ? target.classes.length : 1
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
    const hasGaps = column.kind === 'number' && column.hasGaps
    const bound = (column.kind === 'number' && column.bound) || Infinity
    const points = column.kind === 'cycle' ? column.points : 0
    for (let row = 0, at = first; row < count; row += 1, at += width) {
      const code = codes[row * stride + index]!
      if (isCategory) {
        if (code >= 0) out[at + code] = 1
      } else if (Number.isNaN(code)) {
        if (hasGaps) out[at + 1] = 1
      } else if (points === 0) out[at] = Math.max(-bound, Math.min(bound, code))
      else {
        const before = Math.floor(code)
        out[at + (before % points)] = 1 - (code - before)
        out[at + ((before + 1) % points)] = code - before
      }
    }
    first += inputsOf(column)
  }
  for (const [index, column] of schema.inputs.entries()) {
    const edges = scaledEdges(column)
    if (edges.length === 0) continue
    for (let row = 0; row < count; row += 1)
      writeBins(edges, codes[row * stride + index]!, out, row * width + first)
    first += edges.length - 1
  }
  return out
}

/** An empty cell counts as the mean. */
function writeBins(edges: readonly number[], code: number, out: Float32Array, at: number): void {
  const value = code || 0
  for (let bin = 0; bin < edges.length - 1; bin += 1) {
    const low = edges[bin]!
    const high = edges[bin + 1]!
    out[at + bin] = value >= high ? 0.5 : value <= low ? -0.5 : (value - low) / (high - low) - 0.5
  }
}
