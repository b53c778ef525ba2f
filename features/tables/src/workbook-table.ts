// A sheet of an Excel workbook as a table. The sheet stays in memory. The line of a row is its number there.

import { setImmediate } from 'node:timers/promises'
import readWorkbook from 'read-excel-file/universal'
import { cleanText, type Mark, numberOf } from './cell-text.ts'
import { LearningError } from './errors.ts'
import { layoutOfRows } from './layout.ts'
import { batchCells, layoutLines, markRows } from './limits.ts'
import { type RecordPieces, recordTable } from './record-table.ts'
import { isBlank } from './records.ts'
import { refusal, shown } from './refusal.ts'
import { columnsRead, type Table } from './table.ts'
import type { TableFile } from './table-file.ts'
import type { TableOptions } from './table-options.ts'
import { textOfValue } from './value-cell.ts'
import { checkedArchive, uncomputed } from './workbook-archive.ts'

/** Day 0 of the calendar. Serial numbers count days from it. */
const dayZeroMs = Date.UTC(1899, 11, 30)

interface Sheet {
  readonly sheet: string
  readonly data: readonly (readonly unknown[])[]
}

export async function openWorkbookTable(file: TableFile, options: TableOptions): Promise<Table> {
  const { name } = file
  const { data } = chooseSheet(file, await readSheets(file), options.sheet)
  const { headerLine = 1 } = options
  const dated = datedPlaces(data)
  const textsFrom = (line: number, count: number, commas?: ReadonlySet<number>) =>
    data
      .slice(line - 1, line - 1 + count)
      .map((row) =>
        row.map((value, at) => textOf(value, commas?.has(at) ? ',' : '.', dated.has(at))),
      )
  const start = textsFrom(headerLine, layoutLines)
    .map((cells, at) => ({ cells, line: headerLine + at }))
    .filter(({ cells }) => !cells.every(isBlank))
  const layout = layoutOfRows({ name, delimiter: '', firstLine: headerLine }, start, options)

  async function* pieces(commas?: ReadonlySet<number>): RecordPieces {
    const step = Math.ceil(batchCells / layout.header.length)
    for (let line = layout.firstLine; line <= data.length; line += step) {
      await setImmediate()
      const records = textsFrom(line, step, commas)
      const lines = records.map((_, at) => line + at)
      yield { records, lines, progress: lines.at(-1)! / data.length }
    }
  }
  const { columns } = recordTable(layout, pieces, options)
  let { decimal } = options
  return {
    name,
    columns,
    async *batches(wanted = {}) {
      const isRead = columnsRead(columns, wanted)
      const places = layout.places.filter((_, at) => isRead[at])
      // Numbers are written with the mark of those that the sheet has as texts, so that one mark reads both.
      const shows = (mark: Mark) => places.some((place) => showsMark(data, place, mark))
      decimal ??= shows(',') ? ',' : undefined
      const mark = decimal ?? (wanted.usualDecimal === ',' && !shows('.') ? ',' : '.')
      const commas = new Set(mark === ',' ? places : [])
      const table = recordTable(layout, () => pieces(commas), { ...options, decimal: mark })
      for await (const batch of table.batches(wanted)) {
        for (const [row, cells] of batch.rows.entries()) {
          const column = columns.find((_, at) => isRead[at] && cells[at] === uncomputed)
          if (column === undefined) continue
          const fault =
            'the formula has no result yet. Open the workbook in a spreadsheet and save it.'
          throw refusal({ name, line: batch.lines[row], column }, fault)
        }
        yield batch
      }
    },
  }
}

async function readSheets(file: TableFile): Promise<readonly Sheet[]> {
  try {
    return await readWorkbook((await checkedArchive(file)).buffer, { trim: false })
  } catch (cause) {
    if (cause instanceof LearningError) throw cause
    const fault = `the file cannot be read as an .xlsx workbook: ${shown((cause as Error).message)}.`
    throw refusal(file, `${fault} Save the table as CSV.`, cause)
  }
}

/** Sheets that are empty, or have only a column of notes, do not count. */
function chooseSheet(file: TableFile, sheets: readonly Sheet[], wanted: string | undefined): Sheet {
  const isRow = (row: readonly unknown[]) => row.filter((value) => value !== null).length > 1
  const tables = sheets.filter(({ data }) => data.filter(isRow).length > 1)
  const likely = tables.length > 0 ? tables : sheets.filter(({ data }) => data.length > 0)
  const fitting =
    wanted === undefined
      ? likely
      : sheets.filter(({ sheet }) => cleanText(sheet) === cleanText(wanted))
  if (fitting.length === 1) return fitting[0]!
  if (likely.length === 0) throw refusal(file, 'the workbook is empty.')
  const fault =
    wanted === undefined ? 'several sheets have a table' : `there is no sheet ${shown(wanted)}`
  throw refusal(
    file,
    `${fault}. Choose one with --sheet: ${likely.map(({ sheet }) => shown(sheet)).join(', ')}.`,
  )
}

function showsMark(data: Sheet['data'], place: number, own: Mark): boolean {
  const texts = data
    .slice(0, markRows)
    .map((row) => row[place])
    .filter((value) => typeof value === 'string')
    .map(cleanText)
  const numbersWith = (mark: Mark) =>
    texts.filter((text) => numberOf(text, mark) !== undefined).length
  return numbersWith(own) > Math.max(numbersWith(own === ',' ? '.' : ','), texts.length / 2)
}

/** The package gives durations as dates. A column holds real ones if any lies after the calendar's first year. */
function datedPlaces(data: Sheet['data']): ReadonlySet<number> {
  const places = new Set<number>()
  for (const row of data)
    for (let at = 0; at < row.length; at += 1) {
      const value = row[at]
      if (value instanceof Date && value.getUTCFullYear() > 1900) places.add(at)
    }
  return places
}

function textOf(value: unknown, decimal: Mark, isDated: boolean): string {
  if (typeof value === 'number') return `${value}`.replace('.', decimal)
  if (!(value instanceof Date)) return textOfValue(value)
  // A time is a fraction of a day, and the package rounds it down: 08:00 may come as 07:59:59.999.
  const ms = value.getTime()
  const text = textOfValue(new Date((ms + 1) % 1000 === 0 ? ms + 1 : ms))
  const hours = Math.floor((ms + 1 - dayZeroMs) / 3_600_000)
  if (!isDated && hours >= 24) return `${hours}${text.slice(13) || ':00:00'}`
  // A time of day alone lies on day 0 of the calendar.
  return /^(?:1899-12-30|1904-01-01)/.test(text) ? text.slice(11) || '00:00:00' : text
}
