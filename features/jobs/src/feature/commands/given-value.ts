// The input of a job or the value of a message, from a word of the command or its standard input.

import { printable, textOrInput, typedValue, usageError, valueForms } from '@myelin/command'
import type { Labels } from '../../job-names.ts'
import * as limits from '../../limits.ts'
import { textOrBytes } from './job-output.ts'

export const asOption = {
  kind: 'text',
  value: 'FORM',
  describes: 'Pass the input as text, json or bytes.',
  values: valueForms,
} as const

export const inputOperand = {
  describes: 'Text or JSON, or "-" for the standard input.',
  optional: true,
} as const

export async function inputOf(word: string | undefined, as: string | undefined): Promise<unknown> {
  const form = valueForms.find((name) => name === as)
  if (as !== form)
    throw usageError(`--as must be text, json or bytes, not "${printable(as ?? '')}"`)
  if (word === undefined) {
    if (form === undefined) return undefined
    throw usageError('INPUT is missing; write "-" for the standard input')
  }
  // Indented JSON is much longer than what is stored of it.
  const written = await textOrInput(word, (form === 'json' ? 4 : 1) * limits.valueBytesMax)
  return word === '-' && form === undefined ? textOrBytes(written) : typedValue(written, form)
}

/** Undefined without any. */
export function labelsOf(written: readonly string[] = []): Labels | undefined {
  const pairs = written.map((label) => {
    const [, name, value] = /^([^=]+)=(.+)$/s.exec(label) ?? []
    if (name === undefined) throw usageError('--label must have the form NAME=VALUE')
    return [name, value]
  })
  return pairs.length === 0 ? undefined : Object.fromEntries(pairs)
}
