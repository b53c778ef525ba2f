// Recognizes the built-in kinds of values, whichever realm has made them. `instanceof` fails for a value
// of a `node:vm` context or a frame, and under Jest for all that Node.js itself returns.
//
// A value of this realm passes at the first test, and a primitive fails before any lookup.

/** Whether a value is an object of no class. */
export function isPlainObject(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false
  const prototype = Object.getPrototypeOf(value)
  if (prototype === Object.prototype || prototype === null) return true
  // Only a realm's `Object.prototype` ends both its own chain and that of its constructor.
  const { constructor: kind } = prototype
  return (
    Object.getPrototypeOf(prototype) === null &&
    typeof kind === 'function' &&
    Object.getPrototypeOf(Object.getPrototypeOf(kind)) === prototype
  )
}

export function isBytes(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array || isTypedArray(value, 'Uint8Array')
}

interface TypedArrays {
  readonly Uint8Array: Uint8Array
  readonly Float32Array: Float32Array
  readonly BigInt64Array: BigInt64Array
  readonly BigUint64Array: BigUint64Array
}

export function isTypedArray<Kind extends keyof TypedArrays>(
  value: unknown,
  kind: Kind,
): value is TypedArrays[Kind] {
  return ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === (kind as string)
}

export function isArrayBuffer(value: unknown): value is ArrayBuffer {
  return value instanceof ArrayBuffer || hasTag(value, '[object ArrayBuffer]')
}

export function isDate(value: unknown): value is Date {
  return value instanceof Date || hasTag(value, '[object Date]')
}

export function isError(value: unknown): value is Error {
  return (
    value instanceof Error ||
    hasTag(value, '[object Error]') ||
    hasTag(value, '[object DOMException]')
  )
}

export function isMap(value: unknown): value is Map<unknown, unknown> {
  return value instanceof Map || hasTag(value, '[object Map]')
}

export function isSet(value: unknown): value is ReadonlySet<unknown> {
  return value instanceof Set || hasTag(value, '[object Set]')
}

export function isPromise<Value>(value: Value | Promise<Value>): value is Promise<Value> {
  if (typeof value !== 'object' || value === null) return false
  return (
    value instanceof Promise ||
    (value as Partial<Promise<unknown>>)[Symbol.toStringTag] === 'Promise'
  )
}

function hasTag(value: unknown, tag: string): boolean {
  return typeof value === 'object' && Object.prototype.toString.call(value) === tag
}
