// Which decimal mark each column of a file has. A number such as 0,5 or 1,234.5 shows it. 1,234 does not,
// and is read only when its column, or else all other columns, have shown theirs.

import {
  cleanText,
  type Mark,
  type Markers,
  markersOf,
  numberOf,
  plainNumber,
} from './cell-text.ts'
import { markRows } from './limits.ts'
import type { Records } from './records.ts'
import { refusal, shown } from './refusal.ts'
import { type BatchOptions, type Cell, columnsRead } from './table.ts'
import type { TableOptions } from './table-options.ts'

const mend = 'Say which mark is the decimal one: --decimal point or --decimal comma.'

interface MarkedTable {
  readonly name: string
  readonly columns: readonly string[]
  readonly delimiter: string
  /** Starts another reading, with a text for each column. */
  readonly records: () => AsyncIterable<Records>
}

export class DecimalMarks {
  readonly #table: MarkedTable
  readonly #markers: Markers
  /** Whether a number such as -999 stands for an empty cell. */
  readonly #hasNumberMarkers: boolean
  readonly #given: Mark | undefined
  /** The code of each column's mark, or 0. */
  readonly #codes: Uint8Array
  /** The marks that numbers have shown. */
  readonly #seen = new Set<Mark>()
  /** Those of columns that are not read. They count last, because "1,2" may be a list there. */
  readonly #seenElsewhere = new Set<Mark>()
  #surveyedRows = 0

  constructor(table: MarkedTable, { decimal, missing }: TableOptions) {
    this.#table = table
    this.#markers = markersOf(missing)
    this.#hasNumberMarkers = [...this.#markers].some((marker) => typeof marker === 'number')
    this.#given = decimal
    this.#codes = new Uint8Array(table.columns.length).fill(decimal?.charCodeAt(0) ?? 0)
  }

  /** Returns undefined if the cell cannot be read before `settle`. */
  cellOf(written: string, column: number, line: number): Cell | undefined {
    const cell = this.#read(written, column, line)
    return this.#hasNumberMarkers && typeof cell === 'number' && this.#markers.has(cell)
      ? null
      : cell
  }

  #read(written: string, column: number, line: number): Cell | undefined {
    if (written === '') return null
    const plain = plainNumber(written, this.#codes[column] || -1)
    if (!Number.isNaN(plain) && !this.#hasNumberMarkers) return plain
    const text = cleanText(written)
    if (this.#markers.has(text)) return null
    if (this.#given !== undefined) return numberOf(text, this.#given) ?? text
    const point = numberOf(text, '.')
    const comma = numberOf(text, ',')
    if (point === comma) return point ?? text
    if (point !== undefined && comma !== undefined) {
      const code = this.#codes[column]
      return code === 0 ? undefined : code === 0x2e ? point : comma
    }
    if (!this.#adopt(column, point === undefined ? ',' : '.')) {
      const fault = `${shown(text)} has another decimal mark than other numbers of the file.`
      throw this.#refusal(column, line, `${fault} Correct it. ${mend}`)
    }
    return point ?? comma
  }

  /** Reads a cell such as 1,234, after looking through the file for numbers that show the mark. */
  async settle(written: string, column: number, line: number, wanted: BatchOptions): Promise<Cell> {
    const text = cleanText(written)
    // Between commas, a point is the decimal mark unless the file or the model shows otherwise.
    const usual =
      this.#table.delimiter === ',' && text.includes('.') ? (wanted.usualDecimal ?? '.') : undefined
    const ofOthers = (): Mark | undefined =>
      this.#seen.size > 1 ? undefined : (this.#seen.values().next().value ?? usual)
    const isSettled = (): boolean =>
      this.#codes[column] !== 0 || (this.#surveyedRows >= markRows && ofOthers() !== undefined)
    if (this.#surveyedRows < Number.POSITIVE_INFINITY && !isSettled()) {
      await this.#survey(isSettled, wanted)
    }
    const [elsewhere, another] = this.#seenElsewhere
    const mark = ofOthers() ?? (another ? undefined : elsewhere) ?? wanted.usualDecimal
    if (this.#codes[column] === 0 && mark !== undefined) this.#adopt(column, mark)
    const cell = this.cellOf(text, column, line)
    if (cell !== undefined) return cell
    const readings = `${numberOf(text, '.')} or ${numberOf(text, ',')}`
    throw this.#refusal(column, line, `${shown(text)} is ambiguous: ${readings}. ${mend}`)
  }

  async #survey(isSettled: () => boolean, wanted: BatchOptions): Promise<void> {
    const isRead = columnsRead(this.#table.columns, wanted)
    let rows = 0
    for await (const { records, lines } of this.#table.records()) {
      wanted.signal?.throwIfAborted()
      for (const [row, record] of records.entries()) {
        for (const [column, text] of record.entries()) {
          if (isRead[column]) this.cellOf(text, column, lines[row]!)
          else this.#noteElsewhere(cleanText(text))
        }
      }
      rows += records.length
      this.#surveyedRows = Math.max(this.#surveyedRows, rows)
      if (isSettled()) return
    }
    this.#surveyedRows = Number.POSITIVE_INFINITY
  }

  #noteElsewhere(text: string): void {
    const marks = (['.', ','] as const).filter((mark) => numberOf(text, mark) !== undefined)
    if (marks.length === 1) this.#seenElsewhere.add(marks[0]!)
  }

  /** Returns false if the mark contradicts what is known. */
  #adopt(column: number, mark: Mark): boolean {
    const code = mark.charCodeAt(0)
    if (this.#codes[column] !== 0) return this.#codes[column] === code
    // Between commas and beside decimal points, "1,2" may as well be a list.
    if (this.#table.delimiter === ',' && this.#seen.has(mark === '.' ? ',' : '.')) return false
    this.#codes[column] = code
    this.#seen.add(mark)
    return true
  }

  #refusal(column: number, line: number, message: string): Error {
    const { name, columns } = this.#table
    return refusal({ name, line, column: columns[column] }, message)
  }
}
