// A presence: the information that a member sends to all others, signed by its key. Of two presences
// the one with the higher incarnation is valid, and only the agent itself can sign it. Big-endian:
//
//   version(1) · agent(32) · incarnation(u64) · flags(u8, bit 0: it leaves, bit 1: it has a position)
//   · recordSequence(u64) · nameLength(u8) · name · addressCount(u8) · {length(u16) · address} · topicCount(u8) · {tag(8)}
//   · {latitude(u32) · longitude(u32)} · pass behind u16
//   · signature(64) over "myelin presence 1" ‖ all before
//
// One tag is not a topic: it says that the agent can read messages that were signed together
// (gossip/message.ts). Members that do not know this tag treat it as a topic.
//
// The position is given in degrees from the south pole and from 180° west, in units of 10⁻⁷.
//
// The incarnation is the time of signing in ms since 1970, or the last incarnation plus one if that
// is higher. Old presences can thus be recognised, and an agent needs no memory of them after a
// restart.

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  equalBytes,
  err,
  hexDecode,
  hexEncode,
  ok,
  type Result,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import type { Position } from '../position.ts'
import * as limits from './limits.ts'

const version = 1
const signatureBytes = 64
const tagBytes = 8
/** Behind version, agent and incarnation. */
const fieldsOffset = 41
const unitsOfDegree = 1e7
const domain = utf8Encode('myelin presence 1')

/**
 * SHA-256 of "myelin mesh reads batches", the first 8 bytes. Agents of 0.4.0 send no messages that
 * were signed together to a member without this tag.
 */
const readsBatchesTag = 'e80768175d034e5c'

/** The information about an agent, which its program provides. */
export interface PresenceFields {
  readonly name: string
  /** Multiaddrs without `/p2p/`; empty for an agent that cannot be called. */
  readonly addresses: readonly string[]
  /** The sequence number of its newest peer record. */
  readonly recordSequence: number
  /** The tags of the topics to which it subscribes, with 16 hexadecimal digits each. */
  readonly topics: readonly string[]
  /** Its position, as it has announced it. */
  readonly position?: Position | undefined
  /** Proves that it belongs to the mesh, if the mesh has a key. */
  readonly pass?: Uint8Array | undefined
}

/** A decoded and verified presence. */
export interface Presence extends PresenceFields {
  readonly agent: AgentId
  readonly publicKey: Uint8Array
  readonly incarnation: number
  /** True if the agent is leaving. */
  readonly isLeaving: boolean
  /** The tags as they were signed, if they are not the topics followed by the tag for batches. */
  readonly signedTags?: readonly string[]
  /** The encoded presence with its signature. */
  readonly encoded: Uint8Array
}

export type PresenceFault = 'presence_malformed' | 'presence_signature'

export type PresenceBody = Omit<Presence, 'encoded' | 'publicKey'>

/**
 * Returns the bytes that the agent signs. `sealPresence` adds the signature. Fields above their
 * limits are left out.
 */
export function presenceSigningBytes(body: PresenceBody): Uint8Array {
  return concatBytes(domain, encodeBody(body))
}

export function sealPresence(body: PresenceBody, signature: Uint8Array): Presence {
  const encoded = concatBytes(encodeBody(body), signature)
  return { ...body, publicKey: publicKeyOf(body.agent), encoded }
}

