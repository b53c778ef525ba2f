// The values of a store, in the order in which their keys came, which is that of its snapshots. A large
// table that is asked for a prefix also keeps its keys sorted, so that a list costs what it returns. Pure.

import { keysPerBlock, keysPerStep } from '../limits.ts'

export class ValueTable<Row> extends Map<string, Row> {
  /** Sorted keys in blocks, none of them empty. Undefined until somebody needs them. */
  #blocks: string[][] | undefined
  /** The keys that may not be in the blocks yet. It sees those that are added meanwhile. */
  #unsorted: Iterator<string> | undefined

  override set(key: string, row: Row): this {
    const { size } = this
    super.set(key, row)
    if (this.size > size && this.#blocks !== undefined) insert(this.#blocks, key)
    return this
  }

  override delete(key: string): boolean {
    const isDeleted = super.delete(key)
    if (isDeleted && this.#blocks !== undefined) remove(this.#blocks, key)
    return isDeleted
  }

  /** Sorts some more keys. Returns false when none is left. */
  sortSome(): boolean {
    if (this.#blocks === undefined) this.#unsorted = this.keys()
    this.#blocks ??= []
    for (let left = keysPerStep; left > 0 && this.#unsorted !== undefined; left -= 1) {
      const { done, value: key } = this.#unsorted.next()
      if (done === true) this.#unsorted = undefined
      else insert(this.#blocks, key)
    }
    return this.#unsorted !== undefined
  }

  /** The keys that begin with a prefix, sorted. It looks at all keys until they are sorted. */
  list(prefix: string): string[] {
    const found: string[] = []
    if (this.sortSome()) {
      for (const key of this.keys()) if (key.startsWith(prefix)) found.push(key)
      return found.sort()
    }
    const blocks = this.#blocks ?? []
    const [first, start] = placeOf(blocks, prefix)
    for (let i = first; i < blocks.length; i += 1) {
      const block = blocks[i] as string[]
      for (let at = i === first ? start : 0; at < block.length; at += 1) {
        const key = block[at] as string
        if (!key.startsWith(prefix)) return found
        found.push(key)
      }
    }
    return found
  }
}

function insert(blocks: string[][], key: string): void {
  const [i, at] = placeOf(blocks, key)
  const block = blocks[i]
  if (block === undefined) blocks.push([key])
  else if (block[at] !== key) {
    block.splice(at, 0, key)
    if (block.length > keysPerBlock) blocks.splice(i + 1, 0, block.splice(keysPerBlock / 2))
  }
}

function remove(blocks: string[][], key: string): void {
  const [i, at] = placeOf(blocks, key)
  const block = blocks[i]
  if (block?.[at] !== key) return
  block.splice(at, 1)
  if (block.length === 0) blocks.splice(i, 1)
}

/** Where the first key stands that is not before this one, or else the end of the last block. */
function placeOf(blocks: readonly string[][], key: string): readonly [block: number, at: number] {
  const i = firstFrom(blocks.length - 1, (one) => (blocks[one]?.at(-1) as string) >= key)
  const block = blocks[i] ?? []
  return [i, firstFrom(block.length, (one) => (block[one] as string) >= key)]
}

/** The first index below `count` from which on something holds, or else `count`. */
function firstFrom(count: number, holds: (index: number) => boolean): number {
  let [low, high] = [0, count]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (holds(middle)) high = middle
    else low = middle + 1
  }
  return low
}
