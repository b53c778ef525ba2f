// Finds the line and column of a key in TOML, YAML and JSON. The parsers that read the values report
// none. JSON is read as YAML here, of which it is a subset.

import { nestingDepthMax } from '@myelin/node/inspection'
import { type AST, parseTOML } from 'toml-eslint-parser'
import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  type Pair,
  type YAMLMap,
} from 'yaml'
import type { LintPlace } from '../model/results.ts'
import type { KeyPath } from '../model/subject.ts'

/** Returns the offset of a key, or of the nearest key above it, or of the first one. */
export type OffsetOf = (path: KeyPath) => number

export function placesIn(file: string, text: string): (offset: number) => LintPlace {
  const starts = [0, ...[...text.matchAll(/\n/g)].map(({ index }) => index + 1)]
  return (offset) => {
    let [at, end] = [0, starts.length]
    while (end - at > 1) {
      const middle = (at + end) >>> 1
      if ((starts[middle] as number) <= offset) at = middle
      else end = middle
    }
    return { file, line: at + 1, column: offset - (starts[at] ?? 0) + 1 }
  }
}

/** The text is valid TOML. */
export function tomlOffsets(text: string): OffsetOf {
  const offsets = new Map<string, number>()
  const note = (path: KeyPath, offset: number) => {
    for (let length = 0; length <= path.length; length += 1) {
      const key = JSON.stringify(path.slice(0, length))
      if (!offsets.has(key)) offsets.set(key, offset)
    }
  }
  const add = (above: KeyPath, { key, value, range }: AST.TOMLKeyValue) => {
    const path = [...above, ...key.keys.map((one) => ('name' in one ? one.name : one.value))]
    note(path, range[0])
    if (value.type === 'TOMLInlineTable') for (const pair of value.body) add(path, pair)
  }
  for (const node of parseTOML(text).body[0].body) {
    if (node.type === 'TOMLKeyValue') add([], node)
    else {
      note(node.resolvedKey, node.range[0])
      for (const pair of node.body) add(node.resolvedKey, pair)
    }
  }
  const offsetOf: OffsetOf = (path) =>
    offsets.get(JSON.stringify(path)) ?? (path.length === 0 ? 0 : offsetOf(path.slice(0, -1)))
  return offsetOf
}

/** Follows aliases and merge keys to the place where a value is written. */
export function yamlOffsets(document: Document): OffsetOf {
  // Each search is made once, because a manifest may ask for the places of 100,000 keys.
  const resolve = once((alias: Alias) => alias.resolve(document))
  const resolved = (node: unknown) => (isAlias(node) ? resolve(node) : node)
  const nameOf = ({ key }: Pair) => (isScalar(key) ? (key.source ?? String(key.value)) : undefined)
  const pairsOf = once(
    ({ items }: YAMLMap) => new Map(items.toReversed().map((pair) => [nameOf(pair), pair])),
  )
  const pairOf = (map: unknown, name: string, depth = 0): Pair | undefined => {
    if (!isMap(map) || depth > nestingDepthMax) return undefined
    const own = pairsOf(map).get(name)
    if (own !== undefined) return own
    const merged = resolved(pairsOf(map).get('<<')?.value)
    for (const other of isSeq(merged) ? merged.items : [merged]) {
      const found = pairOf(resolved(other), name, depth + 1)
      if (found !== undefined) return found
    }
    return undefined
  }
  return (path) => {
    let node: unknown = document.contents
    let offset = document.contents?.range?.[0] ?? 0
    for (const name of path) {
      const above = resolved(node)
      const pair = pairOf(above, String(name))
      node = isSeq(above) ? above.items[Number(name)] : pair?.value
      const marker = pair?.key ?? node
      if (!isNode(marker)) break
      offset = marker.range?.[0] ?? offset
    }
    return offset
  }
}

function once<Key, Value>(find: (key: Key) => Value): (key: Key) => Value {
  const found = new Map<Key, Value>()
  return (key) => {
    if (!found.has(key)) found.set(key, find(key))
    return found.get(key) as Value
  }
}
