// Reads the columns of a training from the table of a site, in the order of the setup.

import { type Cell, shown, type Table, withColumnNames } from '@myelin/tables'
import { SiteError } from './questions.ts'

export interface RowSource {
  readonly table: Table
  readonly signal?: AbortSignal | undefined
  /** Called often while a site works, with the share of the table that has been read, if it reads. */
  readonly onProgress?: ((share?: number) => void) | undefined
}

/** It is valid until the next row. */
export interface SiteRow {
  readonly cells: Cell[]
  /** The cells as they were written. */
  readonly texts: (string | undefined)[]
  line: number
}

/** The last column is the target. Rows without one are passed over; it resolves with their number. */
export async function eachRow(
  { table: given, signal, onProgress }: RowSource,
  columns: readonly string[],
  take: (row: SiteRow) => void,
): Promise<number> {
  const table = withColumnNames(given, columns)
  const places = columns.map((name) => table.columns.indexOf(name))
  const lacking = columns[places.indexOf(-1)]
  if (lacking !== undefined) throw new SiteError(`its table has no column ${shown(lacking)}`)
  const own: SiteRow = { cells: columns.map(() => null), texts: columns.map(() => ''), line: 0 }
  const target = places.at(-1)!
  let unlabelled = 0
  for await (const { rows, texts, lines, progress } of table.batches({
    signal,
    columns,
    keepsTexts: true,
  })) {
    for (let index = 0; index < rows.length; index += 1) {
      const row = rows[index]!
      if (row[target] === null) {
        unlabelled += 1
        continue
      }
      for (let at = 0; at < places.length; at += 1) {
        own.cells[at] = row[places[at]!]!
        own.texts[at] = texts?.[index]?.[places[at]!]
      }
      own.line = lines[index]!
      take(own)
    }
    onProgress?.(progress)
  }
  return unlabelled
}

/** The coordinator learns the column, but neither the line nor the cell. */
export function cellError(
  table: Table,
  { column, line, cell }: { readonly column: string; readonly line: number; readonly cell: Cell },
  fault: string,
): SiteError {
  const place = `${table.name}, line ${line}, column ${shown(column)}`
  return new SiteError(
    `a cell in its column ${shown(column)} ${fault}`,
    `${place}: ${shown(`${cell}`)} ${fault}`,
  )
}
