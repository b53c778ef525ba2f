/** The cores of onion routes, mixes and dark names in one module, for tests and the lab. */

export { type DarkName, decodeDarkName, encodeDarkName } from '@myelin/dark/names'
export type { OpenedPacket } from '@myelin/mix'
export {
  createMixPacket,
  createReply,
  createReplyBlock,
  curveMixFormat,
  hybridMixFormat,
  type MixFormat,
  type MixHop,
  MixNode,
  MixSender,
  mixDataBytes,
  mixDelayMs,
  mixPacketBytes,
  openAnyMixPacket,
  openMixPacket,
} from '@myelin/mix'
export {
  answerHop,
  type Command,
  callHop,
  cellBytes,
  exponential,
  HopLayers,
  hopRequestBytes,
  OnionRoute,
  padCell,
} from '@myelin/onion'
