// Signed receipts. A batch of them is a Merkle tree (RFC 6962 §2.1) under one signature, in which
// the signer confirms the outcome of each mail. A single receipt carries its leaf, its proof and
// that signature, so anyone can verify it offline.
//
//   batch    version(u8) ‖ signer(32) ‖ from(32) ‖ to(32) ‖ at(u64) ‖ count(u16) ‖ entries ‖ signature(64)
//   entry    level(u8) ‖ reason(u8) ‖ priority(u8) ‖ sequence(u64) ‖ id(16) ‖ digest(32)
//   leaf     entry ‖ from(32) ‖ to(32) ‖ at(u64)
//   signed   "myelin receipts v1\0" ‖ size(u32) ‖ root(32)
//
// `from` sent the mail and `to` is its recipient. The signer is the recipient, or an agent that
// kept the mail for it.

import { ByteReader, err, ok, type Result, utf8Encode } from '@myelin/base'
import {
  ed25519SignatureBytes,
  MerkleFrontier,
  merkleHashBytes,
  sha256,
  verifyEd25519,
} from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { receiptsSignedMax } from './limits.ts'
import { keyOfParty, mailIdBytes, partyOfKey, putNumber } from './mail-codec.ts'
import { type Mail, mailPriorities, type ReceiptLevel, receiptLevels } from './ports.ts'

const version = 1
export const agentBytes = 32
export const entryBytes = 3 + 8 + mailIdBytes + merkleHashBytes
export const contextBytes = 2 * agentBytes + 8
const headBytes = 1 + agentBytes + contextBytes + 2
const signingPrefix = utf8Encode('myelin receipts v1\0')

/**
 * Why a mail was refused or delayed. The index is the number on the wire, so do not change the
 * order.
 */
export const receiptReasons = [
  'none',
  /** The recipient has no room for more mail of this sender: the mail is sent again later. */
  'full',
  'expired',
  'forbidden',
  'type-unknown',
  'payload-invalid',
  'handler-failed',
  'handler-timeout',
  'handler-refused',
  'removed',
  /**
   * The recipient has received the mail before, from another store of its sender, and reported the
   * outcome then. With the level `stored`, that mail had other content.
   */
  'duplicate',
] as const
/** One of `receiptReasons`. */
export type ReceiptReason = (typeof receiptReasons)[number]

/** The outcome of one mail. */
export interface ReceiptEntry {
  readonly level: ReceiptLevel
  readonly reason: ReceiptReason
  readonly priority: Mail['priority']
  readonly sequence: number
  readonly id: Uint8Array
  /** `mailDigest`, or the SHA-256 of the encrypted bytes if the signer could not read the mail. */
  readonly digest: Uint8Array
}

/** What all receipts of a batch have in common. */
export interface ReceiptContext {
  readonly from: AgentId
  readonly to: AgentId
  /** When the receipt was signed, by the signer's clock, as Unix time in ms. */
  readonly atMs: number
}

/** Receipts under one signature. */
export interface ReceiptBatch extends ReceiptContext {
  /** The agent that has signed the receipts. */
  readonly signer: AgentId
  readonly entries: readonly ReceiptEntry[]
  /** Hashes of the leaves. The signature is over their tree. */
  readonly leaves: readonly Uint8Array[]
  readonly signature: Uint8Array
}

/** Why a receipt was not accepted. */
export type ReceiptFault =
  | 'receipt_truncated'
  | 'receipt_version_unknown'
  | 'receipt_count_invalid'
  | 'receipt_entry_invalid'
  | 'receipt_trailing_bytes'
  | 'receipt_signature'
  | 'receipt_proof'
  /** The receipt is genuine, but its signer is not entitled to sign it. */
  | 'receipt_signer'
  /** The receipt is genuine, but belongs to another mail. */
  | 'receipt_other_mail'
  /** The receipt is genuine, but the mail had not reached the required level. */
  | 'receipt_level'
  /** The receipt is genuine, but was received before. */
  | 'receipt_replayed'

/**
 * Signs receipts as `agent`. It may be asynchronous, because the key may be in an external key
 * provider.
 */
export interface ReceiptSigner {
  readonly agent: AgentId
  sign(message: Uint8Array): Uint8Array | Promise<Uint8Array>
}

/** Identifies the content of a mail in a receipt: SHA-256(type ‖ 0 ‖ payload). */
export function mailDigest({ type, payload }: Pick<Mail, 'type' | 'payload'>): Uint8Array {
  if (lastHead.type !== type) lastHead = { type, bytes: utf8Encode(`${type}\0`) }
  return sha256(lastHead.bytes, payload)
}

/** Types repeat from mail to mail, so the last one is remembered. */
let lastHead: { type: string; bytes: Uint8Array } = { type: '', bytes: Uint8Array.of(0) }

/** Signs the outcomes of mails from one agent to another. */
export async function signReceipts(
  signer: ReceiptSigner,
  context: ReceiptContext,
  entries: readonly ReceiptEntry[],
): Promise<Uint8Array> {
  const { from, to, atMs } = context
  const length = headBytes + entries.length * entryBytes + ed25519SignatureBytes
  const bytes = new Uint8Array(length)
  const view = new DataView(bytes.buffer)
  bytes[0] = version
  bytes.set(keyOfParty(signer.agent), 1)
  bytes.set(keyOfParty(from), 1 + agentBytes)
  bytes.set(keyOfParty(to), 1 + 2 * agentBytes)
  putNumber(view, 1 + 3 * agentBytes, atMs)
  view.setUint16(headBytes - 2, entries.length)
  for (const [i, entry] of entries.entries())
    putEntry(bytes, view, headBytes + i * entryBytes, entry)
  const leaves = leavesOf(bytes, entries.length)
  bytes.set(await signer.sign(signedBytes(leaves)), length - ed25519SignatureBytes)
  return bytes
}

