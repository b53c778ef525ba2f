// Recognises the delimiter, the header and the columns of a text table from its first lines.

import { cleanText, columnName, isNumber } from './cell-text.ts'
import { isBlank, parseRecords, type RecordForm } from './records.ts'
import { refusal } from './refusal.ts'
import type { TableOptions } from './table-options.ts'

/** If two fit equally well, the first one wins: it is the less likely one inside a cell. */
const delimiters = ['\t', ';', '|', ',']

/** The header as R's `write.table` writes it by default. */
const quotedNames = /^"[^"\n]+"(?: "[^"\n]+")+\n/

/** The form of a text table. */
export interface Layout extends RecordForm {
  /** Whether the first record has the names of the columns. */
  readonly hasHeader: boolean
  readonly columns: readonly string[]
  /** Where in a record each column is. */
  readonly places: readonly number[]
  /** The header as it was written. */
  readonly header: readonly string[]
  /** How many cells a record may have, with and without delimiters at its end. */
  readonly lengths: readonly number[]
}

/** The first lines of a file. */
export interface Start {
  readonly name: string
  readonly text: string
  readonly isLast: boolean
}

export interface Row {
  readonly cells: readonly string[]
  readonly line: number
}

export function layoutOf(start: Start, options: TableOptions): Layout {
  const { name, text, isLast } = start
  const declared = /^"?sep=([^"\n])"?[,;\t]*\n/i.exec(text)?.[1]
  const line = options.headerLine ?? (declared === undefined ? 1 : 2)
  const body = text
    .split('\n')
    .slice(line - 1)
    .join('\n')
  const rowsBy = (delimiter: string): Row[] => {
    const { records, lines } = parseRecords(body, delimiter, { line, isLast: true })
    const rows = records.map((cells, at) => ({ cells, line: lines[at]! }))
    if (!isLast && rows.length > 1) rows.pop()
    return rows.filter(({ cells }) => !cells.every(isBlank))
  }
  const delimiter =
    options.delimiter ?? declared ?? (quotedNames.test(body) ? ' ' : delimiterOf(rowsBy))
  const rows = rowsBy(delimiter)
  const mayNameRows = options.header === undefined && (delimiter !== ',' || /^".*\n"/.test(body))
  if (mayNameRows && hasRowNames(rows))
    rows[0] = { line: rows[0]!.line, cells: ['', ...rows[0]!.cells] }
  return layoutOfRows({ name, delimiter, firstLine: line }, rows, options)
}

/** Finds the header among the first rows that are not empty. */
export function layoutOfRows(
  form: RecordForm,
  rows: readonly Row[],
  options: TableOptions,
): Layout {
  const { name, delimiter, firstLine: line } = form
  if (rows.length === 0) {
    const fault = line > 1 ? `the file is empty from line ${line} on.` : 'the file is empty.'
    throw refusal({ name }, `${fault} A table needs a line with the names of its columns.`)
  }
  if (options.header !== undefined || (options.headerLine === undefined && beginsWithData(rows)))
    return layoutWithoutHeader(form, rows, options.header ?? [])
  const [header, ...below] = options.headerLine === undefined ? rows.slice(titlesIn(rows)) : rows
  const { cells, line: firstLine } = header!
  if (options.headerLine === undefined && isData(cells)) {
    const mend = `If it is data, pass --header none or --header NAMES; if not, --header-line ${firstLine}.`
    throw refusal({ name, line: firstLine }, `the header has only numbers. ${mend}`)
  }
  const places = placesOf(name, header!, below)
  const columns = places.map((place) => columnName(cells[place]!))
  const width = (places.at(-1) ?? 0) + 1
  const lengths = [width, cells.length, Math.max(width, usualLength(below))]
  return { name, delimiter, firstLine, columns, places, header: cells, lengths, hasHeader: true }
}

function layoutWithoutHeader(
  form: RecordForm,
  rows: readonly Row[],
  names: readonly string[],
): Layout {
  const { cells, line } = rows[0]!
  if (names.length > 0 && names.length !== cells.length) {
    const fault = `the row has ${cells.length} cells, and --header names ${names.length} columns.`
    throw refusal({ name: form.name, line }, `${fault} Name each column.`)
  }
  const columns = cells.map((_, at) => columnName(names[at] ?? `column${at + 1}`))
  const places = [...cells.keys()]
  return {
    ...form,
    firstLine: line,
    columns,
    places,
    header: columns,
    lengths: [cells.length],
    hasHeader: false,
  }
}

/** The first row has numbers wherever the others have, and most of its texts recur in their columns. */
function beginsWithData([first, ...below]: readonly Row[]): boolean {
  const columns = first!.cells
    .map(cleanText)
    .map((text, at) => {
      const others = below.map(({ cells }) => cleanText(cells[at] ?? ''))
      const hasNumbers = others.filter(isNumber).length > others.length / 2
      return { text, hasNumbers, recurs: others.filter((other) => other === text).length > 1 }
    })
    .filter(({ text }) => text !== '')
  const { numbers = [], texts = [] } = Object.groupBy(columns, ({ hasNumbers }) =>
    hasNumbers ? 'numbers' : 'texts',
  )
  const recurring = texts.filter(({ recurs }) => recurs).length
  return (
    numbers.length > 0 &&
    numbers.every(({ text }) => isNumber(text)) &&
    recurring >= Math.max(1, texts.length / 2)
  )
}

