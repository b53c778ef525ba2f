// Records of texts as a table, whether they come from a text file or from a sheet.

import { copiedCell } from './cell-text.ts'
import { DecimalMarks } from './decimal-marks.ts'
import type { Layout } from './layout.ts'
import { isBlank, type Records } from './records.ts'
import { demandDistinct, refusal } from './refusal.ts'
import {
  type BatchOptions,
  type Cell,
  checkedBatchOptions,
  columnsRead,
  type RowBatch,
  type Table,
} from './table.ts'
import type { TableOptions } from './table-options.ts'
import { TotalRow } from './total-row.ts'
import { demandNoUnits } from './unit-row.ts'

export type RecordPieces = AsyncIterable<Records & { readonly progress: number }>

/** `pieces` starts a reading at the first line of the layout. */
export function recordTable(
  layout: Layout,
  pieces: () => RecordPieces,
  options: TableOptions,
): Table {
  const { name, columns, delimiter } = layout
  demandDistinct(columns, { name, line: layout.firstLine })

  async function* records(): RecordPieces {
    for await (const piece of pieces()) yield { ...piece, ...rowsOf(piece, layout) }
  }
  const marks = new DecimalMarks({ name, columns, delimiter, records }, options)

  async function* batches(wanted: BatchOptions = {}): AsyncGenerator<RowBatch> {
    const { signal, keepsTexts, copiesOthers } = checkedBatchOptions(wanted)
    const reader = { marks, isRead: columnsRead(columns, wanted) }
    const totals = new TotalRow(columns.length)
    let isFirst = true
    for await (const { records: texts, lines, progress } of records()) {
      signal?.throwIfAborted()
      const rows: Cell[][] = []
      for (let open = convert(texts, lines, reader, rows); open !== undefined; ) {
        const row = rows.length
        await marks.settle(texts[row]![open]!, open, lines[row]!, wanted)
        open = convert(texts, lines, reader, rows)
      }
      if (rows.length === 0) continue
      if (isFirst) demandNoUnits(layout, { rows, lines }, reader.isRead)
      isFirst = false
      if (!copiesOthers) totals.watch(rows, lines)
      yield { rows, lines, progress, ...(keepsTexts && { texts }) }
    }
    totals.demandNone(name, columns)
  }
  return { name, columns, batches }
}

/** Adds to `rows` those that it lacks. Stops at a cell whose decimal mark is open, and returns its column. */
function convert(
  texts: readonly (readonly string[])[],
  lines: readonly number[],
  { marks, isRead }: { readonly marks: DecimalMarks; readonly isRead: readonly boolean[] },
  rows: Cell[][],
): number | undefined {
  for (let row = rows.length; row < texts.length; row += 1) {
    const record = texts[row]!
    const cells = new Array<Cell>(record.length)
    for (let column = 0; column < record.length; column += 1) {
      const text = record[column]!
      const cell = isRead[column] ? marks.cellOf(text, column, lines[row]!) : copiedCell(text)
      if (cell === undefined) return column
      cells[column] = cell
    }
    rows.push(cells)
  }
  return undefined
}

/** The records that are rows, each with a text for each column. */
function rowsOf(piece: Records, layout: Layout): Records {
  const { name, header, places, columns, firstLine, lengths } = layout
  const width = lengths[0]!
  const named = places.at(-1)!
  const kept = new Set(places)
  const records: string[][] = []
  const lines: number[] = []
  for (let at = 0; at < piece.records.length; at += 1) {
    const record = piece.records[at]!
    const line = piece.lines[at]!
    if ((line === firstLine && layout.hasHeader) || record.every(isBlank)) continue
    if (record[named] === header[named] && isRepeated(record, layout)) {
      throw refusal({ name, line }, 'the header is repeated here. Remove this line.')
    }
    lines.push(line)
    if (record.length === width && width === columns.length) {
      records.push(record)
      continue
    }
    const stray = record.findIndex(
      (text, place) => !kept.has(place) && isBlank(header[place] ?? '') && !isBlank(text),
    )
    if (
      stray >= 0 &&
      (stray < width || layout.delimiter === '') &&
      lengths.includes(record.length)
    ) {
      const fault = 'this cell is in a column without a name. Name the column, or empty the cell.'
      throw refusal({ name, line, column: stray + 1 }, fault)
    }
    if (stray >= 0 || !lengths.includes(record.length)) throw unevenRow(record, line, layout)
    records.push(places.map((place) => record[place]!))
  }
  return { records, lines }
}

/** Names that are numbers, as pandas gives them, may be a row as well. */
function isRepeated(record: readonly string[], { header, places }: Layout): boolean {
  const isSame = places.every((place) => record[place] === header[place])
  return isSame && places.length > 1 && header.some((name) => /\p{L}/u.test(name))
}

function unevenRow(record: readonly string[], line: number, layout: Layout): Error {
  const { name, header, lengths, delimiter, firstLine } = layout
  const width = lengths[0]!
  const fault = `the row has ${record.length} ${record.length === 1 ? 'cell' : 'cells'}, and the header in line ${firstLine} has ${width}.`
  if (record.length < width) {
    const column = header[record.length]?.trim() || record.length + 1
    return refusal({ name, line, column }, `${fault} Add the missing cells, or remove the line.`)
  }
  const mend = `Put cells that contain ${JSON.stringify(delimiter)} in quotes, or check --delimiter and --header-line.`
  return refusal({ name, line, column: width + 1 }, `${fault} ${mend}`)
}
