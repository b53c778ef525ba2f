// The messages of the gossip protocol, which are modelled on gossipsub. Each has a kind and these
// fields:
//
//   1 message  a signed envelope              2 have   tag(8) · {id(16)}      3 want   {id(16)}
//   4 graft    tag(8)                         5 prune  tag(8) · seconds(u16) · {agent(32)}
//   6 batched  what proves that a signed envelope belongs to a batch (signed-batch.ts of identity), and the envelope

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  emptyBytes,
  err,
  hexDecode,
  hexEncode,
  ok,
  type Result,
} from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf, splitBatched } from '@myelin/identity'
import { exchangedPeersMax, idsInFrameMax } from './limits.ts'
import type { TopicTag } from './topic.ts'

/** The beginning of a message's digest in latin1, with 16 characters. */
export type MessageId = string

export type GossipMessage =
  | { readonly kind: 'message'; readonly envelope: Uint8Array }
  | { readonly kind: 'batched'; readonly proof: Uint8Array; readonly envelope: Uint8Array }
  | { readonly kind: 'have'; readonly tag: TopicTag; readonly ids: readonly MessageId[] }
  | { readonly kind: 'want'; readonly ids: readonly MessageId[] }
  | { readonly kind: 'graft'; readonly tag: TopicTag }
  | {
      readonly kind: 'prune'
      readonly tag: TopicTag
      readonly backoffSeconds: number
      /** Other subscribers. */
      readonly peers: readonly AgentId[]
    }

const kinds = ['message', 'have', 'want', 'graft', 'prune', 'batched'] as const
const idBytes = 16
const tagBytes = 8

export function encodeGossip(message: GossipMessage): Uint8Array {
  const kind = Uint8Array.of(kinds.indexOf(message.kind) + 1)
  const tag = 'tag' in message ? (hexDecode(message.tag) as Uint8Array) : emptyBytes
  if (message.kind === 'message') return concatBytes(kind, message.envelope)
  if (message.kind === 'batched') return concatBytes(kind, message.proof, message.envelope)
  if (message.kind === 'graft') return concatBytes(kind, tag)
  if (message.kind === 'prune') {
    const seconds = new ByteWriter(2).u16(message.backoffSeconds).finish()
    return concatBytes(kind, tag, seconds, ...message.peers.map(publicKeyOf))
  }
  return concatBytes(kind, tag, Buffer.from(message.ids.join(''), 'latin1'))
}

/** Whether only members that support batches understand the message. */
export function isBatched(frame: Uint8Array): boolean {
  return frame[0] === kinds.indexOf('batched') + 1
}

/** Decodes a message. An envelope is a view of `bytes` and is not examined. */
export function decodeGossip(bytes: Uint8Array): Result<GossipMessage, 'gossip_malformed'> {
  const reader = new ByteReader(bytes)
  const kind = kinds[reader.u8() - 1]
  if (kind === undefined) return err('gossip_malformed')
  if (kind === 'message') return ok({ kind, envelope: reader.rest() })
  if (kind === 'batched') {
    const split = splitBatched(reader.rest())
    return split.ok ? ok({ kind, ...split.value }) : err('gossip_malformed')
  }
  if (kind === 'want') return withIds(reader, (ids) => ({ kind, ids }))
  const tag = hexEncode(reader.take(tagBytes))
  if (kind === 'have') return withIds(reader, (ids) => ({ kind, tag, ids }))
  if (kind === 'graft') return reader.isComplete ? ok({ kind, tag }) : err('gossip_malformed')
  const backoffSeconds = reader.u16()
  const peers = readAll(reader, 32, exchangedPeersMax)?.map(agentIdOf)
  return peers === undefined ? err('gossip_malformed') : ok({ kind, tag, backoffSeconds, peers })
}

function withIds(
  reader: ByteReader,
  make: (ids: readonly MessageId[]) => GossipMessage,
): Result<GossipMessage, 'gossip_malformed'> {
  const ids = readAll(reader, idBytes, idsInFrameMax)
  if (ids === undefined || ids.length === 0) return err('gossip_malformed')
  return ok(make(ids.map(idText)))
}

export function idText(digest: Uint8Array): MessageId {
  const { buffer, byteOffset } = digest
  return Buffer.from(buffer, byteOffset, idBytes).toString('latin1')
}

/** Reads the rest in pieces of one size; undefined if something is left over. */
function readAll(reader: ByteReader, size: number, countMax: number): Uint8Array[] | undefined {
  const count = reader.remaining / size
  if (!reader.isValid || !Number.isInteger(count) || count > countMax) return undefined
  return Array.from({ length: count }, () => reader.take(size))
}
