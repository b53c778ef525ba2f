/**
 * Packets for mixes, and the agent that mixes them.
 */
export {
  isCurrentMixList,
  type MixList,
  type MixListFault,
  mixLayers,
  openMixList,
  signMixList,
} from './directory.ts'
export { delayInput, drawnDelay } from './drawn-delay.ts'
export {
  CurveMixKeyPair,
  curveMixFormat,
  hybridMixFormat,
  type MixFormat,
  type MixKeyPair,
} from './format.ts'
export { type MixHop, type MixPacketOptions, mixRuns } from './header.ts'
export type { MixFault, OpenedPacket } from './layer-opener.ts'
export { mixHopsMax } from './limits.ts'
export { type LoopCounts, LoopRecord } from './loop-record.ts'
export { MixNode, type MixNodeParts, type MixRefusal, type MixRun } from './mix-node.ts'
export {
  createMixPacket,
  createTaggedPacket,
  mixDataBytes,
  mixPacketBytes,
  openAnyMixPacket,
  openMixPacket,
  peekMixPacket,
  type TaggedPacket,
} from './packet.ts'
export {
  MessageParts,
  type MixMessage,
  mixMessageIdBytes,
  partsFor,
  splitMessage,
} from './parts.ts'
export {
  createReply,
  createReplyBlock,
  type ReplyBlock,
  replyBlockBytes,
} from './reply-block.ts'
export { MixSender, type MixSenderParts, mixDelayMs } from './sender.ts'
