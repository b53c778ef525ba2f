// What a program hands in or gets is its own: changing it changes nothing in the cluster.

/** Bytes may be a view of a whole log, which is not copied along. */
export function ownCopy<Value>(value: Value): Value {
  if (value instanceof Uint8Array) return new Uint8Array(value) as Value
  return structuredClone(value)
}
