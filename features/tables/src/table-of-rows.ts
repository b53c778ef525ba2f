// Objects in memory as a table.

import { setImmediate } from 'node:timers/promises'
import { isDate } from '@myelin/base'
import { columnName, type Markers, markersOf } from './cell-text.ts'
import { batchCells } from './limits.ts'
import { demandDistinct, refusal } from './refusal.ts'
import type { BatchOptions, Cell, RowBatch, Table } from './table.ts'
import { checkedBatchOptions, columnsRead } from './table.ts'
import { cellOfValue, copiedValue, textOfValue } from './value-cell.ts'

/**
 * A table with a row for each object, and a column for each key of any of them. Values are read as in a
 * file with decimal points, and the line of a row is its number from 1. The rows are copied. Throws
 * `LEARNING_DATASET_INVALID` for a value such as a list.
 */
export function tableOfRows(name: string, rows: Iterable<object>): Table {
  const objects = [...rows]
  const keys = new Set<string>()
  for (const [at, row] of objects.entries()) {
    if (typeof row !== 'object' || row === null || Array.isArray(row)) {
      throw refusal({ name, line: at + 1 }, 'a row is an object, such as { age: 52 }.')
    }
    for (const key of Object.keys(row)) keys.add(key)
  }
  const columns = [...keys].map(columnName)
  demandDistinct(columns, { name })
  const markers = markersOf()
  const values = objects.map((row, at) =>
    Array.from(keys, (column): unknown => {
      const value = Object.hasOwn(row, column) ? Reflect.get(row, column) : null
      if (cellOfValue(value, markers) !== undefined) return isDate(value) ? new Date(value) : value
      throw refusal(
        { name, line: at + 1, column },
        'a cell is a number, a text, a boolean or a date.',
      )
    }),
  )
  const whole = { name, columns, markers, first: 0, count: values.length, total: values.length }
  return { name, columns, batches: (options) => batchesOf(whole, (at) => values[at]!, options) }
}

/** `count` rows after the `first` ones of a table that has `total` rows. */
interface RowRange extends Pick<Table, 'columns' | 'name'> {
  readonly markers: Markers
  readonly first: number
  readonly count: number
  readonly total: number
}

/** Values that are in memory, in batches. `valuesAt` counts rows from the start of the range. */
export async function* batchesOf(
  { name, columns, markers, first, count, total }: RowRange,
  valuesAt: (row: number) => readonly unknown[],
  wanted: BatchOptions = {},
): AsyncGenerator<RowBatch> {
  const { signal, keepsTexts } = checkedBatchOptions(wanted)
  const isRead = columnsRead(columns, wanted)
  const cellsOf = (values: readonly unknown[], line: number): Cell[] =>
    values.map((value, at) => {
      const cell = isRead[at] ? cellOfValue(value, markers) : copiedValue(value)
      if (cell !== undefined) return cell
      const fault = 'the cell is a list, a structure or bytes. Leave the column out with --ignore.'
      throw refusal({ name, line, column: columns[at] }, fault)
    })
  const step = Math.ceil(batchCells / Math.max(1, columns.length))
  for (let start = 0; start < count; start += step) {
    await setImmediate()
    signal?.throwIfAborted()
    const length = Math.min(step, count - start)
    const values = Array.from({ length }, (_, at) => valuesAt(start + at))
    const lines = values.map((_, at) => first + start + at + 1)
    const rows = values.map((row, at) => cellsOf(row, lines[at]!))
    const texts = keepsTexts && { texts: values.map((row) => row.map(textOfValue)) }
    yield { rows, lines, progress: (first + start + length) / total, ...texts }
  }
}
