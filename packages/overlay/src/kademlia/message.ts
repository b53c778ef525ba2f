// The messages of a bounded mesh. All have the same form, and each carries its sender's presence:
//
//   kind(1) · number(u32) · flags(u16) · key · sender behind u16
//   · contactCount(u8) · {presence behind u16} · {key · presence behind u16}
//
// A key is its kind in ASCII(1) · tag(8). `find` is libp2p's FIND_NODE, and by its flags also
// ADD_PROVIDER and GET_PROVIDERS. Unknown flags are ignored.

import { ByteReader, ByteWriter, err, hexDecode, hexEncode, ok, type Result } from '@myelin/base'
import type { Presence } from '../membership/presence.ts'
import { type Key, keyAt, keyKinds } from './keys.ts'
import {
  contactsInAnswer,
  providersOfKeyMax,
  recordsHandedOverMax,
  routingMessageBytesMax,
} from './limits.ts'

/** In the order of their numbers, from 1. `answer` has the number of its request; `news` gets none. */
const kinds = ['ping', 'find', 'answer', 'news'] as const

export const flags = {
  /** The sender answers lookups, and whether it is sure that it can be called. */
  server: 1,
  confirmed: 2,
  /** In `ping`: the sender wants to be a neighbour, and is among the nearest. In `answer`: it is one. */
  neighbour: 4,
  near: 8,
  /** In `find`: store the sender as a provider, return the providers, return the records near the sender. */
  store: 16,
  providers: 32,
  handOver: 64,
  /** In `answer`: the key has more providers than are stored. */
  crowded: 128,
  /** In `answer`: the agent with this key is a neighbour of the sender. */
  attached: 256,
  /** In `answer`: the request came from an address that its sender does not announce. */
  translated: 512,
  /** In `news`: the sender has found members near it that it did not know. */
  refresh: 1024,
} as const

export interface RoutingMessage<Member = Presence> {
  readonly kind: (typeof kinds)[number]
  readonly number: number
  readonly flags: number
  readonly key: Key
  readonly sender: Member
  readonly contacts: readonly Member[]
  readonly records: readonly { readonly key: Key; readonly presence: Member }[]
}

/** What a sender has to say. */
export type Draft = Pick<RoutingMessage, 'kind'> & Partial<Omit<RoutingMessage, 'sender'>>

const tagBytes = 8
/** Kind, number, flags and the count of contacts; a key and a length. */
const [headBytes, entryBytes] = [8, 11]
const noKey = keyAt(0)

export function encodeRouting(sender: Presence, draft: Draft): Uint8Array {
  const { kind, number = 0, key = noKey, contacts = [], records = [] } = draft
  const presences = [sender, ...contacts, ...records.map(({ presence }) => presence)]
  const bytes = presences.reduce((sum, { encoded }) => sum + encoded.length + entryBytes, headBytes)
  const writer = new ByteWriter(bytes, routingMessageBytesMax)
  writer.u8(kinds.indexOf(kind) + 1).u32(number)
  writeKey(writer.u16(draft.flags ?? 0), key)
  writer.bytes16(sender.encoded).u8(contacts.length)
  for (const { encoded } of contacts) writer.bytes16(encoded)
  for (const record of records) writeKey(writer, record.key).bytes16(record.presence.encoded)
  return writer.finish()
}

/** The presences are views of `bytes` and are not verified yet. */
export function decodeRouting(
  bytes: Uint8Array,
): Result<RoutingMessage<Uint8Array>, 'message_malformed'> {
  if (bytes.length > routingMessageBytesMax) return err('message_malformed')
  const reader = new ByteReader(bytes)
  const kind = kinds[reader.u8() - 1]
  const [number, flagBits, key] = [reader.u32(), reader.u16(), readKey(reader)]
  const [sender, count] = [reader.bytes16(), reader.u8()]
  if (kind === undefined || key === undefined || count > contactsInAnswer)
    return err('message_malformed')
  const contacts = Array.from({ length: count }, () => reader.bytes16())
  const records: { key: Key; presence: Uint8Array }[] = []
  while (reader.isValid && reader.remaining > 0) {
    const recordKey = readKey(reader)
    if (recordKey === undefined || records.length >= providersOfKeyMax + recordsHandedOverMax)
      return err('message_malformed')
    records.push({ key: recordKey, presence: reader.bytes16() })
  }
  const isSound = reader.isComplete && (kind === 'answer' || count + records.length === 0)
  return isSound
    ? ok({ kind, number, flags: flagBits, key, sender, contacts, records })
    : err('message_malformed')
}

export function hasFlag(message: { readonly flags: number }, flag: keyof typeof flags): boolean {
  return (message.flags & flags[flag]) !== 0
}

function writeKey(writer: ByteWriter, key: Key): ByteWriter {
  return writer.u8(key.charCodeAt(0)).put(hexDecode(key.slice(1)) as Uint8Array)
}

function readKey(reader: ByteReader): Key | undefined {
  const kind = String.fromCharCode(reader.u8())
  const tag = hexEncode(reader.take(tagBytes))
  return keyKinds.includes(kind) ? (`${kind}${tag}` as Key) : undefined
}
