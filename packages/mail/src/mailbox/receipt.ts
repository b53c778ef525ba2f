// A single receipt, as an agent stores it and shows it to others: its leaf, its place in the signed
// tree, and the proof.
//
//   version(u8 = 0x81) ‖ signer(32) ‖ from(32) ‖ to(32) ‖ at(u64) ‖ entry ‖ index(u16) ‖ size(u16) ‖ proof(u8 n, n × 32)
//   ‖ signature(64)

import { ByteReader, concatBytes, equalBytes, err, hexEncode, ok, type Result } from '@myelin/base'
import { is } from '@myelin/base/options'
import { checkOptions } from '@myelin/connections'
import {
  ed25519SignatureBytes,
  merkleHashBytes,
  merkleLeafHash,
  merkleNodeHash,
  proveMerkleRange,
  verifyEd25519,
} from '@myelin/crypto'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import { receiptProofHashesMax, receiptsSignedMax } from './limits.ts'
import type { Mail, ReceiptLevel } from './ports.ts'
import { receiptLevels } from './ports.ts'
import {
  agentBytes,
  contextBytes,
  encodeLeaf,
  entryBytes,
  mailDigest,
  type ReceiptBatch,
  type ReceiptContext,
  type ReceiptEntry,
  type ReceiptFault,
  readEntry,
  signedHead,
} from './receipts.ts'

const version = 0x81

/** The signed proof of what became of a mail. */
export interface Receipt extends ReceiptContext, Omit<ReceiptEntry, 'id' | 'priority'> {
  /** The id of the mail, as 32 hexadecimal digits. */
  readonly id: string
  /** The agent that signed it: the recipient, or an agent that keeps the mail for it. */
  readonly signer: AgentId
  /** The receipt as bytes. Any agent can check them with `verifyReceipt` at any time. */
  readonly encoded: Uint8Array
}

/** What a receipt has to prove. */
export interface ReceiptTerms {
  /** The mail that the receipt has to belong to, as far as you know it. */
  readonly mail?: { readonly id?: string; readonly content?: Pick<Mail, 'type' | 'payload'> }
  /** The level that the mail must at least have reached. */
  readonly level?: ReceiptLevel
  /** Agents other than the recipient whose receipts for `stored` count. */
  readonly keepers?: readonly AgentId[]
}

/** Returns one receipt of a batch. Its proof is computed when it is first needed. */
export function receiptAt(batch: ReceiptBatch, index: number): Receipt {
  return new BatchReceipt(batch, index)
}

class BatchReceipt implements Receipt {
  readonly level: ReceiptLevel
  readonly reason: ReceiptEntry['reason']
  readonly from: AgentId
  readonly to: AgentId
  readonly signer: AgentId
  readonly atMs: number
  readonly sequence: number
  readonly digest: Uint8Array
  readonly id: string
  declare readonly encoded: Uint8Array
  readonly #batch: ReceiptBatch
  readonly #index: number
  #encoded: Uint8Array | undefined

  constructor(batch: ReceiptBatch, index: number) {
    const { level, reason, sequence, id, digest } = batch.entries[index] as ReceiptEntry
    this.level = level
    this.reason = reason
    this.from = batch.from
    this.to = batch.to
    this.signer = batch.signer
    this.atMs = batch.atMs
    this.sequence = sequence
    this.digest = digest
    this.id = hexEncode(id)
    this.#batch = batch
    this.#index = index
    Object.defineProperty(this, 'encoded', BatchReceipt.#encodedProperty)
  }

  /**
   * It is an own property, so that copies have it, with one function for all receipts: a closure
   * for each would take more memory than the rest.
   */
  static readonly #encodedProperty: PropertyDescriptor & ThisType<BatchReceipt> = {
    enumerable: true,
    get() {
      this.#encoded ??= encodeReceipt(this.#batch, this.#index)
      return this.#encoded
    },
  }
}

function encodeReceipt(batch: ReceiptBatch, index: number): Uint8Array {
  const { signer, entries, leaves, signature } = batch
  const size = leaves.length
  const levels = levelsOf(leaves)
  const node = (level: number, at: number) => levels[level]?.[at] as Uint8Array
  const proof = proveMerkleRange({ node }, { start: index, end: index + 1, size })
  const leaf = encodeLeaf(entries[index] as ReceiptEntry, batch)
  const position = new Uint8Array(5)
  const view = new DataView(position.buffer)
  view.setUint16(0, index)
  view.setUint16(2, size)
  position[4] = proof.length
  return concatBytes(
    Uint8Array.of(version),
    publicKeyOf(signer),
    leaf.subarray(entryBytes),
    leaf.subarray(0, entryBytes),
    position,
    ...proof,
    signature,
  )
}

/** Complete subtrees over the leaves, computed once for all receipts of a batch. */
const treesByLeaves = new WeakMap<readonly Uint8Array[], Uint8Array[][]>()

