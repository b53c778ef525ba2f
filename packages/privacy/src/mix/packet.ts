// Mix packets: Sphinx (Danezis and Goldberg, 2009) with a fresh key encapsulation for each agent instead
// of one blinded key, as in Outfox, so that it can be post-quantum. All packets have one length, at
// every agent, and an agent does not learn where on the path it is.
//
// packet  = sealed key(1128) · mac(16) · routes(4 × 1188) · payload(2048)
// slot    = next agent(32) · delay in ms(u32) · made in minutes(u32) · kind(1) · zeros(3) · sealed key · mac
// payload = zeros(16) · length(u16) · data · zeros, in one block for each agent (wide-block.ts)

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  err,
  ok,
  type Random,
  type Result,
  utf8Encode,
} from '@myelin/base'
import { equalConstantTime, sha256 } from '@myelin/crypto'
import { mailKeyId, mailKeyIdBytes } from '@myelin/identity'
import {
  hybridMixFormat,
  type MixFormat,
  type MixKeyPair,
  mixMacBytes as macBytes,
  mixRoutingBytes as routingBytes,
} from './format.ts'
import { authenticate, blockKeyBytes, crypt, openBlock, sealBlock } from './wide-block.ts'

export const mixPacketBytes: number = hybridMixFormat.packetBytes
const proofBytes = 16
/** Data in one packet. */
export const mixDataBytes: number = hybridMixFormat.payloadBytes - proofBytes - 2
const keysContext = utf8Encode('myelin 2026 mix packet')
const kinds = { onward: 0, here: 1 } as const

export interface MixHop {
  /** The public key of the agent. */
  readonly agent: Uint8Array
  /** The key in its record: with `hybridMixFormat`, an X-Wing key. */
  readonly sealKey: Uint8Array
  /** How long it holds the packet back. */
  readonly delayMs: number
}

interface Keys {
  readonly mac: Uint8Array
  readonly routes: Uint8Array
  readonly payload: Uint8Array
  /** Recognises a packet that comes again. */
  readonly tag: Uint8Array
}

export type MixFault = 'mix_length' | 'mix_key_unknown' | 'mix_mac' | 'mix_payload'

export type OpenedPacket = { readonly tag: Uint8Array; readonly madeMs: number } & (
  | {
      readonly kind: 'onward'
      readonly to: Uint8Array
      readonly delayMs: number
      readonly packet: Uint8Array
    }
  | { readonly kind: 'here'; readonly data: Uint8Array }
)

export interface MixPacketOptions {
  readonly random: Random
  readonly nowMs: number
  /** `hybridMixFormat` by default. */
  readonly format?: MixFormat
}

/** The last hop is the recipient. Returns undefined if a key is unusable. */
export function createMixPacket(
  data: Uint8Array,
  hops: readonly MixHop[],
  options: MixPacketOptions,
): Uint8Array | undefined {
  return createTaggedPacket(data, hops, options)?.packet
}

export interface TaggedPacket {
  readonly packet: Uint8Array
  /** By which each agent on the way recognises the packet. */
  readonly tags: readonly Uint8Array[]
}

