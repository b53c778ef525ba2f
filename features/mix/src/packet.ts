// Mix packets. All packets of a format have one length, at every agent.
//
// packet = header (header.ts) · payload (payload.ts), in one block for each agent (wide-block.ts)

import { concatBytes, ok, type Result } from '@myelin/base'
import type { XWingOpener } from '@myelin/crypto'
import {
  curveMixFormat,
  curveSecret,
  curveSecretBytes,
  hybridMixFormat,
  type MixFormat,
  type MixKeyPair,
} from './format.ts'
import { createHeader, type MixHop, type MixPacketOptions } from './header.ts'
import { LayerOpener, type MixFault, type OpenedPacket } from './layer-opener.ts'
import { encodePayload } from './payload.ts'
import { sealBlock } from './wide-block.ts'

export const mixPacketBytes: number = hybridMixFormat.packetBytes
/** Data in one packet. */
export const mixDataBytes: number = hybridMixFormat.dataBytes

/** The secret of a short packet, which the opener wipes. */
const joined = new Uint8Array(curveSecretBytes)
const openers = new WeakMap<MixFormat, LayerOpener>()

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
  format: MixFormat = hybridMixFormat,
): Result<OpenedPacket, MixFault> {
  return copyOf(openerOf(format).open(packet, findKey))
}

/** Opens a packet of either format, which its length tells, with the X-Wing key of an agent. */
export function openAnyMixPacket(
  packet: Uint8Array,
  findKey: (id: Uint8Array) => XWingOpener | undefined,
): Result<OpenedPacket, MixFault> {
  return copyOf(peekMixPacket(packet, findKey))
}

/** Does the same without new memory: the bytes in the result are valid only until the next packet is opened. */
export function peekMixPacket(
  packet: Uint8Array,
  findKey: (id: Uint8Array) => XWingOpener | undefined,
): Result<OpenedPacket, MixFault> {
  if (packet.length !== curveMixFormat.packetBytes)
    return openerOf(hybridMixFormat).open(packet, findKey)
  return openerOf(curveMixFormat).open(packet, (id) => {
    const pair = findKey(id)
    return pair && { decapsulate: (ciphertext) => curveSecret(pair.curve, ciphertext, joined) }
  })
}

function openerOf(format: MixFormat): LayerOpener {
  const opener = openers.get(format) ?? new LayerOpener(format)
  openers.set(format, opener)
  return opener
}

function copyOf(opening: Result<OpenedPacket, MixFault>): Result<OpenedPacket, MixFault> {
  if (!opening.ok) return opening
  const { value } = opening
  const tag = value.tag.slice()
  if (value.kind === 'here') return ok({ ...value, tag, data: value.data.slice() })
  return ok({ ...value, tag, to: value.to.slice(), packet: value.packet.slice() })
}
