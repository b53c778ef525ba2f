// The values that a program gives the tasks of a round. Among the parameters they have a prefix, so that a name such
// as `clip` or `shape` means nothing to Myelin. Each is JSON, in which a text may be empty and 1.0 stays a float for Python.

import { utf8Encode } from '@myelin/base'
import { demand } from '../errors.ts'
import { roundValuesMax, valueLengthMax, valueNameLengthMax } from '../limits.ts'
import type { TaskParameters } from '../rounds/events.ts'

const prefix = 'value.'
const json = JSON as JSON & {
  rawJSON(text: string): unknown
  isRawJSON(value: unknown): value is { readonly rawJSON: string }
}

/** Reads JSON for `valueParameters`, which then passes each number on as it was written. */
export function parseValues(text: string): unknown {
  return JSON.parse(text, (_key, value, { source = '' }: { source?: string } = {}) =>
    typeof value === 'number' ? json.rawJSON(source) : value,
  )
}

/** Throws `LEARNING_OPTION_INVALID` for what a task cannot carry. */
export function valueParameters(values: unknown): TaskParameters {
  const check = (isRight: boolean, mend: string) => demand(isRight, 'LEARNING_OPTION_INVALID', mend)
  const isObject = typeof values === 'object' && values !== null && !Array.isArray(values)
  check(isObject, 'the values of a round must be given by their names')
  const entries = Object.entries(values as object)
  check(entries.length <= roundValuesMax, `a round can have ${roundValuesMax} values at most`)
  const fits = (text: string, most: number) => utf8Encode(text).length <= most
  for (const [name, given] of entries) {
    const isNumber = json.isRawJSON(given) && fits(given.rawJSON, valueLengthMax)
    const value = isNumber ? JSON.parse(given.rawJSON) : given
    const shown = JSON.stringify(name.slice(0, valueNameLengthMax))
    check(fits(name, valueNameLengthMax), `the name ${shown} is over ${valueNameLengthMax} bytes`)
    check(
      typeof value === 'string'
        ? fits(value, valueLengthMax)
        : typeof value === 'boolean' || Number.isFinite(value),
      `the value ${shown} must be a finite number, true, false or a text of up to ${valueLengthMax} bytes`,
    )
  }
  return Object.fromEntries(entries.map(([name, value]) => [prefix + name, JSON.stringify(value)]))
}

export function valuesIn(parameters: TaskParameters): TaskParameters {
  const own = Object.entries(parameters).filter(([name]) => name.startsWith(prefix))
  return Object.fromEntries(
    own.map(([name, value]) => [name.slice(prefix.length), JSON.parse(String(value))]),
  )
}
