// A batch: changes that one writer has made together, with one signature. Its id is the SHA-256 of
// its head, and the head has the hash of the content. So the values can be deleted when newer
// changes have replaced them, and the chain of the writer can still be verified.
//
// head = version(1) · vault(16) · writer(32) · instance(8) · seq(u53) · prev(32) · stamp(u53) ·
//   permits(u32) · epoch(u32) · salt(16) · contentHash(32) · count(u16) ·
//   count × [writer(32) · instance(8) · seq(u53) · id(16)]
// batch = head(bytes16) · signature(64) · content(bytes32)

import {
  ByteReader,
  ByteWriter,
  equalBytes,
  err,
  hexEncode,
  ok,
  type Result,
  utf8Encode,
} from '@myelin/base'
import { ed25519SignatureBytes, sha256 } from '@myelin/crypto'
import { contentBytesMax, seenMax, trimmedBytesMax } from '../limits.ts'
import { hashContent, lacksValues } from './content.ts'

export const vaultIdBytes = 16
export const instanceBytes = 8
export const saltBytes = 16
export const batchIdBytes = 32
/** How much of an id identifies a batch of a known writer and number. */
export const shortIdBytes = 16

const version = 1
const publicKeyBytes = 32
const stampOffset = 1 + vaultIdBytes + publicKeyBytes + instanceBytes + 8 + batchIdBytes
export const headBytesMin: number = stampOffset + 8 + 4 + 4 + saltBytes + batchIdBytes + 2
const signatureContext = utf8Encode('myelin vault batch v1\0')

/** The place of a batch in the log of its writer. */
export interface BatchPlace {
  /** The public key of an agent. */
  readonly writer: Uint8Array
  /** An agent gets a new instance number when its log may be older than what others have of it. */
  readonly instance: Uint8Array
  /** From 1 on, without gaps. */
  readonly seq: number
}

/** A batch that its writer knew. Its id is shortened. */
export interface SeenBatch extends BatchPlace {
  readonly id: Uint8Array
}

export interface BatchHead extends BatchPlace {
  readonly vault: Uint8Array
  /** The id of the batch before this one. Zeros for the first one. */
  readonly prev: Uint8Array
  readonly stamp: number
  /** How many changes of permissions the writer knew. */
  readonly permits: number
  /** The data key with which the content is encrypted. 0 if it is not encrypted. */
  readonly epoch: number
  readonly salt: Uint8Array
  readonly contentHash: Uint8Array
  /** Batches of other writers that the writer has seen since its last batch. */
  readonly seen: readonly SeenBatch[]
}

export interface Batch {
  readonly id: Uint8Array
  readonly head: BatchHead
  readonly headBytes: Uint8Array
  readonly signature: Uint8Array
  /** Without its values if newer changes have replaced all of them. */
  readonly content: Uint8Array
}

export type BatchFault = 'batch_malformed' | 'batch_version' | 'batch_content'

const seenMark = utf8Encode('MV2s')

/** Overwrites the end of a salt. */
export function withSeenMark(salt: Uint8Array): Uint8Array {
  salt.set(seenMark, saltBytes - seenMark.length)
  return salt
}

/**
 * With the mark, the values and deletions of a batch end the updates of documents that its head names as
 * `seen`. Batches that earlier releases have signed may lack it, and end all updates with an earlier stamp.
 */
export function hasSeenMark({ salt }: Pick<BatchHead, 'salt'>): boolean {
  return equalBytes(salt.subarray(-seenMark.length), seenMark)
}

/** Names a log. */
export function keyOf({ writer, instance }: Omit<BatchPlace, 'seq'>): string {
  return hexEncode(writer) + hexEncode(instance)
}

export function isOfLog(one: Omit<BatchPlace, 'seq'>, other: Omit<BatchPlace, 'seq'>): boolean {
  return equalBytes(one.instance, other.instance) && equalBytes(one.writer, other.writer)
}

