/**
 * Ways through other agents that hide who talks to whom.
 */
export {
  type AddressForm,
  callerKeyBytes,
  type DarkName,
  type DarkNameFault,
  darkForm,
  decodeDarkName,
  encodeDarkName,
  isDarkName,
} from './dark/address.ts'
export { PrivacyError, type PrivacyErrorCode } from './errors.ts'
export {
  associatedOf,
  encodeFrame,
  FrameBuffer,
  type FrameFault,
  frameTypes,
  type HtxFrameType,
  type SealedFrame,
} from './htx/frame.ts'
export { IdlePadding, type IdlePaddingParts } from './htx/idle-padding.ts'
export { InnerKey, innerSecrets, nonceSalt } from './htx/inner-keys.ts'
export { type HtxConfig, type HtxEvents, HtxSession, type HtxState } from './htx/session.ts'
export {
  createTicket,
  TicketGate,
  type TicketKey,
  ticketKeyIdBytes,
  ticketOf,
} from './htx/ticket.ts'
export { cellBytes, hopDelayMsMax, mixHopsMax, onionHopsMax } from './limits.ts'
export { delayInput, drawnDelay } from './mix/drawn-delay.ts'
export { exponential } from './mix/exponential.ts'
export {
  CurveMixKeyPair,
  curveMixFormat,
  hybridMixFormat,
  type MixFormat,
  type MixKeyPair,
} from './mix/format.ts'
export { type MixHop, type MixPacketOptions, mixRuns } from './mix/header.ts'
export { type LoopCounts, LoopRecord } from './mix/loop-record.ts'
export { MixNode, type MixNodeParts, type MixRefusal, type MixRun } from './mix/mix-node.ts'
export {
  createMixPacket,
  createTaggedPacket,
  type MixFault,
  mixDataBytes,
  mixPacketBytes,
  type OpenedPacket,
  openAnyMixPacket,
  openMixPacket,
  type TaggedPacket,
} from './mix/packet.ts'
export {
  MessageParts,
  type MixMessage,
  mixMessageIdBytes,
  partsFor,
  splitMessage,
} from './mix/parts.ts'
export {
  createReply,
  createReplyBlock,
  type ReplyBlock,
  replyBlockBytes,
} from './mix/reply-block.ts'
export { MixSender, type MixSenderParts, mixDelayMs } from './mix/sender.ts'
export { addressGroup, spreadOut } from './onion/address-group.ts'
export {
  type Command,
  type CommandKind,
  dataBytesAt,
  decodeCommand,
  encodeCommand,
} from './onion/command.ts'
export { DelayLine } from './onion/delay-line.ts'
export {
  answerHop,
  callHop,
  type HopAnswer,
  type HopCall,
  type HopFault,
  type HopKeys,
  type HopTerms,
  hopAnswerBytes,
  hopRequestBytes,
} from './onion/hop-keys.ts'
export { contentBytesAt, HopLayers, Layer, padBytes, padCell } from './onion/layer.ts'
export { type FromHop, OnionRoute } from './onion/route.ts'