function levelsOf(leaves: readonly Uint8Array[]): Uint8Array[][] {
  const known = treesByLeaves.get(leaves)
  if (known !== undefined) return known
  const levels: Uint8Array[][] = [[...leaves]]
  for (let below = levels[0] as Uint8Array[]; below.length > 1; ) {
    const above: Uint8Array[] = []
    for (let i = 0; i + 1 < below.length; i += 2)
      above.push(merkleNodeHash(below[i] as Uint8Array, below[i + 1] as Uint8Array))
    levels.push(above)
    below = above
  }
  treesByLeaves.set(leaves, levels)
  return levels
}

/**
 * Checks whether a receipt is genuine, signed by an agent that may sign it, and about this mail.
 * Works offline.
 */
export function verifyReceipt(
  bytes: Uint8Array,
  terms: ReceiptTerms = {},
): Result<Receipt, ReceiptFault> {
  checkOptions('verifyReceipt', terms, {
    mail: is.object,
    level: is.oneOf(...receiptLevels),
    keepers: is.list,
  })
  const receipt = openReceipt(bytes)
  const fault = receipt.ok ? objection(receipt.value, terms) : undefined
  return fault === undefined ? receipt : err(fault)
}

/**
 * Checks whether a receipt is genuine. It does not check whether its signer is entitled to sign it.
 */
export function openReceipt(bytes: Uint8Array): Result<Receipt, ReceiptFault> {
  const reader = new ByteReader(bytes)
  if (reader.u8() !== version) return err('receipt_version_unknown')
  const signerKey = reader.take(agentBytes)
  const context = reader.take(contextBytes)
  const entryAt = reader.offset
  const entry = readEntry(reader)
  const leaf = concatBytes(bytes.subarray(entryAt, reader.offset), context)
  const index = reader.u16()
  const size = reader.u16()
  const hashes = reader.u8()
  if (hashes > receiptProofHashesMax || size > receiptsSignedMax) return err('receipt_proof')
  const proof = Array.from({ length: hashes }, () => reader.take(merkleHashBytes))
  const signature = reader.take(ed25519SignatureBytes)
  if (!reader.isValid) return err('receipt_truncated')
  if (entry === undefined) return err('receipt_entry_invalid')
  if (!reader.isComplete) return err('receipt_trailing_bytes')
  const root = rootOf(merkleLeafHash(leaf), { index, size, proof })
  if (root === undefined) return err('receipt_proof')
  if (!verifyEd25519(signerKey, signedHead(size, root), signature)) return err('receipt_signature')
  const parts = new ByteReader(context)
  const from = agentIdOf(parts.take(agentBytes))
  const to = agentIdOf(parts.take(agentBytes))
  const { level, reason, sequence, digest } = entry
  const signer = agentIdOf(signerKey)
  const id = hexEncode(entry.id)
  const atMs = parts.u53()
  return ok({ level, reason, sequence, digest, id, from, to, signer, atMs, encoded: bytes })
}

function objection(receipt: Receipt, terms: ReceiptTerms): ReceiptFault | undefined {
  const { mail, keepers = [], level } = terms
  if (!maySay(receipt, keepers)) return 'receipt_signer'
  if (mail?.id !== undefined && mail.id !== receipt.id) return 'receipt_other_mail'
  if (mail?.content !== undefined && !equalBytes(mailDigest(mail.content), receipt.digest))
    return 'receipt_other_mail'
  if (level !== undefined && !reaches(receipt.level, level)) return 'receipt_level'
  return undefined
}

/**
 * Only the recipient can confirm that it has received or read a mail. Other agents can confirm that
 * they have stored or refused it.
 */
export function maySay(
  { level, signer, from, to }: Pick<Receipt, 'level' | 'signer' | 'from' | 'to'>,
  keepers: readonly AgentId[],
): boolean {
  if (signer === to) return true
  if (level === 'sent') return signer === from
  return (level === 'stored' || level === 'failed') && keepers.includes(signer)
}

const ranks: Readonly<Record<ReceiptLevel, number>> = {
  none: 0,
  sent: 1,
  stored: 2,
  delivered: 3,
  read: 4,
  // A failed mail has not reached any level that a sender can ask for.
  failed: 0,
}

/** Whether a mail at `level` has come as far as `wanted`. */
export function reaches(level: ReceiptLevel, wanted: ReceiptLevel): boolean {
  return level === wanted || ranks[level] > ranks[wanted]
}

interface Position {
  readonly index: number
  readonly size: number
  readonly proof: readonly Uint8Array[]
}

/**
 * The root to which a proof leads (RFC 9162 §2.1.3.2); undefined if the proof has the wrong length.
 */
function rootOf(leafHash: Uint8Array, { index, size, proof }: Position): Uint8Array | undefined {
  if (index >= size) return undefined
  let hash = leafHash
  let at = index
  let last = size - 1
  for (const sibling of proof) {
    if (last === 0) return undefined
    if (at % 2 === 1 || at === last) {
      hash = merkleNodeHash(sibling, hash)
      while (at % 2 === 0 && at !== 0) {
        at >>= 1
        last >>= 1
      }
    } else hash = merkleNodeHash(hash, sibling)
    at >>= 1
    last >>= 1
  }
  return last === 0 ? hash : undefined
}
