// Text becomes records: the cells of a row as they were written (RFC 4180), and the line of each.

import Papa from 'papaparse'
import type { TextPiece } from './file-text.ts'
import { rowCharsMax } from './limits.ts'
import { refusal } from './refusal.ts'

const quoteFault =
  'the quote that opens this cell is not closed at its end. Close it, and write a quote inside a cell twice ("").'

export interface Records {
  readonly records: string[][]
  readonly lines: number[]
}

interface Parsed extends Records {
  /** Where the first record that is not complete begins, and its line. */
  readonly end: number
  readonly endLine: number
  /** Where the first cell with a wrong quote begins. */
  readonly faultAt: number | undefined
}

/** What a text is cut by, and what errors call it. */
export interface RecordForm {
  readonly name: string
  /** Empty for a sheet. */
  readonly delimiter: string
  /** Lines above this one are not parsed, since a title need not be CSV. */
  readonly firstLine: number
}

export async function* readRecords(
  pieces: AsyncIterable<TextPiece>,
  { name, delimiter, firstLine }: RecordForm,
): AsyncGenerator<Records & { readonly progress: number }> {
  let rest = ''
  let line = 1
  let awaitedChars = 0
  for await (const piece of pieces) {
    let text = rest + piece.text
    for (; line < firstLine && text.includes('\n'); line += 1) {
      text = text.slice(text.indexOf('\n') + 1)
    }
    // Programs from the days of DOS end a file with Ctrl-Z.
    if (piece.isLast && text.endsWith('\x1a')) text = text.slice(0, -1)
    const refuseAt = (at: number, message: string): Error => {
      const before = parseRecords(text.slice(0, at), delimiter, { line, isLast: true })
      const column = before.records.at(-1)?.length ?? 1
      return refusal({ name, line: line + breaksIn(text.slice(0, at)), column }, message)
    }
    if (piece.fault !== undefined) throw refuseAt(text.length, piece.fault)
    if (line < firstLine) continue
    if (text.length < awaitedChars && !piece.isLast) {
      rest = text
      continue
    }
    const isTooLong = rest.length > rowCharsMax
    const parsed = parseRecords(text, delimiter, { line, isLast: piece.isLast || isTooLong })
    if (parsed.faultAt !== undefined) throw refuseAt(parsed.faultAt, quoteFault)
    if (isTooLong) {
      throw refuseAt(0, `the row has more than ${rowCharsMax} characters. Check its line breaks.`)
    }
    rest = text.slice(parsed.end)
    // A long row is parsed again only when it has doubled, or its time would grow with the square of its length.
    awaitedChars = Math.min(2 * rest.length, rowCharsMax)
    line = parsed.endLine
    yield { records: parsed.records, lines: parsed.lines, progress: piece.progress }
  }
}

/** Parses a text that begins on `line`. Unless it `isLast`, the record at its end is left. */
export function parseRecords(
  text: string,
  delimiter: string,
  { line, isLast }: { readonly line: number; readonly isLast: boolean },
): Parsed {
  const parser = new Papa.Parser({ delimiter, newline: '\n' })
  const { data, errors, meta }: Papa.ParseResult<string[]> = parser.parse(text, 0, !isLast)
  const hasQuotes = text.includes('"')
  const lines: number[] = []
  let endLine = line
  for (const record of data) {
    lines.push(endLine)
    endLine += 1
    if (hasQuotes) for (const cell of record) endLine += breaksIn(cell)
  }
  const index = errors.find(({ row = 0 }) => row < data.length)?.index
  const faultAt = index === undefined ? undefined : index - 1
  return { records: data, lines, end: meta.cursor, endLine, faultAt }
}

export function isBlank(text: string): boolean {
  return text.trim() === ''
}

export function breaksIn(text: string): number {
  let count = 0
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count += 1
  return count
}
