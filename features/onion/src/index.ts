/**
 * The key exchange with the agents of an onion route, and the cells that travel on it.
 */

export { addressGroup, spreadOut } from './address-group.ts'
export {
  type Command,
  type CommandKind,
  dataBytesAt,
  decodeCommand,
  encodeCommand,
} from './command.ts'
export { DelayLine } from './delay-line.ts'
export { exponential, exponentialFrom } from './exponential.ts'
export {
  answerHop,
  callHop,
  deriveHopKeys,
  type HopAnswer,
  type HopCall,
  type HopFault,
  type HopKeys,
  type HopTerms,
  hopAnswerBytes,
  hopRequestBytes,
} from './hop-keys.ts'
export { contentBytesAt, HopLayers, Layer, padBytes, padCell } from './layer.ts'
export { cellBytes, hopDelayMsMax, onionHopsMax } from './limits.ts'
export { type FromHop, OnionRoute } from './route.ts'
export type { PlaceCounts, RouteEnd, RoutePlace } from './route-end.ts'
