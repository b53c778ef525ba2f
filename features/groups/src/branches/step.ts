// What a member remembers of a commit: its link, and the leaves that it has replaced. With these
// the member gets back from its present tree to the members of an earlier epoch.
//
//   replaced: count × ( u32 leaf · bytes32 LeafNode, empty for a blank leaf )

import { ByteReader, ByteWriter, emptyBytes, equalBytes } from '@myelin/base'
import { decodeLeafNode, encodeLeafNode, type LeafNode } from 'ts-mls/leafNode.js'
import type { RatchetTree } from 'ts-mls/ratchetTree.js'
import { frameBytesMax, membersMax } from '../limits.ts'
import { encodeLink, type Link } from './link.ts'

export interface Step {
  readonly link: Uint8Array
  readonly replaced: Uint8Array
}

export function stepOf(link: Link, before: RatchetTree, after: RatchetTree): Step {
  const writer = new ByteWriter()
  for (const leaf of differingLeaves(before, after)) {
    const old = leafAt(before, leaf)
    writer.u32(leaf).bytes32(old === undefined ? emptyBytes : encodeLeafNode(old))
  }
  return { link: encodeLink(link), replaced: writer.finish() }
}

/** Returns a tree with the leaves from before the steps; undefined if a step is damaged. */
export function rewind(tree: RatchetTree, steps: readonly Step[]): RatchetTree | undefined {
  const earlier = [...tree]
  for (const { replaced } of [...steps].reverse()) {
    const reader = new ByteReader(replaced)
    while (reader.remaining > 0) {
      const [leaf, bytes] = [reader.u32(), reader.bytes32(frameBytesMax)]
      if (!reader.isValid || leaf >= membersMax) return undefined
      setLeaf(earlier, leaf, bytes.length === 0 ? undefined : decodeLeafNode(bytes, 0)?.[0])
    }
  }
  return earlier
}

/** The leaves at which two trees have another agent or other keys. */
export function differingLeaves(one: RatchetTree, other: RatchetTree): number[] {
  const count = Math.ceil(Math.max(one.length, other.length) / 2)
  return Array.from({ length: count }, (_, leaf) => leaf).filter((leaf) => {
    const [a, b] = [leafAt(one, leaf), leafAt(other, leaf)]
    if (a === b || a === undefined || b === undefined) return a !== b
    const isSameAgent = equalBytes(a.signaturePublicKey, b.signaturePublicKey)
    return !isSameAgent || !equalBytes(a.signature, b.signature)
  })
}

export function leafAt(tree: RatchetTree, leaf: number): LeafNode | undefined {
  const node = tree[2 * leaf]
  return node?.nodeType === 'leaf' ? node.leaf : undefined
}

export function setLeaf(tree: RatchetTree, index: number, leaf: LeafNode | undefined): void {
  tree[2 * index] = leaf && { nodeType: 'leaf', leaf }
}
