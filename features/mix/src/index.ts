/**
 * Packets for mixes, and the agent that mixes them.
 */
export { type MixList, mixLayers, openMixList, signMixList } from './directory.ts'
export { curveMixFormat, hybridMixFormat, type MixFormat } from './format.ts'
export type { MixHop } from './header.ts'
export type { OpenedPacket } from './layer-opener.ts'
export { MixNode } from './mix-node.ts'
export {
  createMixPacket,
  mixDataBytes,
  mixPacketBytes,
  openAnyMixPacket,
  openMixPacket,
} from './packet.ts'
export { createReply, createReplyBlock } from './reply-block.ts'
export { MixSender, mixDelayMs } from './sender.ts'
