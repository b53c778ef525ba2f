// What a sender adds to a message so that other members can forward it. Pure.
//
//   provenance:  u64 epoch · u8 count × ( sender (32) · id (16) · u64 sent, ms · u64 epoch ) · signature (64)
//   header:      u8 version 1 · bytes16 provenance · readers (32 each)
//   forwarded:   u8 version 3 · sender (32) · bytes32 header · letter
//
// The header is the authenticated data of the MLS message (RFC 9420 §6.3), which earlier versions
// ignore. A forwarded message is the plaintext of another member's message, which they refuse.

import { ByteReader, ByteWriter, concatBytes, hexDecode, hexEncode, utf8Encode } from '@myelin/base'
import { sha256, verifyEd25519 } from '@myelin/crypto'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import { frameBytesMax, membersMax, predecessorsMax } from '../limits.ts'
import type { GroupIdentity } from '../member.ts'

/** Names a message. `epoch` is the number of the epoch in which it was first sent. */
export interface MessageReference {
  readonly from: AgentId
  readonly id: string
  readonly sentMs: number
  readonly epoch: number
}

export interface Provenance {
  /** The number of the epoch in which the message was first sent. */
  readonly epoch: number
  /** Messages that its sender had received before, and that some member may still lack. */
  readonly after: readonly MessageReference[]
}

export interface Header extends Provenance {
  /** The encoded provenance with its signature, which has not been verified. */
  readonly signed: Uint8Array
  /** Members that may still lack the message. Empty if it is for all members of its epoch. */
  readonly readers: readonly AgentId[]
}

export interface Forwarded {
  readonly from: AgentId
  readonly header: Header
  readonly letter: Uint8Array
}

const headerVersion = 1
const forwardedVersion = 3
const signatureBytes = 64
const context = utf8Encode('myelin group message 1')

export async function signProvenance(
  self: GroupIdentity,
  { epoch, after }: Provenance,
  { group, letter }: { readonly group: string; readonly letter: Uint8Array },
): Promise<Uint8Array> {
  const writer = new ByteWriter().u53(epoch).u8(after.length)
  for (const one of after) {
    writer.put(publicKeyOf(one.from)).put(hexDecode(one.id) as Uint8Array)
    writer.u53(one.sentMs).u53(one.epoch)
  }
  const fields = writer.finish()
  return concatBytes(fields, await self.sign(signedText(group, fields, letter)))
}

export function verifyForwarded(group: string, { from, header, letter }: Forwarded): boolean {
  const text = signedText(group, header.signed.subarray(0, -signatureBytes), letter)
  return verifyEd25519(publicKeyOf(from), text, header.signed.subarray(-signatureBytes))
}

function signedText(group: string, fields: Uint8Array, letter: Uint8Array): Uint8Array {
  return concatBytes(context, hexDecode(group) as Uint8Array, sha256(letter), fields)
}

export function encodeHeader(signed: Uint8Array, readers: Iterable<AgentId> = []): Uint8Array {
  const writer = new ByteWriter().u8(headerVersion).bytes16(signed)
  for (const reader of readers) writer.put(publicKeyOf(reader))
  return writer.finish()
}

export function decodeHeader(bytes: Uint8Array): Header | undefined {
  const outer = new ByteReader(bytes)
  const [version, signed] = [outer.u8(), outer.bytes16(bytes.length).slice()]
  const readers = takeAgentIds(outer, Math.min(membersMax, Math.floor(outer.remaining / 32)))
  const reader = new ByteReader(signed)
  const [epoch, count] = [reader.u53(), reader.u8()]
  if (version !== headerVersion || !outer.isComplete || count > predecessorsMax) return undefined
  const after: MessageReference[] = []
  while (after.length < count) {
    const [from] = takeAgentIds(reader, 1)
    if (from === undefined) return undefined
    after.push({ from, id: hexEncode(reader.take(16)), sentMs: reader.u53(), epoch: reader.u53() })
  }
  reader.take(signatureBytes)
  return reader.isComplete ? { epoch, after, signed, readers } : undefined
}

export function encodeForwarded({ from, header, letter }: Forwarded): Uint8Array {
  const writer = new ByteWriter(256 + letter.length).u8(forwardedVersion).put(publicKeyOf(from))
  return writer.bytes32(encodeHeader(header.signed, header.readers)).put(letter).finish()
}

export function isForwarded(plaintext: Uint8Array): boolean {
  return plaintext[0] === forwardedVersion
}

/** `letter` is a view of `bytes`. */
export function decodeForwarded(bytes: Uint8Array): Forwarded | undefined {
  const reader = new ByteReader(bytes.subarray(1))
  const [from] = takeAgentIds(reader, 1)
  const header = decodeHeader(reader.bytes32(frameBytesMax))
  return isForwarded(bytes) && from && header ? { from, header, letter: reader.rest() } : undefined
}

/** Reads `count` agents. If the bytes end early, it returns fewer, and the reader is invalid. */
export function takeAgentIds(reader: ByteReader, count: number): AgentId[] {
  const agents: AgentId[] = []
  while (agents.length < count) {
    const key = reader.take(32)
    if (!reader.isValid) break
    agents.push(agentIdOf(key.slice()))
  }
  return agents
}
