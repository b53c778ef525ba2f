// Objects in memory as a table.

import { setImmediate } from 'node:timers/promises'
import type { BatchOptions, Cell, RowBatch, Table } from '../table.ts'
import { checkedBatchOptions } from '../table.ts'
import { columnName, markersOf } from './cell-text.ts'
import { batchCells } from './limits.ts'
import { demandDistinct, refusal } from './refusal.ts'
import { cellOfValue } from './value-cell.ts'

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
  const cells = objects.map((row, at) =>
    Array.from(keys, (column): Cell => {
      const cell = Object.hasOwn(row, column)
        ? cellOfValue(Reflect.get(row, column), markers)
        : null
      if (cell !== undefined) return cell
      throw refusal(
        { name, line: at + 1, column },
        'a cell is a number, a text, a boolean or a date.',
      )
    }),
  )
  const whole = { first: 0, count: cells.length, total: cells.length, width: columns.length }
  return { name, columns, batches: (options) => batchesOf(whole, (at) => cells[at]!, options) }
}

/** `count` rows after the `first` ones of a table that has `total` rows and `width` columns. */
interface RowRange {
  readonly first: number
  readonly count: number
  readonly total: number
  readonly width: number
}

/** Rows that are in memory, in batches. `rowAt` counts from the start of the range. */
export async function* batchesOf(
  { first, count, total, width }: RowRange,
  rowAt: (index: number) => readonly Cell[],
  wanted: BatchOptions = {},
): AsyncGenerator<RowBatch> {
  const { signal, keepsTexts } = checkedBatchOptions(wanted)
  const step = Math.ceil(batchCells / Math.max(1, width))
  for (let start = 0; start < count; start += step) {
    await setImmediate()
    signal?.throwIfAborted()
    const length = Math.min(step, count - start)
    const rows: (readonly Cell[])[] = []
    const lines: number[] = []
    for (let at = start; at < start + length; at += 1) {
      rows.push(rowAt(at))
      lines.push(first + at + 1)
    }
    const texts = keepsTexts && { texts: rows.map((row) => row.map((cell) => `${cell ?? ''}`)) }
    yield { rows, lines, progress: (first + start + length) / total, ...texts }
  }
}
