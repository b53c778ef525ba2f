// A sorted set of keys in pages: a B-tree whose inner nodes buffer changes, and pass them down to one
// child at a time (Brodal and Fagerberg, "Lower bounds for external memory dictionaries", 2003). So keys
// that come in any order share the cost of writing a page, and a range is read from a few pages.

import { RecentMap } from '@myelin/base'
import { keyNodesMax, keyTreeShape } from '../limits.ts'
import {
  countWhile,
  emptyRun,
  type KeyRun,
  mergeRuns,
  presentKeys,
  sliceRun,
  withoutSlice,
} from './key-run.ts'

/** It has the keys from `from` on. The first child of a node has all smaller ones, too. */
type Child = readonly [from: string, page: number]

/** A leaf has no children and no removals. */
interface KeyNode {
  readonly run: KeyRun
  readonly children: readonly Child[]
}

type StoredNode = readonly [keys: readonly string[], removed: readonly string[], readonly Child[]]

export interface KeyTreeState {
  /** 0 for an empty tree. */
  readonly root: number
  readonly lastPage: number
}

export interface KeyTreeShape {
  /** The weights of a leaf and a buffer, in characters. */
  readonly leafWeightMax: number
  readonly bufferWeightMax: number
  readonly childrenMax: number
}

export interface KeyRange {
  readonly prefix: string
  /** Only keys that sort behind this one. */
  readonly after?: string | undefined
  readonly limit?: number | undefined
}

/** A removal hides a key that a range has to read for nothing, so it moves down sooner. */
const removalWeight = 128
const emptyNode: KeyNode = { run: emptyRun, children: [] }

export class KeyTree {
  readonly #read: (page: number) => unknown
  readonly #shape: KeyTreeShape
  readonly #nodes = new RecentMap<number, KeyNode>(keyNodesMax)
  /** Undefined for a page that is gone. */
  readonly #changed = new Map<number, KeyNode | undefined>()
  #root: number
  #lastPage: number

  constructor(state: KeyTreeState, read: (page: number) => unknown, shape = keyTreeShape) {
    this.#root = state.root
    this.#lastPage = state.lastPage
    this.#read = read
    this.#shape = shape
  }

  get state(): KeyTreeState {
    return { root: this.#root, lastPage: this.#lastPage }
  }

  /** The keys of a range, ascending, as they will be when `newer` is applied. */
  list({ prefix, after, limit = Number.POSITIVE_INFINITY }: KeyRange, newer: KeyRun): string[] {
    const isBefore = (key: string) => key < prefix || (after !== undefined && key <= after)
    const isNotBehind = (key: string) => key < prefix || key.startsWith(prefix)
    const within = (run: KeyRun) =>
      sliceRun(run, countWhile(run.keys, isBefore), countWhile(run.keys, isNotBehind))
    const found: string[] = []
    const visit = (page: number, above: KeyRun) => {
      const { run, children } = this.#node(page)
      const merged = mergeRuns(within(run), above)
      if (children.length === 0) for (const key of presentKeys(merged)) found.push(key)
      const bounds = boundsOf(merged, children)
      for (const [i, [from, child]] of children.entries()) {
        if (found.length >= limit || (i > 0 && !isNotBehind(from))) return
        const next = children[i + 1]
        if (next === undefined || !isBefore(next[0]))
          visit(child, sliceRun(merged, bounds[i] as number, bounds[i + 1] as number))
      }
    }
    visit(this.#root, within(newer))
    return found.length > limit ? found.slice(0, limit) : found
  }

  apply(newer: KeyRun): void {
    if (newer.keys.length === 0) return
    let top = this.#applyTo(['', this.#root], newer)
    while (top.length > 1) top = this.#keepAll(['', 0], this.#innerNodes(emptyRun, top))
    this.#root = top[0]?.[1] ?? 0
  }

  /** Gives each page that has changed to `write`, without content if it is gone. */
  save(write: (page: number, content: unknown) => void): void {
    for (const [page, node] of this.#changed) {
      write(
        page,
        node && ([node.run.keys, [...node.run.removed], node.children] satisfies StoredNode),
      )
      this.#nodes.delete(page)
      if (node !== undefined) this.#nodes.take(page, () => node)
    }
    this.#changed.clear()
  }

  /** Returns the nodes that take the place of this one. */
  #applyTo(place: Child, newer: KeyRun): readonly Child[] {
    const node = this.#node(place[1])
    let run = mergeRuns(node.run, newer)
    let { children } = node
    while (children.length > 0 && weightOf(run) > this.#shape.bufferWeightMax) {
      const bounds = boundsOf(run, children)
      const counts = children.map((_, i) => (bounds[i + 1] as number) - (bounds[i] as number))
      const i = counts.indexOf(Math.max(...counts))
      const [from, to] = [bounds[i] as number, bounds[i + 1] as number]
      const replacing = this.#applyTo(children[i] as Child, sliceRun(run, from, to))
      children = children.toSpliced(i, 1, ...replacing)
      run = withoutSlice(run, from, to)
    }
    const nodes = children.length === 0 ? this.#leaves(run) : this.#innerNodes(run, children)
    return this.#keepAll(place, nodes)
  }

  #leaves(run: KeyRun): readonly KeyNode[] {
    const present = { ...emptyRun, keys: presentKeys(run) }
    const count = Math.ceil(weightOf(present) / this.#shape.leafWeightMax)
    return evenParts(present.keys.length, count).map(([from, to]) => {
      return { run: sliceRun(present, from, to), children: [] }
    })
  }

  #innerNodes(run: KeyRun, children: readonly Child[]): readonly KeyNode[] {
    const bounds = boundsOf(run, children)
    const count = Math.ceil(children.length / this.#shape.childrenMax)
    return evenParts(children.length, count).map(([from, to]) => ({
      run: sliceRun(run, bounds[from] as number, bounds[to] as number),
      children: children.slice(from, to),
    }))
  }

  /** The first node takes the page of the one that they replace. */
  #keepAll([from, page]: Child, nodes: readonly KeyNode[]): readonly Child[] {
    if (nodes.length === 0 && page !== 0) this.#changed.set(page, undefined)
    return nodes.map((node, i) => {
      const number = i === 0 && page !== 0 ? page : ++this.#lastPage
      this.#changed.set(number, node)
      return [i === 0 ? from : (node.children[0]?.[0] ?? (node.run.keys[0] as string)), number]
    })
  }

  #node(page: number): KeyNode {
    if (page === 0) return emptyNode
    return (
      this.#changed.get(page) ??
      this.#nodes.take(page, () => {
        const [keys, removed, children] = this.#read(page) as StoredNode
        return { run: { keys, removed: new Set(removed) }, children }
      })
    )
  }
}

/** Where the keys of each child begin in a run, and where the run ends. */
function boundsOf({ keys }: KeyRun, children: readonly Child[]): readonly number[] {
  const starts = children.map(([from], i) => (i === 0 ? 0 : countWhile(keys, (key) => key < from)))
  return [...starts, keys.length]
}

function weightOf({ keys, removed }: KeyRun): number {
  let weight = removed.size * removalWeight
  for (const key of keys) weight += key.length + 3
  return weight
}

function evenParts(length: number, count: number): readonly (readonly [number, number])[] {
  const parts = Math.min(length, count)
  const start = (i: number) => Math.floor((i * length) / parts)
  return Array.from({ length: parts }, (_, i) => [start(i), start(i + 1)])
}
