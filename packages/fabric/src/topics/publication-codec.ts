// The encoding of publish and subscribe (spec/session-protocol.md §15): the content of the types
// `publication` and `subscriptions`.
//
//   publication    topic(u8 n, n) ‖ type(u8 n, n) ‖ payload
//   subscriptions  kind(u8) ‖ epoch(8) ‖ version(u64) ‖ patterns, each (u8 n, n)
//
// Decoders take untrusted bytes, return faults and never throw. Payloads are views.

import {
  ByteReader,
  concatBytes,
  err,
  hexDecode,
  hexEncode,
  type Ok,
  ok,
  ownBytes,
  type Result,
  utf8Decode,
  utf8Encode,
  utf8EncodePooled,
} from '@myelin/base'
import { isMessageTypeName } from '@myelin/wire'
import { subscriptionsMax } from '../limits.ts'
import { isTopic, isTopicPattern, resourceOfTopic } from './topic.ts'

export interface PublicationFrame {
  readonly topic: string
  readonly type: string
  readonly payload: Uint8Array
}

const kinds = ['whole', 'added', 'removed'] as const
export const epochBytes = 8

/** What an agent subscribes to: the complete list, or the changes since the previous version. */
export interface SubscriptionsFrame {
  readonly kind: (typeof kinds)[number]
  /** Hexadecimal digits that change each time the agent starts. */
  readonly epoch: string
  readonly version: number
  readonly patterns: readonly string[]
}

export type PublicationFault =
  | 'publication_truncated'
  | 'publication_topic_invalid'
  | 'publication_type_invalid'
export type SubscriptionsFault =
  | 'subscriptions_truncated'
  | 'subscriptions_kind_unknown'
  | 'subscriptions_pattern_invalid'
  | 'subscriptions_too_many'

/** What stands before the payload. */
export interface PublicationHead {
  readonly topic: string
  readonly type: string
  /** The name of the topic in permission rules. */
  readonly about: string
  readonly bytes: Uint8Array
}

/** Most publications have the head of the one before, so the last of each direction is kept. */
let written: Omit<PublicationHead, 'about'> | undefined
let read: Ok<PublicationHead> | undefined
/** Programs also alternate between topics, so some more are kept: by topic, and by a hash of their bytes. */
const keptHeadsMax = 256
const writtenHeads = new Map<string, Omit<PublicationHead, 'about'>>()
const readHeads = new Map<number, Ok<PublicationHead>>()

/** Makes the only copy of the payload, however many subscribers there are. Uses `spare` if that is long enough. */
export function encodePublication(frame: PublicationFrame, spare?: Uint8Array): Uint8Array {
  const { payload } = frame
  const head = encodePublicationHead(frame)
  const length = head.length + payload.length
  const memory = spare === undefined || spare.length < length ? ownBytes(length) : spare
  const bytes = memory.length === length ? memory : memory.subarray(0, length)
  bytes.set(head)
  bytes.set(payload, head.length)
  return bytes
}

export function encodePublicationHead({
  topic,
  type,
}: Omit<PublicationFrame, 'payload'>): Uint8Array {
  if (written?.topic !== topic) written = writtenHeads.get(topic)
  if (written?.type !== type) {
    written = { topic, type, bytes: encodeTexts([topic, type]) }
    if (writtenHeads.size >= keptHeadsMax) writtenHeads.clear()
    writtenHeads.set(topic, written)
  }
  return written.bytes
}

export function decodePublication(bytes: Uint8Array): Result<PublicationFrame, PublicationFault> {
  const head = decodePublicationHead(bytes)
  if (!head.ok) return head
  const { topic, type } = head.value
  return ok({ topic, type, payload: bytes.subarray(head.value.bytes.length) })
}

export function decodePublicationHead(
  bytes: Uint8Array,
): Result<PublicationHead, PublicationFault> {
  if (read !== undefined && beginsWith(bytes, read.value.bytes)) return read
  const slot = slotOf(bytes)
  read = readHeads.get(slot)
  if (read !== undefined && beginsWith(bytes, read.value.bytes)) return read
  const reader = new ByteReader(bytes)
  const topic = utf8Decode(reader.take(reader.u8()))
  const type = utf8Decode(reader.take(reader.u8()))
  if (!reader.isValid) return err('publication_truncated')
  if (topic === undefined || !isTopic(topic)) return err('publication_topic_invalid')
  if (type === undefined || !isMessageTypeName(type)) return err('publication_type_invalid')
  const head = new Uint8Array(bytes.subarray(0, bytes.length - reader.remaining))
  read = ok({ topic, type, about: resourceOfTopic(topic), bytes: head })
  readHeads.set(slot, read)
  return read
}

/** Hashes the topic and the length of the type. */
function slotOf(bytes: Uint8Array): number {
  let hash = 0
  for (let at = Math.min((bytes[0] ?? 0) + 1, bytes.length - 1); at > 0; at -= 1)
    hash = (hash * 31 + (bytes[at] as number)) % keptHeadsMax
  return hash
}

function beginsWith(bytes: Uint8Array, head: Uint8Array): boolean {
  for (let at = head.length - 1; at >= 0; at -= 1) if (bytes[at] !== head[at]) return false
  return true
}

/** Each text follows its length. */
function encodeTexts(texts: readonly string[]): Uint8Array {
  return concatBytes(
    ...texts.map(utf8EncodePooled).flatMap((text) => [Uint8Array.of(text.length), text]),
  )
}

export function encodeSubscriptions(frame: SubscriptionsFrame): Uint8Array {
  const patterns = frame.patterns.map(utf8Encode)
  const headBytes = 1 + epochBytes + 8
  const length = patterns.reduce((sum, pattern) => sum + 1 + pattern.length, headBytes)
  const bytes = new Uint8Array(length)
  bytes[0] = kinds.indexOf(frame.kind)
  bytes.set(hexDecode(frame.epoch) as Uint8Array, 1)
  new DataView(bytes.buffer).setBigUint64(1 + epochBytes, BigInt(frame.version))
  let at = headBytes
  for (const pattern of patterns) {
    bytes[at] = pattern.length
    bytes.set(pattern, at + 1)
    at += 1 + pattern.length
  }
  return bytes
}

export function decodeSubscriptions(
  bytes: Uint8Array,
): Result<SubscriptionsFrame, SubscriptionsFault> {
  const reader = new ByteReader(bytes)
  const kind = kinds[reader.u8()]
  const epoch = hexEncode(reader.take(epochBytes))
  const version = reader.u53()
  if (!reader.isValid) return err('subscriptions_truncated')
  if (kind === undefined) return err('subscriptions_kind_unknown')
  const patterns: string[] = []
  while (reader.isValid && reader.remaining > 0) {
    if (patterns.length === subscriptionsMax) return err('subscriptions_too_many')
    const pattern = utf8Decode(reader.take(reader.u8()))
    if (!reader.isValid) return err('subscriptions_truncated')
    if (pattern === undefined || !isTopicPattern(pattern))
      return err('subscriptions_pattern_invalid')
    patterns.push(pattern)
  }
  return ok({ kind, epoch, version, patterns })
}