export function encodeEntry(entry: ReceiptEntry): Uint8Array {
  const bytes = new Uint8Array(entryBytes)
  putEntry(bytes, new DataView(bytes.buffer), 0, entry)
  return bytes
}

export function decodeEntry(bytes: Uint8Array): ReceiptEntry | undefined {
  return readEntry(new ByteReader(bytes))
}

/** Encodes one leaf of the tree, before hashing. */
export function encodeLeaf(entry: ReceiptEntry, { from, to, atMs }: ReceiptContext): Uint8Array {
  const leaf = new Uint8Array(entryBytes + contextBytes)
  const view = new DataView(leaf.buffer)
  putEntry(leaf, view, 0, entry)
  leaf.set(keyOfParty(from), entryBytes)
  leaf.set(keyOfParty(to), entryBytes + agentBytes)
  putNumber(view, entryBytes + 2 * agentBytes, atMs)
  return leaf
}

function putEntry(bytes: Uint8Array, view: DataView, at: number, entry: ReceiptEntry): void {
  bytes[at] = receiptLevels.indexOf(entry.level)
  bytes[at + 1] = receiptReasons.indexOf(entry.reason)
  bytes[at + 2] = mailPriorities.indexOf(entry.priority)
  putNumber(view, at + 3, entry.sequence)
  bytes.set(entry.id, at + 11)
  bytes.set(entry.digest, at + 11 + mailIdBytes)
}

/** Decodes and verifies a batch. It does not check whether the signer is entitled to sign it. */
export function openReceipts(bytes: Uint8Array): Result<ReceiptBatch, ReceiptFault> {
  const reader = new ByteReader(bytes)
  if (reader.u8() !== version) return err('receipt_version_unknown')
  const signerKey = reader.take(agentBytes)
  const from = reader.take(agentBytes)
  const to = reader.take(agentBytes)
  const atMs = reader.u53()
  const count = reader.u16()
  if (!reader.isValid) return err('receipt_truncated')
  if (count === 0 || count > receiptsSignedMax) return err('receipt_count_invalid')
  const entries: ReceiptEntry[] = []
  for (let i = 0; i < count; i += 1) {
    const entry = readEntry(reader)
    if (entry === undefined)
      return err(reader.isValid ? 'receipt_entry_invalid' : 'receipt_truncated')
    entries.push(entry)
  }
  const signature = reader.take(ed25519SignatureBytes)
  if (!reader.isValid) return err('receipt_truncated')
  if (reader.remaining > 0) return err('receipt_trailing_bytes')
  const leaves = leavesOf(bytes, count)
  if (!verifyEd25519(signerKey, signedBytes(leaves), signature)) return err('receipt_signature')
  const context = { from: partyOfKey(from), to: partyOfKey(to), atMs }
  return ok({ signer: partyOfKey(signerKey), ...context, entries, leaves, signature })
}

export function readEntry(reader: ByteReader): ReceiptEntry | undefined {
  const level = receiptLevels[reader.u8()]
  const reason = receiptReasons[reader.u8()]
  const priority = mailPriorities[reader.u8()]
  const sequence = reader.u53()
  const id = reader.take(mailIdBytes)
  const digest = reader.take(merkleHashBytes)
  if (!reader.isValid || level === undefined || reason === undefined || priority === undefined)
    return undefined
  return { level, reason, priority, sequence, id, digest }
}

function leavesOf(batch: Uint8Array, count: number): Uint8Array[] {
  const context = batch.subarray(1 + agentBytes, 1 + agentBytes + contextBytes)
  // Does the same as `merkleLeafHash` (RFC 6962 §2.1: SHA-256(0x00 ‖ leaf)) without a copy for each
  // leaf.
  const input = new Uint8Array(1 + entryBytes + contextBytes)
  input.set(context, 1 + entryBytes)
  const leaves: Uint8Array[] = []
  for (let i = 0; i < count; i += 1) {
    const at = headBytes + i * entryBytes
    // Creating a view for each leaf would take longer.
    for (let k = 0; k < entryBytes; k += 1) input[1 + k] = batch[at + k] as number
    leaves.push(sha256(input))
  }
  return leaves
}

function signedBytes(leaves: readonly Uint8Array[]): Uint8Array {
  const tree = new MerkleFrontier()
  for (const leaf of leaves) tree.append(leaf)
  const { size, root } = tree.head()
  return signedHead(size, root)
}

export function signedHead(size: number, root: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(signingPrefix.length + 4 + merkleHashBytes)
  bytes.set(signingPrefix)
  new DataView(bytes.buffer).setUint32(signingPrefix.length, size)
  bytes.set(root, signingPrefix.length + 4)
  return bytes
}

/** Makes the entry for a mail that its signer could read. */
export function entryOf(
  mail: Mail,
  level: ReceiptLevel,
  reason: ReceiptReason = 'none',
): ReceiptEntry {
  const { priority, sequence, id } = mail
  return { level, reason, priority, sequence, id, digest: mailDigest(mail) }
}
