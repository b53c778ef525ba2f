// Mix packets. All packets of a format have one length, at every agent.
//
// packet  = header (header.ts) · payload
// payload = zeros(16) · length(u16) · data · zeros, in one block for each agent (wide-block.ts)

import { ByteReader, ByteWriter, concatBytes, err, ok, type Result } from '@myelin/base'
import { equalConstantTime, type XWingKeyPair } from '@myelin/crypto'
import { mailKeyIdBytes } from '@myelin/identity'
import {
  CurveMixKeyPair,
  curveMixFormat,
  hybridMixFormat,
  type MixFormat,
  type MixKeyPair,
  mixMacBytes,
  mixProofBytes,
  mixRoutingBytes,
} from './format.ts'
import {
  createHeader,
  keysOf,
  type MixHop,
  type MixPacketOptions,
  macOf,
  mixRuns,
  slotKinds,
} from './header.ts'
import { crypt, openBlock, sealBlock } from './wide-block.ts'

export const mixPacketBytes: number = hybridMixFormat.packetBytes
/** Data in one packet. */
export const mixDataBytes: number = hybridMixFormat.dataBytes

export type MixFault = 'mix_length' | 'mix_key_unknown' | 'mix_mac' | 'mix_payload'

export type OpenedPacket = {
  readonly tag: Uint8Array
  readonly madeMs: number
  /** The run of this agent for which the packet was made; 0 if its sender knew of none. */
  readonly run?: number
} & (
  | {
      readonly kind: 'onward'
      readonly to: Uint8Array
      readonly delayMs: number
      readonly packet: Uint8Array
    }
  | {
      readonly kind: 'here'
      readonly data: Uint8Array
      /** The packet was made from a reply block, whose keys still have to open the data. */
      readonly isReply?: boolean
    }
)

export interface TaggedPacket {
  readonly packet: Uint8Array
  /** By which each agent on the way recognises the packet. */
  readonly tags: readonly Uint8Array[]
}

/** The last hop is the recipient. Returns undefined if a key is unusable. */
export function createMixPacket(
  data: Uint8Array,
  hops: readonly MixHop[],
  options: MixPacketOptions,
): Uint8Array | undefined {
  return createTaggedPacket(data, hops, options)?.packet
}

/** Does the same, for senders that check what happens to a packet. */
export function createTaggedPacket(
  data: Uint8Array,
  hops: readonly MixHop[],
  options: MixPacketOptions,
): TaggedPacket | undefined {
  const made = createHeader(hops, 'here', options)
  if (made === undefined) return undefined
  const payload = encodePayload(data, options.format ?? hybridMixFormat)
  for (const keys of made.keys.toReversed()) sealBlock(keys.payload, payload)
  return { packet: concatBytes(made.header, payload), tags: made.keys.map(({ tag }) => tag) }
}

/** `findKey` returns the own key with an id. What is returned shares no memory with `packet`. */
export function openMixPacket(
  packet: Uint8Array,
  findKey: (id: Uint8Array) => MixKeyPair | undefined,
  { sealedKeyBytes, slotBytes, routesBytes, packetBytes }: MixFormat = hybridMixFormat,
): Result<OpenedPacket, MixFault> {
  if (packet.length !== packetBytes) return err('mix_length')
  const reader = new ByteReader(packet)
  const id = reader.take(mailKeyIdBytes)
  const secret = findKey(id)?.decapsulate(reader.take(sealedKeyBytes - mailKeyIdBytes))
  if (secret === undefined) return err('mix_key_unknown')
  const keys = keysOf(secret)
  const mac = reader.take(mixMacBytes)
  const routes = reader.take(routesBytes)
  if (!equalConstantTime(mac, macOf(keys, routes))) return err('mix_mac')
  // Without the beginning of the slot, this is the next packet.
  const whole = new Uint8Array(mixRoutingBytes + packetBytes)
  const payload = whole.subarray(routesBytes + slotBytes)
  whole.set(routes)
  payload.set(reader.rest())
  const slot = new ByteReader(crypt(keys.routes, whole.subarray(0, routesBytes + slotBytes)))
  openBlock(keys.payload, payload)
  const { tag } = keys
  const [to, delayMs, madeMs] = [slot.take(32), slot.u32(), slot.u32() * 60_000]
  const kindAndRun = slot.u32()
  const [kind, run] = [Math.floor(kindAndRun / mixRuns), kindAndRun % mixRuns]
  if (kind === slotKinds.reply)
    return ok({ tag, madeMs, run, kind: 'here', data: payload, isReply: true })
  if (kind !== slotKinds.here) {
    const next = whole.subarray(mixRoutingBytes)
    return ok({ tag, madeMs, run, kind: 'onward', to, delayMs, packet: next })
  }
  const data = decodePayload(payload)
  return data === undefined ? err('mix_payload') : ok({ tag, madeMs, run, kind: 'here', data })
}

/** Opens a packet of either format, which its length tells, with the X-Wing key of an agent. */
export function openAnyMixPacket(
  packet: Uint8Array,
  findKey: (id: Uint8Array) => XWingKeyPair | undefined,
): Result<OpenedPacket, MixFault> {
  if (packet.length !== curveMixFormat.packetBytes) return openMixPacket(packet, findKey)
  const findCurve = (id: Uint8Array) => {
    const pair = findKey(id)
    return pair && new CurveMixKeyPair(pair.curve)
  }
  return openMixPacket(packet, findCurve, curveMixFormat)
}

export function encodePayload(data: Uint8Array, { payloadBytes }: MixFormat): Uint8Array {
  const payload = new Uint8Array(payloadBytes)
  payload.set(new ByteWriter(2).u16(data.length).put(data).finish(), mixProofBytes)
  return payload
}

/** Returns undefined if the payload was changed. */
export function decodePayload(payload: Uint8Array): Uint8Array | undefined {
  const content = new ByteReader(payload)
  const isWhole = equalConstantTime(content.take(mixProofBytes), new Uint8Array(mixProofBytes))
  const data = content.bytes16()
  return isWhole && content.isValid ? data : undefined
}
