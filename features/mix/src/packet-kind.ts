// The kinds of packets that an agent can send, by the setting `mix.keyExchange`. Every mix tells them by their length.

import { curveMixFormat, hybridMixFormat, type MixFormat } from './format.ts'
import type { MixHop, MixPacketOptions } from './header.ts'
import { createMixPacket } from './packet.ts'
import { createReply, createReplyBlock, type ReplyBlock, replyBlockBytes } from './reply-block.ts'

type Options = Omit<MixPacketOptions, 'format'>

export interface PacketKind {
  /** Data in one packet. */
  readonly dataBytes: number
  readonly replyBlockBytes: number
  /** The last hop is the recipient. Returns undefined if a key is unusable. */
  createPacket(data: Uint8Array, hops: readonly MixHop[], options: Options): Uint8Array | undefined
  /** The last hop is this agent. Returns undefined if a key is unusable. */
  createReplyBlock(hops: readonly MixHop[], options: Options): ReplyBlock | undefined
  /** Returns the packet and the agent that gets it; undefined if the block is malformed or the data too long. */
  createReply(
    data: Uint8Array,
    block: Uint8Array,
  ): { readonly to: Uint8Array; readonly packet: Uint8Array } | undefined
}

export const hybridPackets: PacketKind = kindOf(hybridMixFormat)
export const curvePackets: PacketKind = kindOf(curveMixFormat)

function kindOf(format: MixFormat): PacketKind {
  return {
    dataBytes: format.dataBytes,
    replyBlockBytes: replyBlockBytes(format),
    createPacket: (data, hops, options) => createMixPacket(data, hops, { ...options, format }),
    createReplyBlock: (hops, options) => createReplyBlock(hops, { ...options, format }),
    createReply: (data, block) => createReply(data, block, format),
  }
}
