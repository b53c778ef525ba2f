// Between the parts of A2A and the values of jobs (docs/reference/a2a.md). Pure.

import type { Part } from '@a2a-js/sdk'
import { isBytes, isDate } from '@myelin/base'
import { bytesPart, textOf, textPart } from './part-text.ts'

/** Text alone is a string, and one data part its value. Anything else keeps the form of its parts. */
export function jobInputOf(parts: readonly Part[]): unknown {
  const [first] = parts
  if (parts.every(({ filename }) => filename === '')) {
    if (parts.every(({ content }) => content?.$case === 'text')) return textOf(parts)
    if (parts.length === 1 && first?.content?.$case === 'data') return first.content.value
  }
  return {
    parts: parts.map(({ content, filename, mediaType, metadata }) => ({
      ...(content && {
        [content.$case]: content.$case === 'raw' ? new Uint8Array(content.value) : content.value,
      }),
      ...(filename === '' ? {} : { filename }),
      ...(mediaType === '' ? {} : { mediaType }),
      ...(metadata && { metadata }),
    })),
  }
}

export function partOf(value: unknown): Part {
  if (typeof value === 'string') return textPart(value)
  if (isBytes(value)) return bytesPart(value)
  const mediaType = 'application/json'
  // The SDK reads a data part with null as a part without content.
  if (value === undefined || value === null) return { ...textPart('null'), mediaType }
  return { ...textPart(''), content: { $case: 'data', value: jsonOf(value) }, mediaType }
}

/** Whether a result only repeats the parts, as that of `myelin work` does. */
export function repeats(result: Part, parts: readonly Part[]): boolean {
  const [whole, ...pieces] = [result, ...parts].map(({ content }) =>
    content?.$case === 'text' || content?.$case === 'raw' ? Buffer.from(content.value) : undefined,
  )
  if (whole === undefined || pieces.length === 0) return false
  return pieces.every((piece) => piece !== undefined) && whole.equals(Buffer.concat(pieces))
}

/** What JSON lacks becomes a string, as in the JSON of Protocol Buffers. */
function jsonOf(value: unknown): unknown {
  if (isBytes(value)) return Buffer.from(value).toString('base64')
  if (typeof value === 'bigint') return String(value)
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value)
  if (typeof value !== 'object' || value === null) return value ?? null
  if (isDate(value)) return value.toISOString()
  if (Array.isArray(value)) return value.map(jsonOf)
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, jsonOf(item)]))
}
