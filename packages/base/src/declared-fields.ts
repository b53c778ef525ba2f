// Removes the fields of a value that its schema does not declare. Standard Schema does not list fields,
// and a transform may rename them, so a field counts as declared if the schema reads it and needs it.

import { isPlainObject } from './realm.ts'
import type { Result } from './result.ts'

type Parse = (value: unknown) => Result<unknown, string> | Promise<Result<unknown, string>>
type Fields = Record<string, unknown>

/** Each costs a run of the schema. The same field of all items of a list is one group. */
const triedGroupsMax = 64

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
 * each time, because a schema may change what it gets. `parsed` is the result for all of it. Returns a copy without undeclared fields.
 */
export function* declaredFields(
  copy: () => unknown,
  parse: Parse,
  parsed: unknown,
): Generator<ReturnType<Parse>, unknown, Result<unknown, string>> {
  const reads = new Reads()
  const watched = copy()
  const seen = yield attempt(parse, reads.watch(watched))
  // What the schema passes on without a look is declared too.
  const isWatched = seen.ok && attemptRead(seen.value)
  const read = isWatched ? reads.only(copy(), watched) : copy()
  // A union also reads the fields of the options that do not fit.
  const paths = [...absentPaths(copy(), within(read, parsed))]
  function* isNeedless(
    some: readonly string[],
  ): Generator<ReturnType<Parse>, boolean, Result<unknown, string>> {
    const fewer = yield attempt(parse, without(copy(), new Set(some)))
    if (!fewer.ok || isEqual(fewer.value, parsed)) return fewer.ok
    // A default may be random, or the time.
    const again = yield parse(copy())
    return again.ok && isEqualWhereStable(fewer.value, parsed, again.value)
  }
  if (paths.length === 0 || (yield* isNeedless(paths))) return without(copy(), new Set(paths))
  let needless: readonly string[] = []
  const byItem = Map.groupBy(paths, (path) => path.replaceAll(/"\d+"/g, ''))
  const unread = [...absentPaths(copy(), isWatched ? reads.only(copy(), watched) : copy())]
  for (const group of [unread, ...[...byItem.values()].slice(0, triedGroupsMax)])
    if (yield* isNeedless([...needless, ...group])) needless = [...needless, ...group]
  return without(copy(), new Set(needless))
}

/** A schema may throw for a proxy, or for a missing field. */
function attempt(parse: Parse, value: unknown): ReturnType<Parse> {
  const failed = (): Result<unknown, string> => ({ ok: false, fault: 'thrown' })
  try {
    const result = parse(value)
    return 'then' in result ? result.catch(failed) : result
  } catch {
    return failed()
  }
}

/** The proxy of an object that the schema has frozen cannot be read. */
function attemptRead(value: unknown): boolean {
  try {
    readAll(value, new Set())
    return true
  } catch {
    return false
  }
}

function isEqual(one: unknown, other: unknown): boolean {
  return contains(one, other) && contains(other, one)
}

function isEqualWhereStable(value: unknown, first: unknown, second: unknown): boolean {
  if (isEqual(first, second)) return isEqual(value, first)
  if (!isObject(value) || !isObject(first) || !isObject(second))
    return typeof value === typeof first
  const keys = Object.keys({ ...value, ...first })
  return keys.every((key) => isEqualWhereStable(value[key], first[key], second[key]))
}

/** The paths of the fields that `part` lacks. */
function* absentPaths(whole: unknown, part: unknown, above = ''): Generator<string> {
  if (!isContainer(whole) || !isContainer(part)) return
  for (const key of Object.keys(whole)) {
    const path = above + JSON.stringify(key)
    if (Object.hasOwn(part, key)) yield* absentPaths(whole[key], part[key], path)
    else yield path
  }
}

function without(value: unknown, paths: ReadonlySet<string>, above = ''): unknown {
  if (!isContainer(value)) return value
  for (const key of Object.keys(value)) {
    const path = above + JSON.stringify(key)
    if (paths.has(path)) delete value[key]
    else without(value[key], paths, path)
  }
  return value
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
  if (isContainer(value)) return
  // An instance may hold what it was given in a private field.
  for (const { get } of Object.values(
    Object.getOwnPropertyDescriptors(Object.getPrototypeOf(value)),
  ))
    try {
      const item: unknown = get?.call(value)
      // A getter may return a new instance each time.
      if (isContainer(item)) readAll(item, seen)
    } catch {}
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
