// A table, as training and prediction read it: in batches, and as often as they need.

import { is } from '@myelin/base/options'
import { checkOptions } from './errors.ts'
import type { ReadingRules } from './reading-rules.ts'

/** `null` is an empty cell. A number is finite, and a text has no spaces at its ends. */
export type Cell = number | string | null

/** Some rows that follow each other. */
export interface RowBatch {
  /** Each has a cell for each column. */
  readonly rows: readonly (readonly Cell[])[]
  /** The line of the file on which each row begins, from 1. */
  readonly lines: readonly number[]
  /** How much of the table has been read with this batch, from 0 to 1. */
  readonly progress: number
  /** The cells as they were written, if `keepsTexts` was given. */
  readonly texts?: readonly (readonly string[])[]
}

/** Options of `Table.batches`. */
export interface BatchOptions {
  readonly signal?: AbortSignal | undefined
  readonly keepsTexts?: boolean
  /** The columns to read, by default all. A cell of another one is never refused, and may be left empty. */
  readonly columns?: readonly string[] | undefined
  /** Whether the cells of the other columns are copied as they are written. */
  readonly copiesOthers?: boolean
  /** The decimal mark of numbers such as 1,234, if nothing in the table shows it. */
  readonly usualDecimal?: '.' | ',' | undefined
}

/** Rows with named columns. */
export interface Table {
  /** What errors call it, such as the path of its file. */
  readonly name: string
  /** The names differ from each other. A column without a name, such as the index of pandas, has ''. */
  readonly columns: readonly string[]
  /** The options that it was opened with, as far as a model keeps them. */
  readonly rules?: ReadingRules | undefined
  /** Reads all rows from the first one. Throws `LEARNING_DATASET_INVALID` with the line and the column. */
  batches(options?: BatchOptions): AsyncIterable<RowBatch>
}

/** Returns the options of `batches` once they are checked. */
export function checkedBatchOptions(options: BatchOptions): BatchOptions {
  checkOptions('batches', options, {
    signal: is.signal,
    keepsTexts: is.flag,
    columns: is.list,
    copiesOthers: is.flag,
    usualDecimal: is.oneOf(',', '.'),
  })
  return options
}

/** Says for each column of a table whether the options ask for it. */
export function columnsRead(all: readonly string[], { columns = all }: BatchOptions): boolean[] {
  const wanted = new Set(columns)
  return all.map((name) => wanted.has(name))
}