/** Does the same, for senders that check what happens to a packet. */
export function createTaggedPacket(
  data: Uint8Array,
  hops: readonly MixHop[],
  { random, nowMs, format = hybridMixFormat }: MixPacketOptions,
): TaggedPacket | undefined {
  const { slotBytes, routesBytes, payloadBytes } = format
  const sealed = hops.map(({ sealKey }) => sealFor(sealKey, format, random))
  if (sealed.includes(undefined)) return undefined
  const layers = sealed as readonly { readonly sealedKey: Uint8Array; readonly keys: Keys }[]
  const madeMinutes = Math.floor(nowMs / 60_000)
  let routes: Uint8Array = new Uint8Array(0)
  let mac: Uint8Array = new Uint8Array(0)
  for (const [i, { keys }] of [...layers.entries()].reverse()) {
    const next = layers[i + 1]
    const slot = new ByteWriter(slotBytes).put(hops[i + 1]?.agent ?? new Uint8Array(32))
    slot.u32(hops[i]?.delayMs ?? 0).u32(madeMinutes)
    slot.u8(next === undefined ? kinds.here : kinds.onward).put(new Uint8Array(3))
    if (next === undefined) {
      // Nobody else looks behind this slot, so chance fills it, up to what the agents before add.
      const filler = fillerOf(layers.slice(0, i), format)
      const rest = random.fill(new Uint8Array(routesBytes - filler.length - routingBytes))
      routes = concatBytes(crypt(keys.routes, concatBytes(slot.finish(), rest)), filler)
    } else {
      slot.put(next.sealedKey).put(mac)
      const kept = routes.subarray(0, routesBytes - slotBytes)
      routes = crypt(keys.routes, concatBytes(slot.finish(), kept))
    }
    mac = macOf(keys, routes)
  }
  const payload = new Uint8Array(payloadBytes)
  payload.set(new ByteWriter(2).u16(data.length).put(data).finish(), proofBytes)
  for (const { keys } of layers.toReversed()) sealBlock(keys.payload, payload)
  const [first] = layers
  const packet = concatBytes(first?.sealedKey ?? new Uint8Array(0), mac, routes, payload)
  return { packet, tags: layers.map(({ keys }) => keys.tag) }
}

/** `findKey` returns the own key with an id. */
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
  const mac = reader.take(macBytes)
  const routes = reader.take(routesBytes)
  if (!equalConstantTime(mac, macOf(keys, routes))) return err('mix_mac')
  // Without the beginning of the slot, this is the next packet.
  const whole = new Uint8Array(routingBytes + packetBytes)
  const opened = whole.subarray(0, routesBytes + slotBytes)
  const payload = whole.subarray(opened.length)
  opened.set(routes)
  payload.set(reader.rest())
  crypt(keys.routes, opened)
  openBlock(keys.payload, payload)
  const slot = new ByteReader(opened)
  const to = slot.take(32)
  const delayMs = slot.u32()
  const common = { tag: keys.tag, madeMs: slot.u32() * 60_000 }
  const isHere = slot.u8() === kinds.here
  if (!isHere)
    return ok({ ...common, kind: 'onward', to, delayMs, packet: whole.subarray(routingBytes) })
  const content = new ByteReader(payload)
  const isWhole = content.take(proofBytes).every((byte) => byte === 0)
  const data = content.bytes16()
  return isWhole && content.isValid ? ok({ ...common, kind: 'here', data }) : err('mix_payload')
}

function sealFor(sealKey: Uint8Array, { encapsulate }: MixFormat, random: Random) {
  const sealed = encapsulate(sealKey, random)
  if (sealed === undefined) return undefined
  const sealedKey = concatBytes(mailKeyId(sealKey), sealed.ciphertext)
  return { sealedKey, keys: keysOf(sealed.sharedSecret) }
}

function keysOf(secret: Uint8Array): Keys {
  const derived = crypt(sha256(keysContext, secret), new Uint8Array(80 + blockKeyBytes))
  return {
    mac: derived.subarray(0, 32),
    routes: derived.subarray(32, 64),
    tag: derived.subarray(64, 80),
    payload: derived.subarray(80),
  }
}

function macOf({ mac }: Keys, routes: Uint8Array): Uint8Array {
  return authenticate(mac, routes).subarray(0, macBytes)
}

/** What the agents before the last one append when they open their layers. */
function fillerOf(
  layers: readonly { readonly keys: Keys }[],
  { slotBytes, routesBytes }: MixFormat,
): Uint8Array {
  let filler: Uint8Array = new Uint8Array(0)
  for (const { keys } of layers) {
    const before = new Uint8Array(routesBytes - filler.length)
    const opened = crypt(keys.routes, concatBytes(before, filler, new Uint8Array(slotBytes)))
    filler = opened.subarray(before.length)
  }
  return filler
}
