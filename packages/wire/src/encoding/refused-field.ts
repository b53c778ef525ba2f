// Finds the field for which an encoder has refused a value. It runs only after a refusal.

import { MyelinError } from '@myelin/base'
import { pathText } from './plain-value.ts'

const levelsMax = 12

/** Calls `encode`, and adds the path of the field to its refusal. */
export function namingField<Encoded>(encode: (value: unknown) => Encoded, value: unknown): Encoded {
  try {
    return encode(value)
  } catch (error) {
    if (!(error instanceof MyelinError)) throw error
    const at = refusedField(value, encode)
    if (at) error.message = `the value${at} is refused: ${error.message}`
    throw error
  }
}

/** Returns a text such as ` at steps[2].usage`, or an empty one if no single field is the reason. */
export function refusedField(value: unknown, encode: (field: unknown) => unknown): string {
  const isRefused = ([, field]: [string, unknown]) => {
    try {
      encode(field)
      return false
    } catch {
      return true
    }
  }
  const seen = new Set<unknown>()
  const steps: (string | number)[] = []
  for (let at = value; typeof at === 'object' && at !== null && !seen.has(at); ) {
    if (seen.add(at).size > levelsMax || ArrayBuffer.isView(at)) break
    const field = fieldsOf(at).find(isRefused)
    if (field === undefined) break
    steps.push(Array.isArray(at) ? Number(field[0]) : field[0])
    at = field[1]
  }
  return pathText(steps)
}

/** A getter may throw. */
function fieldsOf(object: object): [string, unknown][] {
  try {
    return Object.entries(object)
  } catch {
    return []
  }
}
