// Merkle trees of transparency logs (RFC 6962 §2.1, SHA-256): hashes, appending and proofs.
//
// There is one kind of proof: that a subtree [start, end) belongs to the tree of the first `size`
// entries (draft-ietf-plants-merkle-tree-certs §4). With end = start + 1 it is the inclusion proof
// of RFC 6962, and with start = 0 its consistency proof. Its hashes are in order from the leaves
// up. Pure. Sizes are safe integers.

import { equalBytes, hexDecode } from '@myelin/base'
import { merkleHashBytes } from '../limits.ts'
import { sha256 } from './kdf.ts'

/** The size of a log, and the root over its entries. */
export interface TreeHead {
  readonly size: number
  readonly root: Uint8Array
}

/** Provides the hashes of complete subtrees. */
export interface MerkleNodes {
  /** Returns the hash over 2^level entries, beginning with the entry index · 2^level. */
  node(level: number, index: number): Uint8Array
}

/** A subtree [start, end), and the size of the tree that contains it. */
export interface MerkleRange {
  readonly start: number
  readonly end: number
  readonly size: number
}

/** MTH({}): the hash of an empty tree. */
export const merkleEmptyRoot: Uint8Array =
  // Hashing here would choose the engine on import, before a program can switch FIPS mode on.
  hexDecode('e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855') as Uint8Array

/** §2.1: SHA-256(0x00 ‖ entry). */
export function merkleLeafHash(entry: Uint8Array): Uint8Array {
  const input = new Uint8Array(entry.length + 1)
  input.set(entry, 1)
  return sha256(input)
}

/** §2.1: SHA-256(0x01 ‖ left ‖ right). */
export function merkleNodeHash(left: Uint8Array, right: Uint8Array): Uint8Array {
  nodeInput.set(left, 1)
  nodeInput.set(right, 1 + merkleHashBytes)
  return sha256(nodeInput)
}

/** This is reused, because inner nodes are hashed for every appended entry. */
const nodeInput = new Uint8Array(1 + 2 * merkleHashBytes)
nodeInput[0] = 1

/**
 * The right edge of a growing tree: the roots of its complete subtrees, the largest first.
 * Appending an entry works like adding one to a binary number, so each node is hashed once, when it
 * is complete.
 */
export class MerkleFrontier {
  #size: number
  readonly #peaks: Uint8Array[]

  /** `peaks` is the result of `merklePeaks` for `size`. */
  constructor(size = 0, peaks: readonly Uint8Array[] = []) {
    this.#size = size
    this.#peaks = [...peaks]
  }

  get size(): number {
    return this.#size
  }

