// Finds the row of units that some tables have below their header. As an example, it would add classes and gaps.

import { refusal } from './refusal.ts'
import type { RowBatch } from './table.ts'

const amount = /^\P{L}*\d/u
const gap = /^(?:[-–—?.]+|n\/?a|nan|null|none|missing|unknown)$/i
const bracketed = /^[[(].*[\])]$/

/** Throws if the first row of a table has words above columns of numbers, and no value of its own. */
export function demandNoUnits(
  { name, columns }: { readonly name: string; readonly columns: readonly string[] },
  { rows: [first = [], ...below], lines }: Pick<RowBatch, 'rows' | 'lines'>,
  isRead: readonly boolean[],
): void {
  const cells = first.flatMap((cell, at) => (isRead[at] && cell !== null ? [{ cell, at }] : []))
  // A unit may begin with a digit, as 1/min does.
  const amounts = cells.filter(({ cell }) => amount.test(`${cell}`))
  if (cells.some(({ cell }) => typeof cell === 'number') || 2 * amounts.length >= cells.length)
    return
  const hasNumbers = (at: number) =>
    below.filter((row) => typeof row[at] === 'number').length > below.length / 2
  const words = cells.filter(({ cell }) => !gap.test(`${cell}`) && !amount.test(`${cell}`))
  const units = words.filter(({ at }) => hasNumbers(at))
  const hasTexts = words.some(({ cell, at }) => !hasNumbers(at) && !bracketed.test(`${cell}`))
  if (new Set(units.map(({ cell }) => cell)).size <= Number(hasTexts)) return
  const { at } = units[0]!
  throw refusal(
    { name, line: lines[0], column: columns[at] || at + 1 },
    'the first row looks like the units of the columns. Remove it, or move it down if it is data.',
  )
}
