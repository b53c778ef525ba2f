// The Merkle tree (RFC 9162) over the ids of all batches of a copy, in the order in which it took them.
// It grows by whole tiles, and by the rest when a receipt is asked for. Only the tiles above the ids
// are stored, because the ids are in the store anyway.
//
// Where batches were removed, hashes stand for them: one for all neighbours that are gone together. So
// the tree of a vault that changes the same entries again and again grows with the logarithm of their
// number.

import { ByteReader, ByteWriter, concatBytes } from '@myelin/base'
import {
  type HashSource,
  type MerkleNodes,
  merkleHashBytes,
  merkleLeafHash,
  merkleNodeHash,
  nodesOf,
  proveMerkleRange,
  TileTree,
  type TreeHead,
  tileHeight,
  tileWidth,
} from '@myelin/crypto'
import type { StoredBatch, VaultStore } from '../ports.ts'

const sizeRecord = 'tree'
/** Ids that are read at once. */
const stepIds = 4096
/**
 * Hashes of removed batches of one tile, by node. The node 1 stands for the whole tile, and the
 * children of node n are 2n and 2n + 1.
 */
type Removed = Map<number, Uint8Array>
const tileRoot = 1

export class BatchTree {
  readonly #store: VaultStore
  readonly #source: HashSource
  readonly #nodes: MerkleNodes
  #tree: TileTree | undefined

