// What a file holds after Myelin has left it. Pure.

import { MyelinError } from '@myelin/base'
import type { FileEdit } from './coding-client.ts'

/**
 * `copy` is the file from before the first change, if there was one. If nothing but Myelin's entries
 * has changed since, the result is that copy to the byte. Undefined if Myelin created the file, and
 * nothing else has been put into it.
 */
export function restoredText(
  edit: FileEdit,
  text: string,
  copy: string | undefined,
): string | undefined {
  const original = originalOf(edit, copy)
  const rest = edit.remove(text, original ?? '')
  if (original === undefined) return isBlank(rest) ? undefined : rest
  if (rest === text) return text
  // An edit may leave a trace that the text alone does not explain, such as the spaces in `{ }`.
  const traced = attempt(() => edit.remove(edit.add(original, true), original))
  if ([traced ?? original, original].some((one) => tidied(one) === tidied(rest))) return original
  // Version 0.1 replaced a file of only spaces.
  if (isBlank(rest) && isBlank(original)) return original
  // A table can only be added after a line end.
  const lastLine = original.slice(original.lastIndexOf('\n') + 1)
  const shorter = rest.replace(/\r?\n$/, '')
  const hasGotLineEnd = traced?.startsWith(original) && traced !== original
  return hasGotLineEnd && lastLine !== '' && shorter.endsWith(lastLine) ? shorter : rest
}

/** Version 0.1 also made copies of files that it had created itself, with its entries in them. */
function originalOf(edit: FileEdit, copy: string | undefined): string | undefined {
  if (copy === undefined) return undefined
  const traces = attempt(() => edit.inspect(copy))
  if (traces === undefined) return ''
  if (!traces.isConnected) return copy
  const rest = edit.remove(copy, '')
  return isBlank(rest) ? undefined : rest
}

/** Without the spaces that an entry changes: at the end of a file, and in a table or list without members. */
function tidied(text: string): string {
  return text.replace(/([{[]|\*\/)\s+(?=[}\]])/g, '$1').trimEnd()
}

export function isBlank(text: string): boolean {
  return /^\s*(?:\{\s*\}\s*)?$/.test(text)
}

/** A copy that cannot be parsed must not keep the entries in the file. */
function attempt<Value>(work: () => Value): Value | undefined {
  try {
    return work()
  } catch (error) {
    if (error instanceof MyelinError) return undefined
    throw error
  }
}
