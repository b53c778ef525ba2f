// Finds the rows of sums that a spreadsheet has in a table or below it. As an example, each would outweigh all others.

import { refusal } from './refusal.ts'
import type { Cell } from './table.ts'

const label =
  /^(?:(?:grand |sub-?)?totals?|sum|(?:zwischen|gesamt)?summe|gesamt|(?:gesamt)?ergebnis|totale|totaal|итого|合計|合计):?$/i
const meanLabel = /^(?:average|mean|avg|mittelwert|durchschnitt):?$/i

/** A number that is still a text, such as $1,250, or a dash. */
const sum = /^\P{L}*$/u
/** Among fewer rows, one may be the sum of those before it by chance. */
const summedRowsMin = 10
/** Each cell may be shown rounded. */
const tolerance = 1e-3

export class TotalRow {
  readonly #sums: Float64Array
  readonly #counts: Float64Array
  readonly #largest: Float64Array
  readonly #labels = new Map<string, number>()
  #rows = 0
  #summing: number | undefined
  #means = 0
  #meanLine: number | undefined
  #last: { readonly line: number; readonly word: string } | undefined

  constructor(columns: number) {
    this.#sums = new Float64Array(columns)
    this.#counts = new Float64Array(columns)
    this.#largest = new Float64Array(columns)
  }

  watch(rows: readonly (readonly Cell[])[], lines: readonly number[]): void {
    for (const [at, row] of rows.entries()) {
      const first = row.find((cell) => cell !== null)
      const word = typeof first === 'string' && label.test(first) ? first.toLowerCase() : undefined
      const isMean = typeof first === 'string' && meanLabel.test(first)
      // Average is a rating too, which other rows then have.
      if (isMean) this.#means += 1
      if (isMean && this.#hasMeans(row)) this.#meanLine = lines[at]
      if (word !== undefined) this.#labels.set(word, 1 + (this.#labels.get(word) ?? 0))
      if (this.#addsUp(row, word !== undefined)) this.#summing ??= lines[at]
      // A note below the table has no figures.
      if (!row.some(isFigure)) continue
      const hasNoText = word && row.filter((cell) => !isPlain(cell)).length === 1
      this.#last = hasNoText ? { line: lines[at]!, word } : undefined
    }
  }

  /** Call it after the last row. A label counts only if no other row begins with it. */
  demandNone(name: string, columns: readonly string[]): void {
    const column = columns[0] || 1
    const line = this.#summing ?? (this.#means === 1 ? this.#meanLine : undefined)
    if (line !== undefined)
      throw refusal(
        { name, line, column },
        'this row has the sums or means of the rows above it. Remove it and any like it, or move it up if it is data.',
      )
    if (this.#last !== undefined && this.#labels.get(this.#last.word) === 1)
      throw refusal(
        { name, line: this.#last.line, column },
        'the last row looks like the sums of the others. Remove it, or move it up if it is data.',
      )
  }

  /** A mean may be shown as a whole number. */
  #hasMeans(row: readonly Cell[]): boolean {
    const isMean = (cell: number, at: number) =>
      Math.abs(cell - this.#sums[at]! / this.#counts[at]!) <= (Number.isInteger(cell) ? 0.5 : 0.05)
    const numbers = row.flatMap((cell, at) => (typeof cell === 'number' ? [isMean(cell, at)] : []))
    return numbers.length > 0 && numbers.every(Boolean)
  }

  /** Whether each number of the row is the sum of its column so far. One alone needs a label or an empty cell. */
  #addsUp(row: readonly Cell[], isLabelled: boolean): boolean {
    let [sums, others] = [0, 0]
    for (let at = 0; at < row.length; at += 1) {
      const cell = row[at]
      if (typeof cell !== 'number') continue
      const size = Math.abs(cell)
      if (Math.abs(cell - this.#sums[at]!) > tolerance * size) others += 1
      else if (size > 2 * this.#largest[at]!) sums += 1
      this.#sums[at]! += cell
      this.#counts[at]! += 1
      if (size > this.#largest[at]!) this.#largest[at] = size
    }
    this.#rows += 1
    if (others > 0 || sums === 0) return false
    return isLabelled || (this.#rows > summedRowsMin && (sums > 1 || row.includes(null)))
  }
}

function isFigure(cell: Cell): boolean {
  return typeof cell === 'number' || (cell !== null && sum.test(cell) && /\d/.test(cell))
}

function isPlain(cell: Cell): boolean {
  return typeof cell !== 'string' || sum.test(cell)
}
