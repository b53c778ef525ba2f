// Removes the fields of a value that its schema does not declare. Standard Schema does not list fields,
// and a transform may rename them, so a field counts as declared if the schema reads it and needs it.

import { isPlainObject } from './realm.ts'
import type { Result } from './result.ts'

type Parse = (value: unknown) => Result<unknown, string> | Promise<Result<unknown, string>>
type Fields = Record<string, unknown>

/** Whether `whole` has all of `part`, with equal values. */
export function contains(whole: unknown, part: unknown): boolean {
  if (Object.is(whole, part)) return true
  if (!isObject(whole) || !isObject(part)) return false
  if (Object.getPrototypeOf(whole) !== Object.getPrototypeOf(part)) return false
  if (isContainer(part))
    return Object.keys(part).every(
      (key) => Object.hasOwn(whole, key) && contains(whole[key], part[key]),
    )
  if (Symbol.iterator in part) return contains(listOf(whole), listOf(part))
  return String(whole) === String(part) && contains(Object.entries(whole), Object.entries(part))
}

/**
 * Yields each result of `parse`, and has to get it back settled. `copy` returns a new copy of the value
 * each time, because a schema may change what it gets. Returns a copy without undeclared fields.
 */
export function* declaredFields(
  copy: () => unknown,
  parse: Parse,
): Generator<ReturnType<Parse>, unknown, Result<unknown, string>> {
  const reads = new Reads()
  const watched = copy()
  const parsed = yield parse(reads.watch(watched))
  if (!parsed.ok) return copy()
  // What the schema passes on without a look is declared too.
  readAll(parsed.value, new Set())
  const read = () => reads.only(copy(), watched)
  // A union also reads the fields of the options that do not fit.
  const narrowed = () => within(read(), parsed.value)
  if (contains(narrowed(), read())) return read()
  const again = yield parse(narrowed())
  const isSame =
    again.ok && contains(again.value, parsed.value) && contains(parsed.value, again.value)
  return isSame ? narrowed() : read()
}

class Reads {
  /** For each object that was looked at, the keys that were read and what they held at first. */
  readonly #read = new Map<unknown, Map<string | symbol, unknown>>()
  readonly #proxies = new Map<object, object>()

  watch(value: unknown): unknown {
    if (!isContainer(value)) return value
    const proxy =
      this.#proxies.get(value) ??
      new Proxy(value, {
        get: (target, key) => {
          const keys = this.#read.get(target) ?? new Map()
          const item: unknown = Reflect.get(target, key)
          this.#read.set(target, keys.has(key) ? keys : keys.set(key, item))
          return this.watch(item)
        },
      })
    this.#proxies.set(value, proxy).set(proxy, proxy)
    return proxy
  }

  /** Deletes the fields of `value` that were not read in its twin `watched`. */
  only(value: unknown, watched: unknown): unknown {
    const keys = this.#read.get(watched)
    if (keys === undefined || !isContainer(value)) return value
    for (const key of Object.keys(value)) {
      if (keys.has(key)) this.only(value[key], keys.get(key))
      else if (!Array.isArray(value)) delete value[key]
    }
    return value
  }
}

function readAll(value: unknown, seen: Set<unknown>): void {
  if (!isObject(value) || ArrayBuffer.isView(value) || seen.has(value)) return
  seen.add(value)
  const items = value instanceof Map || value instanceof Set ? [...value] : Object.values(value)
  for (const item of items) readAll(item, seen)
}

/** Deletes the fields of `value` that `parsed` does not have under the same path. */
function within(value: unknown, parsed: unknown): unknown {
  if (!isContainer(value) || !isContainer(parsed)) return value
  for (const key of Object.keys(value)) {
    if (Object.hasOwn(parsed, key)) within(value[key], parsed[key])
    else if (!Array.isArray(value)) delete value[key]
  }
  return value
}

function listOf(iterable: object): unknown[] {
  return Array.from(iterable as Iterable<unknown>)
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null
}

function isContainer(value: unknown): value is Fields {
  return Array.isArray(value) || isPlainObject(value)
}
