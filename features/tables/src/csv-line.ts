// Writes CSV (RFC 4180) in which a text stays a text when a spreadsheet opens it.

import { isNumber } from './cell-text.ts'
import type { Cell } from './table.ts'

/** A spreadsheet computes a cell that begins so. A sign alone is a text to it. */
const formula = /^(?:[\t\r]|\s*(?:[=@＝＠]|[-+＋－]\s*\S))/

/**
 * One row of CSV with commas, without a line break at its end. A text that a spreadsheet would run as a
 * formula gets an apostrophe in front. Numbers stay as they are, also as texts such as "-3,5".
 */
export function csvLine(cells: readonly Cell[]): string {
  // An empty line would be no row.
  return cells.map(csvCell).join(',') || '""'
}

function csvCell(cell: Cell): string {
  if (typeof cell !== 'string') return `${cell ?? ''}`
  const isFormula = formula.test(cell) && !isSignedNumber(cell.trim()) && !/^[-+]\d+$/.test(cell)
  const text = isFormula ? `'${cell}` : cell
  return /[",;|\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}

/** A spreadsheet takes the phone number +49 151 234 for a formula. */
function isSignedNumber(text: string): boolean {
  return isNumber(text) && !/^\+.*\s/.test(text)
}