/** What a writer signs. */
export function signedBytes(id: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(signatureContext.length + id.length)
  bytes.set(signatureContext)
  bytes.set(id, signatureContext.length)
  return bytes
}

export function encodeHead(head: BatchHead): Uint8Array {
  const writer = new ByteWriter(192 + head.seen.length * 64)
  writer.u8(version).put(head.vault).put(head.writer).put(head.instance).u53(head.seq)
  writer.put(head.prev).u53(head.stamp).u32(head.permits).u32(head.epoch)
  writer.put(head.salt).put(head.contentHash).u16(head.seen.length)
  for (const seen of head.seen) writeSeen(writer, seen)
  return writer.finish()
}

export function writeSeen(writer: ByteWriter, { writer: key, instance, seq, id }: SeenBatch): void {
  writer.put(key).put(instance).u53(seq).put(id.subarray(0, shortIdBytes))
}

export function readSeen(reader: ByteReader): SeenBatch {
  return {
    writer: reader.take(publicKeyBytes),
    instance: reader.take(instanceBytes),
    seq: reader.u53(),
    id: reader.take(shortIdBytes),
  }
}

/** The same bytes are read several times in a row. A weak map of all would cost more than it saves. */
let lastDecoded:
  | { readonly bytes: Uint8Array; readonly head: Result<BatchHead, BatchFault> }
  | undefined

export function decodeHead(bytes: Uint8Array): Result<BatchHead, BatchFault> {
  if (lastDecoded?.bytes !== bytes) lastDecoded = { bytes, head: readHead(bytes) }
  return lastDecoded.head
}

/** Reads only the stamp of a head that is known to be sound. */
export function stampIn(head: Uint8Array): number {
  let stamp = 0
  for (let at = stampOffset; at < stampOffset + 8; at += 1) stamp = stamp * 256 + (head[at] ?? 0)
  return stamp
}

function readHead(bytes: Uint8Array): Result<BatchHead, BatchFault> {
  const reader = new ByteReader(bytes)
  if (reader.u8() !== version) return err('batch_version')
  const head = {
    vault: reader.take(vaultIdBytes),
    writer: reader.take(publicKeyBytes),
    instance: reader.take(instanceBytes),
    seq: reader.u53(),
    prev: reader.take(batchIdBytes),
    stamp: reader.u53(),
    permits: reader.u32(),
    epoch: reader.u32(),
    salt: reader.take(saltBytes),
    contentHash: reader.take(batchIdBytes),
    seen: [] as SeenBatch[],
  }
  const count = reader.u16()
  if (!reader.isValid || count > seenMax) return err('batch_malformed')
  const { seen } = head
  while (seen.length < count) seen.push(readSeen(reader))
  const isSound = reader.isComplete && head.seq > 0 && seen.every(({ seq }) => seq > 0)
  return isSound ? ok(head) : err('batch_malformed')
}

export function writeBatch(writer: ByteWriter, batch: Omit<Batch, 'id' | 'head'>): void {
  writer.bytes16(batch.headBytes).put(batch.signature).bytes32(batch.content)
}

/** Reads a batch and compares its content with its head. The signature is not verified here. */
export function readBatch(reader: ByteReader): Result<Batch, BatchFault> {
  const headBytes = reader.bytes16()
  const signature = reader.take(ed25519SignatureBytes)
  const content = reader.bytes32(trimmedBytesMax)
  const isTooLong = content.length > contentBytesMax && !lacksValues(content)
  if (!reader.isValid || isTooLong) return err('batch_malformed')
  return batchOf({ headBytes, signature, content })
}

export function batchOf(parts: Omit<Batch, 'id' | 'head'>): Result<Batch, BatchFault> {
  const head = decodeHead(parts.headBytes)
  if (!head.ok) return head
  const { content, headBytes, signature } = parts
  const isWhole = equalBytes(hashContent(content), head.value.contentHash)
  return isWhole
    ? ok({ headBytes, signature, content, id: sha256(headBytes), head: head.value })
    : err('batch_content')
}
