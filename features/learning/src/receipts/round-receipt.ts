// A signed receipt for each round: which updates went into it, the weights before and after it, and what it
// has cost in privacy. The updates are the leaves of a Merkle tree (RFC 6962), so a worker can check that
// its own one counted without seeing the others. The weights after a round are those before the next one,
// so receipts form a chain.
//
//   version(1) · round(u53) · participants(u32) · root(32) · before(32) · after(32) · epsilon(f64) · sampling(u8)

import { ByteReader, ByteWriter, concatBytes, err, ok, type Result } from '@myelin/base'
import {
  MerkleFrontier,
  merkleHashBytes,
  merkleLeafHash,
  merkleRoot,
  proveMerkleRange,
  verifyMerkleInclusion,
} from '@myelin/crypto'
import { verifyStatement } from '@myelin/identity'
import type { StatementSigner } from '../statement-signer.ts'

/** What the coordinator confirms about a round. */
export interface RoundReceipt {
  /** The number of the round, from 1. */
  readonly round: number
  readonly participants: number
  /** The root of the tree of updates. */
  readonly root: Uint8Array
  /** The SHA-256 of the weights at the beginning and at the end of the round. */
  readonly before: Uint8Array
  readonly after: Uint8Array
  /** How much may be known about one example so far. It is infinite without a privacy budget. */
  readonly epsilon: number
  readonly sampling: Sampling
}

const samplings = ['shuffled', 'poisson', 'all', 'once'] as const

/**
 * Which examples a step has used. `epsilon` is only right for what really happened. `poisson` means that each was
 * drawn by chance, independently of all others; `once`, that each counts in one round of an epoch.
 */
export type Sampling = (typeof samplings)[number]

/** One update in a round. */
export interface Contribution {
  /** The public key of the worker. */
  readonly publicKey: Uint8Array
  /** The SHA-256 of what it has sent: its weights, or its masked update. */
  readonly commitment: Uint8Array
}

/** The receipt with the proof for one contribution. */
export interface ProvenReceipt {
  readonly receipt: Uint8Array
  readonly signature: Uint8Array
  readonly index: number
  readonly proof: Uint8Array[]
}

/** Why a receipt proves nothing. */
export type ReceiptFault =
  | 'receipt_malformed'
  | 'receipt_unsigned'
  | 'update_not_counted'
  | 'weights_differ'

const version = 1
const purpose = 'training round'

/** Signs a receipt, and returns it with a proof for each contribution, in their order. */
export async function issueReceipts(
  signer: StatementSigner,
  terms: Omit<RoundReceipt, 'participants' | 'root'>,
  contributions: readonly Contribution[],
): Promise<ProvenReceipt[]> {
  const size = contributions.length
  const hashes = new Map<string, Uint8Array>()
  const frontier = new MerkleFrontier()
  for (const [index, contribution] of contributions.entries()) {
    const leaf = merkleLeafHash(leafOf(contribution))
    hashes.set(`0/${index}`, leaf)
    frontier.append(leaf, (level, at, hash) => hashes.set(`${level}/${at}`, hash))
  }
  const nodes = { node: (level: number, index: number) => hashes.get(`${level}/${index}`)! }
  const root = merkleRoot(nodes, size)
  const receipt = encodeReceipt({ ...terms, participants: size, root })
  const signature = await signer.sign(purpose, receipt)
  return contributions.map((_, index) => {
    const proof = proveMerkleRange(nodes, { start: index, end: index + 1, size })
    return { receipt, signature, index, proof }
  })
}

/** What a worker knows of the round. */
export interface OwnPart extends Contribution {
  /** The public key of the coordinator. */
  readonly coordinator: Uint8Array
  /** The SHA-256 of the weights that it was given. */
  readonly before: Uint8Array
}

/** Checks that the coordinator has confirmed this contribution. */
export function checkReceipt(
  { receipt, signature, index, proof }: ProvenReceipt,
  own: OwnPart,
): Result<RoundReceipt, ReceiptFault> {
  if (!verifyStatement(own.coordinator, { purpose, statement: receipt }, signature))
    return err('receipt_unsigned')
  const read = decodeReceipt(receipt)
  if (!read.ok) return read
  const { participants: size, root, before } = read.value
  if (!before.every((byte, at) => byte === own.before[at])) return err('weights_differ')
  const leaf = merkleLeafHash(leafOf(own))
  return verifyMerkleInclusion(index, leaf, { size, root }, proof)
    ? read
    : err('update_not_counted')
}

function leafOf({ publicKey, commitment }: Contribution): Uint8Array {
  return concatBytes(publicKey, commitment)
}

function encodeReceipt(receipt: RoundReceipt): Uint8Array {
  const { round, participants, root, before, after, epsilon, sampling } = receipt
  const writer = new ByteWriter().u8(version).u53(round).u32(participants)
  writer.put(root).put(before).put(after).f64(epsilon)
  return writer.u8(samplings.indexOf(sampling)).finish()
}

function decodeReceipt(bytes: Uint8Array): Result<RoundReceipt, 'receipt_malformed'> {
  const reader = new ByteReader(bytes)
  const isKnown = reader.u8() === version
  const receipt = {
    round: reader.u53(),
    participants: reader.u32(),
    root: reader.take(merkleHashBytes),
    before: reader.take(merkleHashBytes),
    after: reader.take(merkleHashBytes),
    epsilon: reader.f64(),
  }
  const sampling = samplings[reader.u8()]
  return isKnown && reader.isComplete && sampling !== undefined
    ? ok({ ...receipt, sampling })
    : err('receipt_malformed')
}
