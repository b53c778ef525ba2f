// What a program hands in or gets is its own: changing it changes nothing in the cluster.

import { isBytes } from '@myelin/base'

/** Bytes may be a view of a whole log, which is not copied along. */
export function ownCopy<Value>(value: Value): Value {
  if (isBytes(value)) return new Uint8Array(value) as Value
  return structuredClone(value)
}
