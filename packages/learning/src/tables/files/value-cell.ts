// A value with a type, from Parquet or from memory, as the cell that the same table has in CSV.

import type { Cell } from '../table.ts'
import { cleanText, numberOf } from './cell-text.ts'

/** Returns undefined for what is no cell, such as a list. */
export function cellOfValue(value: unknown, markers: ReadonlySet<string>): Cell | undefined {
  if (value === null || value === undefined) return null
  if (typeof value === 'number') {
    if (Number.isFinite(value)) return isMarked(value, markers) ? null : value + 0
    return Number.isNaN(value) ? null : value > 0 ? 'inf' : '-inf'
  }
  if (typeof value === 'bigint' && Number.isSafeInteger(Number(value))) {
    return cellOfValue(Number(value), markers)
  }
  if (typeof value === 'boolean') return value ? 'True' : 'False'
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? null : dateText(value)
  if (typeof value !== 'string' && typeof value !== 'bigint') return undefined
  const text = cleanText(`${value}`)
  if (markers.has(text)) return null
  return text.includes(',') ? text : (numberOf(text, '.') ?? text)
}

function isMarked(value: number, markers: ReadonlySet<string>): boolean {
  return Number.isInteger(value) && markers.has(`${value}`)
}

/** In UTC, as pandas writes it. */
function dateText(date: Date): string {
  return date
    .toISOString()
    .replace(/(?:(?:T00:00:00)?\.000)?Z$/, '')
    .replace('T', ' ')
}
