// Finds the row of sums that a spreadsheet has below a table. As an example, it would outweigh all others.

import { refusal } from './refusal.ts'
import type { Cell } from './table.ts'

const label =
  /^(?:(?:grand )?totals?|sum|summe|gesamt|(?:gesamt)?ergebnis|totale|totaal|итого|合計|合计):?$/i

/** A number that is still a text, such as $1,250. */
const sum = /^\P{L}*\d\P{L}*$/u

/** It is the last row, begins with a word that no other row begins with, and has no other text. */
export class TotalRow {
  #labelled = 0
  #lastLine: number | undefined

  watch(rows: readonly (readonly Cell[])[], lines: readonly number[]): void {
    const last = rows.at(-1)
    if (last === undefined) return
    for (const row of rows) if (isLabelled(row)) this.#labelled += 1
    const others = last.slice(1).filter((cell) => cell !== null)
    const hasSums =
      others.length > 0 && others.every((cell) => typeof cell === 'number' || sum.test(cell))
    this.#lastLine = isLabelled(last) && hasSums ? lines.at(-1) : undefined
  }

  /** Call it after the last row. */
  demandNone(name: string, columns: readonly string[]): void {
    if (this.#lastLine === undefined || this.#labelled > 1) return
    const message =
      'the last row looks like the sums of the others. Remove it, or move it up if it is data.'
    throw refusal({ name, line: this.#lastLine, column: columns[0] || 1 }, message)
  }
}

function isLabelled(row: readonly Cell[]): boolean {
  return typeof row[0] === 'string' && label.test(row[0])
}
