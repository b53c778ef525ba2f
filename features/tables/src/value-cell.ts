// A value with a type, from Parquet or from memory, as the cell that the same table has in CSV.

import { hexEncode, isBytes, isDate } from '@myelin/base'
import { cleanText, copiedCell, type Markers, numberOf } from './cell-text.ts'
import type { Cell } from './table.ts'

/** Returns undefined for what is no cell, such as a list. */
export function cellOfValue(value: unknown, markers: Markers): Cell | undefined {
  if (value === null || value === undefined) return null
  if (typeof value === 'number') {
    if (Number.isFinite(value)) return markers.has(value) ? null : value + 0
    return Number.isNaN(value) ? null : value > 0 ? 'inf' : '-inf'
  }
  if (typeof value === 'bigint' && Number.isSafeInteger(Number(value))) {
    return cellOfValue(Number(value), markers)
  }
  if (typeof value === 'boolean' || isDate(value)) return textOfValue(value) || null
  if (typeof value !== 'string' && typeof value !== 'bigint') return undefined
  const text = cleanText(`${value}`)
  if (markers.has(text)) return null
  return text.includes(',') ? text : (numberOf(text, '.') ?? text)
}

/** Any value as a text. Lists and structures become JSON, and bytes hexadecimal. */
export function textOfValue(value: unknown): string {
  if (typeof value === 'boolean') return value ? 'True' : 'False'
  if (typeof value !== 'object' || value === null) return String(value ?? '')
  if (isDate(value)) return Number.isNaN(value.getTime()) ? '' : dateText(value)
  if (isBytes(value)) return hexEncode(value)
  return JSON.stringify(value, (_, part) =>
    typeof part === 'bigint' ? copiedCell(`${part}`) : part,
  )
}

/** A value that is only copied. A text stays one, even if it looks like a number. */
export function copiedValue(value: unknown): Cell {
  return typeof value === 'string' ? value : copiedCell(textOfValue(value))
}

/** In UTC, as pandas writes it. */
function dateText(date: Date): string {
  return date
    .toISOString()
    .replace(/(?:(?:T00:00:00)?\.000)?Z$/, '')
    .replace('T', ' ')
}
