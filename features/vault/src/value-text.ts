// A value as text: JSON, with the numbers that JSON lacks written as JavaScript writes them.

import { isBytes } from '@myelin/base'
import { UnreadableValue } from './batches/value-codec.ts'

/** Bytes are written in base64. */
export function valueText(value: unknown): string {
  if (value instanceof UnreadableValue) return '(unreadable)'
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value !== 'object' || value === null) return Object.is(value, -0) ? '-0' : `${value}`
  if (isBytes(value)) return `"${Buffer.from(value).toString('base64')}"`
  if (Array.isArray(value)) return `[${value.map(valueText).join()}]`
  const fields = Object.entries(value).map(([key, item]) => `${valueText(key)}:${valueText(item)}`)
  return `{${fields.join()}}`
}