  /**
   * Appends an entry. `completed` is called for every inner node that it completes, from the leaves
   * up.
   */
  append(
    leafHash: Uint8Array,
    completed?: (level: number, index: number, hash: Uint8Array) => void,
  ): void {
    let hash = leafHash
    let level = 0
    for (let left = this.#size; left % 2 === 1; left = (left - 1) / 2) {
      hash = merkleNodeHash(this.#peaks.pop() as Uint8Array, hash)
      level += 1
      completed?.(level, (left - 1) / 2, hash)
    }
    this.#peaks.push(hash)
    this.#size += 1
  }

  head(): TreeHead {
    return { size: this.#size, root: joinPeaks(this.#peaks) }
  }
}

/**
 * Returns the roots of the complete subtrees that make up the first `size` entries, the largest
 * first.
 */
export function merklePeaks(nodes: MerkleNodes, size: number): Uint8Array[] {
  return peaksWithin(nodes, 0, size)
}

/** Returns the root over the first `size` entries. */
export function merkleRoot(nodes: MerkleNodes, size: number): Uint8Array {
  return rootWithin(nodes, 0, size)
}

/**
 * Proves that the subtree belongs to the tree. The range has to follow §4.1 of the draft: `start`
 * is a multiple of the smallest power of two that is not less than its width, and the range is
 * neither empty nor beyond the tree.
 */
export function proveMerkleRange(nodes: MerkleNodes, range: MerkleRange): Uint8Array[] {
  const proof: Uint8Array[] = []
  // This goes from the root down, while the proof is in order from the leaves up.
  let { start, end, size } = range
  let offset = 0
  let isKnown = true
  while (start !== 0 || end !== size) {
    const half = splitOf(size)
    if (end <= half) {
      proof.push(rootWithin(nodes, offset + half, size - half))
      size = half
      continue
    }
    proof.push(rootWithin(nodes, offset, half))
    // The range crosses the middle. Its left half is that of the tree, and its right half has to be
    // in the proof.
    if (start < half) isKnown = false
    start = Math.max(0, start - half)
    end -= half
    size -= half
    offset += half
  }
  if (!isKnown) proof.push(rootWithin(nodes, offset, size))
  return proof.reverse()
}

/**
 * Whether `proof` shows that the subtree with the hash `hash` belongs to the tree with the root
 * `root`.
 */
export function verifyMerkleRange(
  range: MerkleRange,
  hashes: { readonly hash: Uint8Array; readonly root: Uint8Array },
  proof: readonly Uint8Array[],
): boolean {
  const { hash, root } = hashes
  if (!isProvable(range)) return false
  // Without a proof nothing is hashed, and the two have to be equal.
  if (proof.length > 0 && hash.length !== merkleHashBytes) return false
  if (proof.some((item) => item.length !== merkleHashBytes)) return false
  if (range.start === range.end) return proof.length === 0 && equalBytes(hash, merkleEmptyRoot)
  const turns = turnsTo(range)
  const isKnown = !turns.includes('across')
  if (proof.length !== turns.length + (isKnown ? 0 : 1)) return false
  const first = isKnown ? hash : (proof[0] as Uint8Array)
  const siblings = isKnown ? proof : proof.slice(1)
  let inner = first
  let outer = first
  for (const [i, sibling] of siblings.entries()) {
    const turn = turns[turns.length - 1 - i]
    outer = turn === 'left' ? merkleNodeHash(outer, sibling) : merkleNodeHash(sibling, outer)
    if (turn === 'across') inner = merkleNodeHash(sibling, inner)
  }
  return equalBytes(inner, hash) && equalBytes(outer, root)
}

/** RFC 6962 §2.1.1: whether the entry with this hash is at `index` of the tree. */
export function verifyMerkleInclusion(
  index: number,
  leafHash: Uint8Array,
  head: TreeHead,
  proof: readonly Uint8Array[],
): boolean {
  if (index >= head.size || leafHash.length !== merkleHashBytes) return false
  const range = { start: index, end: index + 1, size: head.size }
  return verifyMerkleRange(range, { hash: leafHash, root: head.root }, proof)
}

/**
 * RFC 6962 §2.1.2: whether the newer tree begins with all entries of the older one. An empty older
 * tree proves nothing.
 */
export function verifyMerkleConsistency(
  older: TreeHead,
  newer: TreeHead,
  proof: readonly Uint8Array[],
): boolean {
  const range = { start: 0, end: older.size, size: newer.size }
  return older.size > 0 && verifyMerkleRange(range, { hash: older.root, root: newer.root }, proof)
}

type Turn = 'left' | 'right' | 'across'

/**
 * Returns the path from the root down to the range: into the left half, into the right one, or
 * across the middle.
 */
function turnsTo({ start, end, size }: MerkleRange): Turn[] {
  const turns: Turn[] = []
  while (start !== 0 || end !== size) {
    const half = splitOf(size)
    if (end <= half) {
      turns.push('left')
      size = half
      continue
    }
    turns.push(start < half ? 'across' : 'right')
    start = Math.max(0, start - half)
    end -= half
    size -= half
  }
  return turns
}

/** Draft §4.1. */
function isProvable({ start, end, size }: MerkleRange): boolean {
  if (!Number.isSafeInteger(start) || !Number.isSafeInteger(end) || !Number.isSafeInteger(size)) {
    return false
  }
  if (start < 0 || end < start || size < end) return false
  let width = 1
  while (width < end - start) width *= 2
  return start % width === 0
}

/** Returns the root over `length` entries from `start`, where a subtree begins. */
function rootWithin(nodes: MerkleNodes, start: number, length: number): Uint8Array {
  return joinPeaks(peaksWithin(nodes, start, length))
}

function peaksWithin(nodes: MerkleNodes, start: number, length: number): Uint8Array[] {
  const peaks: Uint8Array[] = []
  for (let done = 0; done < length; ) {
    const { level, width } = largestWithin(length - done)
    peaks.push(nodes.node(level, (start + done) / width))
    done += width
  }
  return peaks
}

function joinPeaks(peaks: readonly Uint8Array[]): Uint8Array {
  return peaks.length === 0
    ? merkleEmptyRoot
    : peaks.reduceRight((right, left) => merkleNodeHash(left, right))
}

/** Returns the largest power of two that is less than `size` (§2.1: k). */
function splitOf(size: number): number {
  return largestWithin(size - 1).width
}

/**
 * Returns the largest power of two that is not more than `length`. Bit operations would only work
 * up to 2^32.
 */
function largestWithin(length: number): { readonly level: number; readonly width: number } {
  let level = 0
  let width = 1
  while (width * 2 <= length) {
    width *= 2
    level += 1
  }
  return { level, width }
}
