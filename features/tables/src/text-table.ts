// A CSV or TSV file as a table. Only one piece of the file is in memory at a time.

import { readText } from './file-text.ts'
import { layoutOf, type Start } from './layout.ts'
import { layoutCharsMax, layoutLines } from './limits.ts'
import { recordTable } from './record-table.ts'
import { breaksIn, readRecords } from './records.ts'
import { refusal } from './refusal.ts'
import type { Table } from './table.ts'
import type { TableFile } from './table-file.ts'
import type { TableOptions } from './table-options.ts'

export async function openTextTable(file: TableFile, options: TableOptions): Promise<Table> {
  const layout = layoutOf(await readStart(file, options), options)
  const pieces = (): ReturnType<typeof readRecords> =>
    readRecords(readText(file, options.encoding), layout)
  // A header with a broken quote has no names to go by.
  for await (const { records } of pieces()) if (records.length > 0) break
  return recordTable(layout, pieces, options)
}

async function readStart(file: TableFile, options: TableOptions): Promise<Start> {
  const { name } = file
  let text = ''
  let lines = 0
  for await (const piece of readText(file, options.encoding)) {
    text += piece.text
    lines += breaksIn(piece.text)
    const wanted = layoutLines + (options.headerLine ?? 0)
    // Below the first lines, the reading reports a fault with its column.
    if (piece.fault !== undefined && lines < wanted) {
      throw refusal({ name, line: lines + 1 }, piece.fault)
    }
    if (lines > wanted || text.length > layoutCharsMax || piece.fault !== undefined) {
      return { name, text: text.split('\n', wanted + 1).join('\n'), isLast: false }
    }
  }
  return { name, text, isLast: true }
}
