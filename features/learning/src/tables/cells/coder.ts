// Reads a cell by the rules of its column, in the same way for training and for prediction.

import type { Cell, ReadingRules } from '@myelin/tables'
import {
  anyUnit,
  type CycleColumn,
  cycles,
  type InputColumn,
  keyOf,
  labelOf,
  type NumberRules,
  scaledMax,
  type TargetColumn,
  wordOf,
} from '../schema.ts'
import { amountOf, isBlankWord, isCurrency } from './amounts.ts'
import { momentOf, secondsOfNumber } from './dates.ts'
import { onlyReading, readingBy } from './readings.ts'

/**
 * Turns a cell into one number: its scaled value or its place in a cycle, which are NaN if it is empty, or the place of
 * its category or -1. Returns undefined for a cell that cannot be read. `text` is the cell as it was written.
 */
export type CellCoder = (cell: Cell, text?: string) => number | undefined

/** `rules` are those of the table, and come before those of the column. */
export function coderOf(column: InputColumn | TargetColumn, rules: ReadingRules = {}): CellCoder {
  if (column.kind === 'cycle') return cycleCoder(column, rules)
  if (column.kind !== 'number')
    return labelCoder(column.kind === 'classes' ? column.classes : column.categories)
  const { mean, scale, range, isCut } = column
  const [low, high] = (isCut && range) || [-Infinity, Infinity]
  return (cell) => {
    const value = valueIn(column, cell, rules)
    if (typeof value === 'string') return undefined
    // Arithmetic changes the bits of NaN, and the checksum of a site's rows depends on them.
    if (Number.isNaN(value)) return Number.NaN
    const scaled = (Math.max(low, Math.min(high, value)) - mean) / scale
    return Math.max(-scaledMax, Math.min(scaledMax, scaled))
  }
}

/** Returns the number or the seconds, NaN for an empty cell, or the rest of a sentence that says what is wrong. */
export function valueIn(
  column: NumberRules,
  cell: Cell,
  rules: ReadingRules = {},
): number | string {
  if (cell === null) return Number.NaN
  const value = column.date
    ? secondsIn(column, cell, rules)
    : typeof cell === 'number'
      ? cell
      : amountIn(column, cell, rules)
  if (value !== undefined) return value === column.marker ? Number.NaN : value
  if (column.skipsTexts || isBlankWord(`${cell}`)) return Number.NaN
  return `is not a ${column.date ? 'date' : 'number'}. Correct it, or leave the cell empty.`
}

/** The code 1.10 is not 1.1. But 1.0 is 1, as pandas writes it in a column with empty cells. */
export function codeOf(cell: Cell, text = ''): Cell {
  return typeof cell === 'number' &&
    text.includes('.') &&
    /^\s*\d+\.\d+0\s*$/.test(text) &&
    Number(text) === cell
    ? text.trim()
    : cell
}

function amountIn(
  column: NumberRules,
  text: string,
  rules: ReadingRules,
): number | string | undefined {
  const amount = amountOf(text, rules.decimal)
  if (amount === undefined) return undefined
  if (!takesUnit(column, amount.unit))
    return 'has another unit than the numbers of the training. Convert it.'
  const value = onlyReading(amount)
  if (!Number.isNaN(value)) return value
  return column.decimal
    ? amount[readingBy[column.decimal]]
    : 'is ambiguous. Pass --decimal point or --decimal comma.'
}

/** A workbook has bare numbers where its CSV has money and percentages. */
function takesUnit({ unit, range }: NumberRules, found: string): boolean {
  if (found === '' || unit === anyUnit) return true
  if (unit !== undefined) return found === unit
  return found === '%' ? range !== undefined && range[1] <= 2 : isCurrency(found)
}

function secondsIn(
  { date }: NumberRules,
  cell: number | string,
  rules: ReadingRules,
): number | string | undefined {
  if (typeof cell === 'number') {
    const seconds = secondsOfNumber(cell)
    return Number.isNaN(seconds) ? undefined : seconds
  }
  const moment = momentOf(cell, rules.dateOrder)
  if (moment === undefined) return undefined
  const seconds = date?.order ? moment[readingBy[date.order]] : onlyReading(moment)
  if (!Number.isNaN(seconds)) return seconds - ((date?.isUtc && moment.offset) || 0)
  const fault = date?.order
    ? `is not ${date.order}, as the dates of the training are`
    : 'is ambiguous'
  return `${fault}. Pass --date-order day-first or --date-order month-first.`
}

/** The number of the same name refuses a cell that is no date. */
function cycleCoder(column: CycleColumn, rules: ReadingRules): CellCoder {
  const { stepSeconds, steps } = cycles[column.period]
  return (cell) => {
    const seconds = valueIn(column, cell, rules)
    if (typeof seconds === 'string' || Number.isNaN(seconds)) return Number.NaN
    const turns = Math.floor(seconds / stepSeconds) / steps
    return (turns - Math.floor(turns)) * column.points
  }
}

/** A label also matches the number that a spreadsheet makes of it, such as 0.5 of 0.50, unless that is a label too. */
function labelCoder(labels: readonly string[]): CellCoder {
  const indexes = new Map(labels.map((label, at) => [keyOf(label), at]))
  const words = Map.groupBy(labels.keys(), (at) => wordOf(labels[at]!))
  const respelt = (label: string) => {
    const alike = words.get(wordOf(label))
    return alike?.length === 1 ? alike[0]! : -1
  }
  const codes = new Map(
    labels.flatMap((label, at) =>
      /^\d+\.\d+0$/.test(label) ? [[Number(label), at] as const] : [],
    ),
  )
  return (cell, text) => {
    // After a training with --missing, NA can be a category.
    if (cell === null) return indexes.get(text?.trim() ?? '') ?? indexes.get('') ?? -1
    if (typeof cell === 'string') return indexes.get(keyOf(cell)) ?? respelt(cell)
    if (codes.size === 0) return indexes.get(labelOf(cell)) ?? -1
    return indexes.get(`${codeOf(cell, text)}`) ?? indexes.get(`${cell}`) ?? codes.get(cell) ?? -1
  }
}
