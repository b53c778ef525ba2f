// JSON writes `{}` for a map, a set, an error or a promise. Released programs may send one beside what
// they need, so it is a warning.

import { isError, isMap, isPromise, isSet } from '@myelin/base'
import { warnOnce } from '@myelin/base/options'

const emptied = Object.entries({ Map: isMap, Set: isSet, Error: isError, Promise: isPromise })

/** Looks at the value only if its JSON has an empty object. */
export function warnOfEmptied(type: string, value: unknown, json: string): void {
  if (!json.includes('{}')) return
  let found: string | undefined
  JSON.stringify(value, (name: string, field: unknown) => {
    const kind = emptied.find(([, isKind]) => isKind(field))?.[0]
    if (kind) found ??= `the ${kind}${name && ` in the field ${JSON.stringify(name.slice(0, 40))}`}`
    return field
  })
  if (found)
    warnOnce(
      'VALUE_EMPTIED',
      `a payload of ${type} loses the content of ${found}; convert it to plain JSON`,
    )
}
