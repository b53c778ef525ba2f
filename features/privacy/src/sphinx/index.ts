/**
 * Sphinx packets of other networks: those of Katzenpost's mixnet with reply blocks, and the onions and
 * blinded routes of Lightning.
 */

export {
  answerReplyBlock,
  createReplyBlock,
  createSphinxPacket,
  decodeHopCommands,
  encodeHopCommand,
  type HopCommand,
  openSphinxPacket,
  openSphinxReply,
  type SphinxNode,
} from '@myelin/mix/sphinx'
export { findRecord } from './big-size.ts'
export { blindedSecret, createBlindedRoute, openBlindedHop } from './blinded-route.ts'
export { openLightningFailure } from './lightning-failure.ts'
export {
  createLightningOnion,
  type LightningHop,
  openLightningOnion,
  withLength,
} from './lightning-onion.ts'
