// Makes the private fields of the consensus cores visible to whatever loads them after this module. Two nodes are in the
// same state only if those are equal, too.

import { registerHooks } from 'node:module'
import { hexEncode } from '@myelin/base'

const planted = new Map<string, string>()

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context)
    if (!url.includes('/packages/consensus/src/')) return loaded
    const [, source = String(loaded.source)] =
      [...planted].find(([file]) => url.endsWith(file)) ?? []
    return { ...loaded, source: source.replace(/#(?=[a-z])/g, '_') }
  },
})

/** Changes the cores before they are loaded, to see whether a mistake would be found. */
export function plant(sources: ReadonlyMap<string, string>): void {
  for (const [file, source] of sources) planted.set(file, source)
}

/**
 * Counts of messages: what they limit is no matter within one step. Who was heard when only makes a member more
 * patient, and here it may lose its patience at any time.
 */
const counters: ReadonlySet<string> = new Set(['_counts', '_faults', '_heardTicks'])

/** By member. In which order they have spoken changes nothing. */
const unordered: ReadonlySet<string> = new Set(['votes', '_votes', 'commits', '_changes'])

/** Everything that an object holds, but for its functions. Equal texts mean equal states. */
export function describe(value: unknown): string {
  /** Parts that know each other. */
  const seen = new Map<object, number>()
  const write = (one: unknown, name = ''): string => {
    if (typeof one === 'function') return 'f'
    if (typeof one !== 'object' || one === null)
      return typeof one === 'string' ? `'${one}'` : `${one}`
    if (one instanceof Uint8Array) return `x${hexEncode(one)}`
    if (Array.isArray(one)) return `[${one.map((item) => write(item))}]`
    if (one instanceof Map) {
      const items = unordered.has(name) ? [...one].sort() : [...one]
      return `{${items.map(([key, item]) => `${write(key)}:${write(item)}`)}}`
    }
    if (one instanceof Set) return `[${Array.from(one, (item) => write(item))}]`
    if (Object.getPrototypeOf(one) !== Object.prototype) {
      const known = seen.get(one)
      if (known !== undefined) return `@${known}`
      seen.set(one, seen.size)
    }
    const fields = Object.entries(one).filter(([key]) => !counters.has(key))
    return `(${fields.map(([key, item]) => `${key}:${write(item, key)}`)})`
  }
  return write(value)
}