  constructor(store: VaultStore) {
    this.#store = store
    this.#source = {
      hashes: (level, from, count) => {
        if (level === 0) return concatBytes(...store.ids(from + 1, count).map(merkleLeafHash))
        return this.#tiles(level, from, count)
      },
    }
    const upper = nodesOf(this.#source)
    this.#nodes = {
      node: (level, index) => {
        if (level >= tileHeight) return upper.node(level, index)
        const width = 2 ** (tileHeight - level)
        return this.#nodesIn(Math.floor(index / width))(width + (index % width))
      },
    }
  }

  /** The tree over all batches so far. */
  head(): TreeHead {
    return this.#grown().head()
  }

  /** Call this after each batch. Now and then the tree grows a bit, so that no proof has to wait for it. */
  keepUp(): void {
    const store = this.#store
    if (store.size % tileWidth !== 0) return
    const tree = this.#opened()
    const count = Math.min(stepIds, store.size - tree.size)
    const ids = store.ids(tree.size + 1, count)
    // A damaged store has to be repaired first.
    if (ids.length < count) return
    for (const id of ids) tree.append(merkleLeafHash(id))
    store.write(() => this.#keep(tree))
  }

  /** Proves that the batch at a place is in the tree of this size. */
  prove(place: number, size: number): readonly Uint8Array[] {
    this.#grown()
    return proveMerkleRange(this.#nodes, { start: place - 1, end: place, size })
  }

  /** How many batches can be removed. The tree needs the latest ones to grow. */
  get removable(): number {
    const { size } = this.#grown()
    return size - (size % tileWidth)
  }

  /** Keeps hashes for batches that are about to be removed, which belong to one tile. */
  remove(batches: readonly Pick<StoredBatch, 'place' | 'id'>[]): void {
    const [first] = batches
    if (first === undefined) return
    const tile = tileOf(first.place)
    const removed = this.#removedOf(tile)
    for (const { place, id } of batches) {
      let node = nodeOf(place)
      removed.set(node, merkleLeafHash(id))
      for (; node > tileRoot; node = parentOf(node)) {
        const children = [2 * parentOf(node), 2 * parentOf(node) + 1]
        const [left, right] = children.map((child) => removed.get(child))
        if (left === undefined || right === undefined) break
        for (const child of children) removed.delete(child)
        removed.set(parentOf(node), merkleNodeHash(left, right))
      }
    }
    if (removed.has(tileRoot)) this.#forget(0, tile)
    else this.#store.keepRecord(removedRecord(tile), encodeRemoved(removed))
  }

  /** Whether a batch is missing because it was removed. */
  hasRemoved(place: number): boolean {
    const tile = tileOf(place)
    const removed = this.#removedOf(tile)
    for (let node = nodeOf(place); node >= tileRoot; node = parentOf(node))
      if (removed.has(node)) return true
    for (let [level, index] = [0, tile]; ; [level, index] = [level + 1, tileAbove(index)]) {
      if (this.#isForgotten(level, index)) return true
      if (index === 0) return false
    }
  }

  /** Nothing is left below a tile. Its hash is in the tile above. */
  #forget(level: number, tile: number): void {
    const store = this.#store
    store.removeRecord(level === 0 ? removedRecord(tile) : tileRecord(level, tile))
    store.keepRecord(forgottenRecord(level, tile), new Uint8Array(0))
    const first = tileAbove(tile) * tileWidth
    const neighbours = Array.from({ length: tileWidth }, (_, i) => first + i)
    if (!neighbours.every((one) => this.#isForgotten(level, one))) return
    for (const one of neighbours) store.removeRecord(forgottenRecord(level, one))
    this.#forget(level + 1, tileAbove(tile))
  }

  #isForgotten(level: number, tile: number): boolean {
    return this.#store.record(forgottenRecord(level, tile)) !== undefined
  }

  #removedOf(tile: number): Removed {
    const reader = new ByteReader(this.#store.record(removedRecord(tile)) ?? new Uint8Array(0))
    const removed: Removed = new Map()
    while (!reader.isComplete && reader.isValid)
      removed.set(reader.u16(), reader.take(merkleHashBytes))
    return removed
  }

  #nodesIn(tile: number): (node: number) => Uint8Array {
    const removed = this.#removedOf(tile)
    const hashOf = (node: number): Uint8Array => {
      const known = removed.get(node)
      if (known !== undefined) return known
      if (node < tileWidth) return merkleNodeHash(hashOf(2 * node), hashOf(2 * node + 1))
      const place = tile * tileWidth + node - tileWidth + 1
      return merkleLeafHash(this.#store.ids(place, 1)[0] as Uint8Array)
    }
    return hashOf
  }

  #opened(): TileTree {
    const known = new ByteReader(this.#store.record(sizeRecord) ?? new Uint8Array(8)).u53()
    this.#tree ??= new TileTree(known, this.#source)
    return this.#tree
  }

  #grown(): TileTree {
    const store = this.#store
    const tree = this.#opened()
    while (tree.size < store.size) {
      for (const id of store.ids(tree.size + 1, stepIds)) tree.append(merkleLeafHash(id))
      store.write(() => this.#keep(tree))
    }
    return tree
  }

  #keep(tree: TileTree): void {
    for (const { level, index, hashes } of tree.takeChanged())
      if (level > 0) this.#store.keepRecord(tileRecord(level, index), hashes)
    this.#store.keepRecord(sizeRecord, new ByteWriter(8).u53(tree.size).finish())
  }

  #tiles(level: number, from: number, count: number): Uint8Array {
    // Callers ask for hashes of one tile only.
    const tile = this.#store.record(tileRecord(level, tileAbove(from)))
    const at = (from % tileWidth) * merkleHashBytes
    return (tile ?? new Uint8Array(0)).subarray(at, at + count * merkleHashBytes)
  }
}

function encodeRemoved(removed: Removed): Uint8Array {
  const writer = new ByteWriter(removed.size * (2 + merkleHashBytes))
  for (const [node, hash] of removed) writer.u16(node).put(hash)
  return writer.finish()
}

function tileOf(place: number): number {
  return tileAbove(place - 1)
}

function tileAbove(index: number): number {
  return Math.floor(index / tileWidth)
}

/** The node of a batch in its tile. */
function nodeOf(place: number): number {
  return tileWidth + ((place - 1) % tileWidth)
}

function parentOf(node: number): number {
  return Math.floor(node / 2)
}

function tileRecord(level: number, index: number): string {
  return `tile/${level}/${index}`
}

function removedRecord(tile: number): string {
  return `removed/${tile}`
}

function forgottenRecord(level: number, tile: number): string {
  return `forgotten/${level}/${tile}`
}