/** Decodes a presence and verifies its signature, but not its time. */
export function openPresence(
  bytes: Uint8Array,
  verify: (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean,
): Result<Presence, PresenceFault> {
  if (bytes.length > limits.presenceBytesMax || bytes.length <= signatureBytes)
    return err('presence_malformed')
  const encoded = new Uint8Array(bytes)
  const body = encoded.subarray(0, -signatureBytes)
  const fields = decodeBody(new ByteReader(body))
  if (fields === undefined) return err('presence_malformed')
  const signature = encoded.subarray(-signatureBytes)
  if (!verify(fields.publicKey, concatBytes(domain, body), signature))
    return err('presence_signature')
  return ok({ ...fields, agent: agentIdOf(fields.publicKey), encoded })
}

/** Whether two presences of an agent differ only in the time of their signing. */
export function saysTheSame(one: Presence, other: Presence): boolean {
  const said = ({ encoded }: Presence) => encoded.subarray(fieldsOffset, -signatureBytes)
  return equalBytes(said(one), said(other))
}

function encodeBody(body: PresenceBody): Uint8Array {
  const name = utf8Encode(body.name)
  const addresses = body.addresses
    .map(utf8Encode)
    .filter(({ length }) => length <= limits.presenceAddressBytesMax)
    .slice(0, limits.presenceAddressesMax)
  const tags = body.signedTags ?? tagsOf(body.topics)
  const writer = new ByteWriter(256, limits.presenceBytesMax)
  writer.u8(version).put(publicKeyOf(body.agent)).u53(body.incarnation)
  const { position } = body
  writer.u8((body.isLeaving ? 1 : 0) | (position === undefined ? 0 : 2)).u53(body.recordSequence)
  const kept = name.length <= limits.presenceNameBytesMax ? name : new Uint8Array(0)
  writer.u8(kept.length).put(kept).u8(addresses.length)
  for (const address of addresses) writer.bytes16(address)
  writer.u8(tags.length)
  for (const tag of tags) writer.put(hexDecode(tag) as Uint8Array)
  if (position !== undefined)
    writer
      .u32(Math.round((position.latitude + 90) * unitsOfDegree))
      .u32(Math.round((position.longitude + 180) * unitsOfDegree))
  return writer.bytes16(body.pass ?? new Uint8Array(0)).finish()
}

function tagsOf(topics: readonly string[]): readonly string[] {
  return [...topics, readsBatchesTag].slice(0, limits.presenceTopicsMax)
}

function decodeBody(reader: ByteReader): Omit<Presence, 'encoded' | 'agent'> | undefined {
  if (reader.u8() !== version) return undefined
  const publicKey = reader.take(32)
  const incarnation = reader.u53()
  const flags = reader.u8()
  const recordSequence = reader.u53()
  const nameLength = reader.u8()
  const name = utf8Decode(reader.take(nameLength))
  const addresses = readList(reader, limits.presenceAddressesMax, () =>
    utf8Decode(reader.bytes16(limits.presenceAddressBytesMax)),
  )
  const tags = readList(reader, limits.presenceTopicsMax, () => hexEncode(reader.take(tagBytes)))
  const position = (flags & 2) === 0 ? undefined : readPosition(reader)
  const pass = reader.bytes16(limits.presencePassBytesMax)
  const isSound = reader.isComplete && flags <= 3 && nameLength <= limits.presenceNameBytesMax
  if (!isSound || name === undefined || addresses === undefined || tags === undefined)
    return undefined
  const topics = tags.filter((tag) => tag !== readsBatchesTag)
  const isLeaving = (flags & 1) !== 0
  const further = {
    ...(tags.join() !== tagsOf(topics).join() && { signedTags: tags }),
    ...(position && { position }),
    ...(pass.length > 0 && { pass }),
  }
  return { publicKey, incarnation, isLeaving, recordSequence, name, addresses, topics, ...further }
}

/** Positions beyond the poles and the date line are limited to them. */
function readPosition(reader: ByteReader): Position {
  const latitude = Math.min(180, reader.u32() / unitsOfDegree) - 90
  const longitude = Math.min(360, reader.u32() / unitsOfDegree) - 180
  return { latitude, longitude }
}

function readList(
  reader: ByteReader,
  itemsMax: number,
  read: () => string | undefined,
): string[] | undefined {
  const count = reader.u8()
  if (count > itemsMax) return undefined
  const items: string[] = []
  for (let i = 0; i < count; i += 1) {
    const item = read()
    if (item === undefined) return undefined
    items.push(item)
  }
  return items
}
