// JSON.parse rounds each number to a double in silence. A command keeps a number as it was written,
// or refuses it.

import { usageError } from './errors.ts'

const decimal = /^[-+]?(\d*)\.?(\d*)(?:e([-+]?\d+))?$/i
/** So many digits name a double, and programs print them: 0.10000000000000001. */
const doubleDigits = 17
/** A double keeps each number of up to 15 digits with an exponent of up to two. */
const mayChange = /[\d.]{16}|\de[-+]?\d{3}/i

/** Returns undefined if it is no JSON. Throws `CLI_USAGE` for a number that would change. */
export function parseJsonInput(text: string): unknown {
  const changed: string[] = []
  try {
    const value = parseNumbers(text, (written) => changed.push(written))
    if (changed.length === 0) return value
  } catch {
    return undefined
  }
  throw inexact(changed[0] as string)
}

/** Parses JSON for `JSON.stringify`, which then prints the numbers that no double holds as they were. */
export function parseShownJson(text: string): unknown {
  return parseNumbers(text, (JSON as JSON & { rawJSON(text: string): unknown }).rawJSON)
}

/** Throws `CLI_USAGE` if a double would change the number. */
export function requireExactNumber(written: string): void {
  if (!isExact(written.trim())) throw inexact(written)
}

function parseNumbers(text: string, forInexact: (written: string) => unknown): unknown {
  // A reviver makes parsing several times slower.
  if (!mayChange.test(text)) return JSON.parse(text)
  return JSON.parse(text, (_key, value, { source = '' }: { source?: string } = {}) =>
    typeof value === 'number' && !isExact(source) ? forInexact(source) : value,
  )
}

function isExact(written: string): boolean {
  const value = Number(written)
  if (!Number.isFinite(value)) return false
  if (!decimal.test(written)) return Number.isSafeInteger(value)
  const forms = [String(value), ...(/[.e]/i.test(written) ? [value.toPrecision(doubleDigits)] : [])]
  return forms.map(normalForm).includes(normalForm(written))
}

/** The significant digits and the place of the point. */
function normalForm(written: string): string {
  const [, whole = '', fraction = '', exponent = '0'] = decimal.exec(written) ?? []
  const digits = (whole + fraction).replace(/^0+/, '')
  if (digits === '') return '0'
  const point = digits.length - fraction.length + Number(exponent)
  return `${digits.replace(/(?<!0)0+$/, '')}e${point}`
}

function inexact(written: string): Error {
  const problem = `the number ${written.slice(0, 40)} cannot be kept exactly in 64-bit floating point`
  return usageError(`${problem}; write a shorter one, or a JSON text in double quotes`)
}
