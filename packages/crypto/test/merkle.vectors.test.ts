// Merkle trees against the eight-leaf tree that certificate-transparency-go and transparency-dev/merkle test with,
// against the definition in RFC 6962 written down word for word, and against damage.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { equalBytes, hexDecode, hexEncode } from '@myelin/base'
import {
  MerkleFrontier,
  type MerkleNodes,
  merkleEmptyRoot,
  merkleLeafHash,
  merkleNodeHash,
  merklePeaks,
  merkleRoot,
  proveMerkleRange,
  sha256,
  verifyMerkleConsistency,
  verifyMerkleInclusion,
  verifyMerkleRange,
} from '@myelin/crypto'
import * as fc from 'fast-check'

const leaves = [
  '',
  '00',
  '10',
  '2021',
  '3031',
  '40414243',
  '5051525354555657',
  '606162636465666768696a6b6c6d6e6f',
].map((hex) => hexDecode(hex) as Uint8Array)

/** From testonly/reference.go of transparency-dev/merkle: roots of the first 1 to 8 of these leaves. */
const roots = [
  '6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d',
  'fac54203e7cc696cf0dfcb42c92a1d9dbaf70ad9e621f4bd8d98662f00e3c125',
  'aeb6bcfe274b70a14fb067a5e5578264db0fa9b51af5e0ba159158f329e06e77',
  'd37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7',
  '4e3bbb1f7b478dcfe71fb631631519a3bca12c9aefca1612bfce4c13a86264d4',
  '76e67dadbcdf1e10e1b74ddc608abd2f98dfb16fbce75277b5232a127f2087ef',
  'ddb89be403809e325750d3d263cd78929c2942b7942a34b77e122c9594a74c8c',
  '5dc9da79a70659a9ad559cb701ded9a2ab9d823aad2f4960cfe370eff4604328',
]

/** RFC 6962 §2.1, as it stands there. */
function mth(entries: readonly Uint8Array[]): Uint8Array {
  if (entries.length === 0) return sha256(new Uint8Array(0))
  if (entries.length === 1) return merkleLeafHash(entries[0] as Uint8Array)
  const k = split(entries.length)
  return merkleNodeHash(mth(entries.slice(0, k)), mth(entries.slice(k)))
}

/** §2.1.1: PATH(m, D[n]). */
function path(m: number, entries: readonly Uint8Array[]): Uint8Array[] {
  if (entries.length === 1) return []
  const k = split(entries.length)
  return m < k
    ? [...path(m, entries.slice(0, k)), mth(entries.slice(k))]
    : [...path(m - k, entries.slice(k)), mth(entries.slice(0, k))]
}

/** §2.1.2: SUBPROOF(m, D[n], b). */
function subproof(m: number, entries: readonly Uint8Array[], b: boolean): Uint8Array[] {
  if (m === entries.length) return b ? [] : [mth(entries)]
  const k = split(entries.length)
  return m <= k
    ? [...subproof(m, entries.slice(0, k), b), mth(entries.slice(k))]
    : [...subproof(m - k, entries.slice(k), false), mth(entries.slice(0, k))]
}

function split(n: number): number {
  let k = 1
  while (k * 2 < n) k *= 2
  return k
}

function treeOf(entries: readonly Uint8Array[]): { tree: MerkleFrontier; nodes: MerkleNodes } {
  const hashes = new Map<string, Uint8Array>()
  const tree = new MerkleFrontier()
  for (const [i, entry] of entries.entries()) {
    const leaf = merkleLeafHash(entry)
    hashes.set(`0/${i}`, leaf)
    tree.append(leaf, (level, index, hash) => hashes.set(`${level}/${index}`, hash))
  }
  const node = (level: number, index: number) => {
    const hash = hashes.get(`${level}/${index}`)
    assert.ok(hash, `node ${level}/${index} was never complete`)
    return hash
  }
  return { tree, nodes: { node } }
}

const entriesOf = (length: number) => Array.from({ length }, (_, i) => Uint8Array.of(i, i >> 8))

test('the roots of the reference tree come out at every size', () => {
  assert.equal(
    hexEncode(merkleEmptyRoot),
    'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855',
  )
  const { nodes } = treeOf(leaves)
  const tree = new MerkleFrontier()
  for (const [i, leaf] of leaves.entries()) {
    tree.append(merkleLeafHash(leaf))
    assert.equal(hexEncode(tree.head().root), roots[i])
    assert.equal(hexEncode(merkleRoot(nodes, i + 1)), roots[i])
  }
})

test('proofs are those of RFC 6962, hash for hash, and hold', () => {
  for (let size = 1; size <= 40; size += 1) {
    const entries = entriesOf(size)
    const { tree, nodes } = treeOf(entries)
    const head = tree.head()
    assert.deepEqual(head.root, mth(entries))
    for (let at = 0; at < size; at += 1) {
      const inclusion = proveMerkleRange(nodes, { start: at, end: at + 1, size })
      assert.deepEqual(inclusion, path(at, entries))
      const leaf = merkleLeafHash(entries[at] as Uint8Array)
      assert.ok(verifyMerkleInclusion(at, leaf, head, inclusion))
      const older = { size: at + 1, root: mth(entries.slice(0, at + 1)) }
      const consistency = proveMerkleRange(nodes, { start: 0, end: at + 1, size })
      assert.deepEqual(consistency, subproof(at + 1, entries, true))
      assert.ok(verifyMerkleConsistency(older, head, consistency))
    }
  }
})

