// Sorted keys, of which some may stand for a removal. Pure.

export interface KeyRun {
  /** Ascending, each once. */
  readonly keys: readonly string[]
  /** Those of the keys that are removed. */
  readonly removed: ReadonlySet<string>
}

const none: ReadonlySet<string> = new Set()
export const emptyRun: KeyRun = { keys: [], removed: none }

/** `changes` says for each key whether it exists. */
export function runOf(changes: Iterable<readonly [key: string, isThere: boolean]>): KeyRun {
  const [keys, removed] = [[] as string[], new Set<string>()]
  for (const [key, isThere] of changes) {
    keys.push(key)
    if (!isThere) removed.add(key)
  }
  return { keys: keys.sort(), removed }
}

/** For a key that both have, the newer run counts. */
export function mergeRuns(older: KeyRun, newer: KeyRun): KeyRun {
  if (newer.keys.length === 0) return older
  const keys: string[] = []
  const removed = new Set([...older.removed])
  let at = 0
  for (const key of newer.keys) {
    while (at < older.keys.length && (older.keys[at] as string) < key)
      keys.push(older.keys[at++] as string)
    if (older.keys[at] === key) {
      at += 1
      removed.delete(key)
    }
    keys.push(key)
  }
  for (const key of newer.removed) removed.add(key)
  return { keys: keys.concat(older.keys.slice(at)), removed }
}

export function sliceRun(run: KeyRun, from: number, to: number): KeyRun {
  return withKeys(run, run.keys.slice(from, to))
}

export function withoutSlice(run: KeyRun, from: number, to: number): KeyRun {
  return withKeys(run, run.keys.toSpliced(from, to - from))
}

export function presentKeys({ keys, removed }: KeyRun): readonly string[] {
  return removed.size === 0 ? keys : keys.filter((key) => !removed.has(key))
}

/** The number of keys that pass a test, which has to hold for the first keys and for no others. */
export function countWhile(keys: readonly string[], holds: (key: string) => boolean): number {
  let [low, high] = [0, keys.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (holds(keys[middle] as string)) low = middle + 1
    else high = middle
  }
  return low
}

function withKeys({ removed }: KeyRun, keys: readonly string[]): KeyRun {
  return {
    keys,
    removed: removed.size === 0 ? none : new Set(keys.filter((key) => removed.has(key))),
  }
}