/** R's `write.table` puts a different name before each row, and nothing above these. */
function hasRowNames([header, ...below]: readonly Row[]): boolean {
  const width = header?.cells.length ?? 0
  return (
    width > 1 &&
    below.every(({ cells }) => cells.length === width + 1) &&
    below.some(({ cells }) => !isBlank(cells[width]!)) &&
    new Set(below.map(({ cells }) => cells[0])).size === below.length &&
    // Otherwise the first row is a title, and the second one the header.
    (below[0]!.cells.some(isNumber) || !below.some(({ cells }) => cells.some(isNumber)))
  )
}

function delimiterOf(rowsBy: (delimiter: string) => Row[]): string {
  let best = { delimiter: ',', fit: 0 }
  for (const delimiter of delimiters) {
    const rows = rowsBy(delimiter)
    const fit = fitOf(rows, delimiter)
    // One column of numbers with decimal commas looks like a title above two columns.
    const isOneColumn =
      delimiter === ',' &&
      rows[0]?.cells.length === 1 &&
      rows.some(({ cells }) => cells.length === 2) &&
      rows.slice(1).every(({ cells }) => cells.length === 1 || isNumber(cells.join(',').trim()))
    if (fit > best.fit) best = { delimiter: isOneColumn ? ';' : delimiter, fit }
  }
  if (best.fit > 0) return best.delimiter
  // Spaces also stand inside the texts of a single column, so they must give an even table with numbers.
  const [header, ...below] = rowsBy(' ').map(({ cells }) => cells)
  const isEven = below.every((cells) => cells.length === below[0]!.length && cells.some(isNumber))
  const extra = (below[0]?.length ?? 0) - (header?.length ?? 0)
  return below.length > 1 && header!.length > 2 && isEven && (extra === 0 || extra === 1)
    ? ' '
    : ','
}

/** The right delimiter cuts all rows, into as many cells each, and leaves no other one in them. */
function fitOf(rows: readonly Row[], delimiter: string): number {
  const cut = rows.filter(({ cells }) => cells.length > 1)
  if (cut.length === 0 || (cut[0] !== rows[0] && cut.length < 2)) return 0
  const usual = usualLength(cut)
  const even = cut.filter(({ cells }) => cells.length === usual)
  const others = new RegExp(`["${delimiters.filter((other) => other !== delimiter).join('')}]`)
  const cells = rows.flatMap((row) => row.cells.slice(0, 100))
  const clean = cells.filter((cell) => !others.test(cell) || isNumber(cell.trim()))
  return (2 * cut.length + even.length) / rows.length + clean.length / cells.length
}

/** How many rows stand above the header. They are shorter than the others, or at most half filled. */
function titlesIn(rows: readonly Row[]): number {
  const filled = rows.map(({ cells }) => cells.map(cleanText).filter((cell) => cell !== ''))
  const usual = usualLength(rows)
  const width = Math.max(...filled.map(({ length }) => Math.min(length, usual)))
  const count = rows.findIndex(({ cells }, at) => {
    // pandas writes ",name" above an index and one column.
    const hasIndex = cells.length === 2 && usual === 2 && isBlank(cells[0]!)
    return hasIndex || (cells.length >= width && filled[at]!.length > width / 2)
  })
  if (count <= 0) return 0
  // If data follows, the row above was a header that lacks names, and is refused as such.
  const numbers = filled[count]!.filter(isNumber)
  if (filled.slice(0, count).some(({ length }) => length > 1)) {
    const hasNumbersBelow = filled.slice(count + 1, count + 4).some((row) => row.some(isNumber))
    const isComplete = rows[count]!.cells.slice(1, width).every((cell) => !isBlank(cell))
    return numbers.length === 0 && isComplete && hasNumbersBelow ? count : 0
  }
  const areYears = numbers.every((cell) => /^(?:19|20)\d\d$/.test(cell))
  const isNumbered = numbers.length > 1 && numbers.every((cell, at) => Number(cell) === at)
  return areYears || isNumbered ? count : 0
}

/** pandas numbers columns without names from 0. */
function isData(cells: readonly string[]): boolean {
  const names = cells.map(cleanText).filter((cell) => cell !== '')
  return names.every(isNumber) && names.some((name, at) => name !== `${at}`)
}

/** Leaves out columns that have neither a name nor cells, and all indexes of pandas but the first. */
function placesOf(name: string, header: Row, below: readonly Row[]): number[] {
  const places: number[] = []
  const end = header.cells.findLastIndex((cell) => !isBlank(cell))
  let hasIndex = false
  for (const [place, cell] of header.cells.slice(0, end + 1).entries()) {
    if (columnName(cell) !== '') places.push(place)
    else if (below.some(({ cells }) => !isBlank(cells[place] ?? ''))) {
      if (isBlank(cell) && places.length > 0) {
        const mend = 'Name it, or give the line of the header with --header-line.'
        const where = { name, line: header.line, column: place + 1 }
        throw refusal(where, `the column has no name. ${mend}`)
      }
      if (!hasIndex) places.push(place)
      hasIndex = true
    }
  }
  return places
}

/** The most frequent number of cells. Of two that are as frequent, the larger one. */
function usualLength(rows: readonly Row[]): number {
  const groups = [...Map.groupBy(rows, ({ cells }) => cells.length)]
  groups.sort(([a, ofA], [b, ofB]) => ofB.length - ofA.length || b - a)
  return groups[0]?.[0] ?? 0
}
