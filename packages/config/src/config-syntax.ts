// Code that the three readers of configuration text share. They take bytes and return a plain
// value, or a fault with its position.

import { type Ok, ok, utf8Decode } from '@myelin/base'
import { configurationFileBytesMax, nestingDepthMax } from './limits.ts'

export type SyntaxFaultCode =
  | 'config_too_large'
  | 'config_not_utf8'
  | 'config_syntax'
  | 'config_duplicate_key'
  | 'config_not_allowed'

export interface SyntaxFault {
  readonly ok: false
  readonly fault: SyntaxFaultCode
  /** Counted from 1. Missing if the fault has no position. */
  readonly line?: number
  readonly column?: number
  /** One line that says what is wrong. */
  readonly detail: string
}

export type SyntaxResult<Value = unknown> = Ok<Value> | SyntaxFault

/** Text in memory, or the bytes of a file. */
export type ConfigurationText = string | Uint8Array

/** Decodes strict UTF-8 up to the size limit. */
export function decodeText(source: ConfigurationText): SyntaxResult<string> {
  // A string has at most as many UTF-16 units as bytes, so this cheap comparison never refuses too much.
  if (source.length > configurationFileBytesMax) {
    const detail = `the file is larger than ${configurationFileBytesMax} bytes`
    return { ok: false, fault: 'config_too_large', detail }
  }
  if (typeof source === 'string') return ok(source)
  const text = utf8Decode(source)
  return text === undefined
    ? { ok: false, fault: 'config_not_utf8', detail: 'the file is not UTF-8' }
    : ok(text)
}

/** Returns the value of a document, unless its nesting is so deep that a recursive reader could fail. */
export function accept<Value>(value: Value): SyntaxResult<Value> {
  const pending: { readonly node: unknown; readonly depth: number }[] = [{ node: value, depth: 0 }]
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    const { node, depth } = next
    if (typeof node !== 'object' || node === null) continue
    if (depth >= nestingDepthMax) {
      const detail = `the nesting is deeper than ${nestingDepthMax} levels`
      return { ok: false, fault: 'config_not_allowed', detail }
    }
    for (const inner of Object.values(node)) pending.push({ node: inner, depth: depth + 1 })
  }
  return ok(value)
}

/** Creates a fault for an offset in the text. */
export function faultAt(
  fault: SyntaxFaultCode,
  detail: string,
  text: string,
  offset: number,
): SyntaxFault {
  const before = text.slice(0, offset).split('\n')
  return { ok: false, fault, detail, line: before.length, column: (before.at(-1) ?? '').length + 1 }
}

/** Shortens the message of a foreign parser to one line. */
export function oneLine(message: string): string {
  const [first = ''] = message.split('\n\n')
  // biome-ignore lint/suspicious/noControlCharactersInRegex: removing them is the point.
  return first.replace(/[\u0000-\u001f\u007f-\u009f]+/g, ' ').slice(0, 200)
}