test('a subtree proves itself part of the tree, and no other range or hash does', () => {
  const size = 29
  const entries = entriesOf(size)
  const { tree, nodes } = treeOf(entries)
  const { root } = tree.head()
  for (const [start, end] of [
    [8, 13],
    [8, 16],
    [16, 29],
    [24, 28],
    [28, 29],
    [4, 7],
  ] as const) {
    const proof = proveMerkleRange(nodes, { start, end, size })
    const hash = mth(entries.slice(start, end))
    assert.ok(verifyMerkleRange({ start, end, size }, { hash, root }, proof))
    const other = mth(entries.slice(start, end - 1))
    assert.ok(!verifyMerkleRange({ start, end, size }, { hash: other, root }, proof))
    assert.ok(!verifyMerkleRange({ start, end: end - 1, size }, { hash, root }, proof))
  }
  // draft-ietf-plants-merkle-tree-certs §4.1: not a subtree.
  const proof = proveMerkleRange(nodes, { start: 3, end: 4, size })
  assert.ok(!verifyMerkleRange({ start: 3, end: 5, size }, { hash: root, root }, proof))
})

test('numbers and hashes that no tree has prove nothing', () => {
  const entries = entriesOf(8)
  const { tree, nodes } = treeOf(entries)
  const head = tree.head()
  const leaf = merkleLeafHash(entries[4] as Uint8Array)
  const proof = proveMerkleRange(nodes, { start: 4, end: 5, size: 8 })
  const holds = (start: number, end: number, size: number, hash = leaf, path = proof) =>
    verifyMerkleRange({ start, end, size }, { hash, root: head.root }, path)
  assert.ok(holds(4, 5, 8))
  assert.ok(!holds(4, 5, 8.5))
  assert.ok(!holds(4, Number.NaN, 8))
  assert.ok(!holds(-1, 5, 8))
  assert.ok(!holds(5, 4, 8))
  assert.ok(!holds(4, 9, 8))
  assert.ok(!holds(4, 5, 8, leaf.subarray(1)))
  const [first = leaf, ...rest] = proof
  assert.ok(!holds(4, 5, 8, leaf, [first.subarray(1), ...rest]))
  assert.ok(!verifyMerkleInclusion(8, leaf, head, proof))
  assert.ok(!verifyMerkleInclusion(4, leaf.subarray(1), head, proof))
  // An empty range is part of every tree, and has one hash, which is that of the empty tree too.
  assert.deepEqual(new MerkleFrontier().head(), { size: 0, root: sha256(new Uint8Array(0)) })
  assert.ok(holds(4, 4, 8, sha256(new Uint8Array(0)), []))
  assert.ok(!holds(4, 4, 8, leaf, []))
})

test('a tree goes on from its peaks as if it had never stopped', () => {
  const entries = entriesOf(70)
  const { tree, nodes } = treeOf(entries)
  for (const size of [0, 1, 5, 64, 69]) {
    const resumed = new MerkleFrontier(size, merklePeaks(nodes, size))
    assert.equal(resumed.size, size)
    for (const entry of entries.slice(size)) resumed.append(merkleLeafHash(entry))
    assert.deepEqual(resumed.head(), tree.head())
  }
})

test('a proof of which one bit, one hash or the place is changed is refused', async () => {
  const entries = entriesOf(100)
  const { tree, nodes } = treeOf(entries)
  const head = tree.head()
  await fc.assert(
    fc.property(fc.nat(99), fc.nat(6), fc.nat(255), fc.nat(99), (index, at, bit, elsewhere) => {
      const leaf = merkleLeafHash(entries[index] as Uint8Array)
      const proof = proveMerkleRange(nodes, { start: index, end: index + 1, size: 100 })
      assert.ok(verifyMerkleInclusion(index, leaf, head, proof))
      const place = at % proof.length
      const damaged = proof.map((hash) => hash.slice())
      const hash = damaged[place] as Uint8Array
      hash[bit >> 3] = (hash[bit >> 3] as number) ^ (1 << (bit & 7))
      assert.ok(!verifyMerkleInclusion(index, leaf, head, damaged))
      assert.ok(!verifyMerkleInclusion(index, leaf, head, proof.toSpliced(place, 1)))
      assert.ok(!verifyMerkleInclusion(index, leaf, head, [...proof, hash]))
      if (elsewhere !== index) assert.ok(!verifyMerkleInclusion(elsewhere, leaf, head, proof))
    }),
  )
})

test('sizes beyond 2^32 are computed exactly', () => {
  // Every subtree of a level has the same hash where all entries are the same.
  const levels = [merkleLeafHash(new Uint8Array(0))]
  for (let i = 0; i < 52; i += 1) {
    const below = levels[i] as Uint8Array
    levels.push(merkleNodeHash(below, below))
  }
  const nodes: MerkleNodes = { node: (level) => levels[level] as Uint8Array }
  const size = 2 ** 52 + 2 ** 33 + 5
  const head = { size, root: merkleRoot(nodes, size) }
  const index = 2 ** 52 + 2 ** 32 + 1
  const leaf = levels[0] as Uint8Array
  const proof = proveMerkleRange(nodes, { start: index, end: index + 1, size })
  assert.ok(verifyMerkleInclusion(index, leaf, head, proof))
  assert.ok(!verifyMerkleInclusion(index + 2 ** 32, leaf, head, proof))
  const older = { size: 2 ** 40 + 1, root: merkleRoot(nodes, 2 ** 40 + 1) }
  assert.ok(!equalBytes(older.root, head.root))
  const range = { start: 0, end: older.size, size }
  assert.ok(verifyMerkleConsistency(older, head, proveMerkleRange(nodes, range)))
})
