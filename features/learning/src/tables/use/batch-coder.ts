// Finds the columns of a model in a table by their names, and codes their cells.

import {
  type BatchOptions,
  type Cell,
  markersOf,
  type RowBatch,
  refusal,
  shown,
  type Table,
  withColumnNames,
} from '@myelin/tables'
import { isBlankWord } from '../cells/amounts.ts'
import { coderOf, valueIn } from '../cells/coder.ts'
import { inputNames, type NumberRules, type TableSchema, wordOf } from '../schema.ts'

/** An error names at most so many missing columns. */
const namedColumnsMax = 10

type BatchCoder = (batch: RowBatch) => {
  codes: Float32Array
  unknownCells: number[]
  farCells: number[]
}

/** The table with its columns spelt as the inputs of the model are. The target stands for none of them. */
export function withInputNames(schema: TableSchema, table: Table): Table {
  return withColumnNames(table, inputNames(schema), [schema.target.name])
}

/** The options of `batches` for a coder. `more` names further columns to read. */
export function readingFor(schema: TableSchema, ...more: string[]): BatchOptions {
  return {
    columns: [...inputNames(schema), ...more],
    keepsTexts: true,
    usualDecimal: schema.rules?.decimal,
  }
}

/** Refuses a table that lacks a column of the model. */
export function batchCoder(schema: TableSchema, table: Table): BatchCoder {
  demandColumns(inputNames(schema), table)
  const { inputs } = schema
  const { name, columns, rules } = table
  const places = inputs.map((input) => columns.indexOf(input.name))
  const coders = inputs.map((input) => coderOf(input, rules))
  const spellings = inputs.map((input) =>
    Map.groupBy(input.kind === 'category' ? input.categories : [], wordOf),
  )
  const markers = schema.rules?.missing && markersOf(schema.rules.missing)
  return ({ rows, texts, lines }) => {
    const codes = new Float32Array(rows.length * inputs.length)
    const [unknownCells, farCells] = [inputs.map(() => 0), inputs.map(() => 0)]
    for (const [row, cells] of rows.entries())
      for (let at = 0; at < inputs.length; at += 1) {
        const column = inputs[at]!
        const found = cells[places[at]!] ?? null
        const cell = markers?.has(found ?? '') ? null : found
        const code = coders[at]!(cell, texts?.[row]?.[places[at]!]) ?? Number.NaN
        codes[row * inputs.length + at] = code
        if (column.kind === 'category' && code < 0) {
          const alike = typeof cell === 'string' ? spellings[at]!.get(wordOf(cell)) : undefined
          if (alike !== undefined)
            throw refusal(
              { name, line: lines[row], column: column.name },
              `${shown(`${cell}`)} may be ${alike.map(shown).join(' or ')}. Spell it as one of these.`,
            )
          unknownCells[at]! += 1
        }
        if (column.kind !== 'number') continue
        const value = valueIn(column, cell, rules)
        if (typeof value === 'string')
          throw refusal(
            { name, line: lines[row], column: column.name },
            `${shown(`${cell}`)} ${value}`,
          )
        const { hasGaps, range } = column
        if (Number.isNaN(value) && (!hasGaps || isUnread(column, cell))) unknownCells[at]! += 1
        if (range && (value < range[0] || value > range[1])) farCells[at]! += 1
      }
    return { codes, unknownCells, farCells }
  }
}

/** Whether a cell that counts as empty has something in it. */
function isUnread(column: NumberRules, cell: Cell): boolean {
  return (
    cell !== null && column.marker !== cell && column.skipsTexts === true && !isBlankWord(`${cell}`)
  )
}

function demandColumns(needed: readonly string[], { name, columns }: Table): void {
  const missing = needed.filter((input) => !columns.includes(input)).map(shown)
  if (missing.length === 0) return
  const more = missing.length - namedColumnsMax
  const list = `${missing.slice(0, namedColumnsMax).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
  const what = missing.length === 1 ? `the column ${list} is` : `the columns ${list} are`
  const mend = 'The model needs each column that it has learned from; cells may be empty.'
  throw refusal({ name }, `${what} missing. ${mend}`)
}
