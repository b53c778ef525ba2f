// How a new member checks the tree that it gets (RFC 9420 §12.4.3.1, §7.9). The library's own check
// refuses valid trees: it requires that all nodes above a leaf agree about it, and not only those
// between the leaf and the node that lists it as unmerged.

import { equalBytes, err, hexEncode, ok, type Result } from '@myelin/base'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import type { GroupContext } from 'ts-mls/groupContext.js'
import {
  type LeafNodeKeyPackage,
  verifyLeafNodeSignature,
  verifyLeafNodeSignatureKeyPackage,
} from 'ts-mls/leafNode.js'
import { verifyParentHashes } from 'ts-mls/parentHash.js'
import type { RatchetTree } from 'ts-mls/ratchetTree.js'
import { treeHashRoot } from 'ts-mls/treeHash.js'
import { directPath, leafToNodeIndex, leafWidth, toLeafIndex } from 'ts-mls/treemath.js'
import { membersMax } from '../limits.ts'
import { isCredentialOf } from '../member.ts'

export type TreeFault =
  | 'group_tree_size'
  | 'group_tree_shape'
  | 'group_tree_keys'
  | 'group_tree_leaf'
  | 'group_tree_hash'

export async function checkTree(
  tree: RatchetTree,
  context: GroupContext,
  { hash, signature }: CiphersuiteImpl,
): Promise<Result<true, TreeFault>> {
  if (tree.length > 2 * membersMax) return err('group_tree_size')
  const keys = new Set<string>()
  for (const [i, node] of tree.entries()) {
    if (node === undefined) continue
    if ((node.nodeType === 'leaf') !== (i % 2 === 0)) return err('group_tree_shape')
    const key = node.nodeType === 'leaf' ? node.leaf.hpkePublicKey : node.parent.hpkePublicKey
    const signer = node.nodeType === 'leaf' ? [hexEncode(node.leaf.signaturePublicKey)] : []
    for (const text of [hexEncode(key), ...signer]) {
      if (keys.has(text)) return err('group_tree_keys')
      keys.add(text)
    }
    if (node.nodeType === 'parent') {
      if (!node.parent.unmergedLeaves.every((leaf) => isUnmerged(tree, i, leaf)))
        return err('group_tree_shape')
      continue
    }
    const { leaf } = node
    const isSigned =
      leaf.leafNodeSource === 'key_package'
        ? await verifyLeafNodeSignatureKeyPackage(leaf as LeafNodeKeyPackage, signature)
        : await verifyLeafNodeSignature(leaf, context.groupId, i / 2, signature)
    if (!isSigned || !isCredentialOf(leaf.credential, leaf.signaturePublicKey))
      return err('group_tree_leaf')
  }
  if (!(await verifyParentHashes(tree, hash))) return err('group_tree_hash')
  const root = await treeHashRoot(tree, hash)
  return equalBytes(root, context.treeHash) ? ok(true) : err('group_tree_hash')
}

/**
 * Whether the leaf exists below the node, and all nodes between the two list it as unmerged as
 * well.
 */
function isUnmerged(tree: RatchetTree, node: number, leaf: number): boolean {
  const start = leafToNodeIndex(toLeafIndex(leaf))
  if (tree[start]?.nodeType !== 'leaf') return false
  const above: number[] = directPath(start, leafWidth(tree.length))
  const end = above.indexOf(node)
  if (end < 0) return false
  return above.slice(0, end).every((i) => {
    const between = tree[i]
    return between?.nodeType !== 'parent' || between.parent.unmergedLeaves.includes(leaf)
  })
}
