// The data of A2A is a Value of Protocol Buffers, whose numbers are doubles. JSON.parse rounds others in silence.

import { requireExactNumber } from '@myelin/command'

/** A double holds each number of 15 digits with a short exponent, so most texts need no second reading. */
const longNumber = /[:,[]\s*-?(?:[\d.]{16}|[\d.]+e[-+]?\d{3})/i

/** Says what is wrong if a double would change a number below a member `name`. The depth of the JSON must be bounded. */
export function inexactNumber(json: string, name: string): string | undefined {
  if (!longNumber.test(json)) return undefined
  let written: string | undefined
  const check = (value: unknown): void => {
    if (typeof value === 'string') {
      written = value
      requireExactNumber(value)
      written = undefined
    } else if (value) Object.values(value).forEach(check)
  }
  try {
    // Only the long numbers stay, as they were written.
    JSON.parse(json, (key, value, { source = '' }: { source?: string } = {}) => {
      const isLong = typeof value === 'number' && longNumber.test(`:${source}`)
      const kept = isLong ? source : typeof value === 'object' && value
      return key === name ? check(kept) : kept
    })
  } catch {
    // A text that is no JSON is refused by its reader.
  }
  return (
    written && `the number ${written.slice(0, 40)} cannot be kept exactly in 64-bit floating point`
  )
}
