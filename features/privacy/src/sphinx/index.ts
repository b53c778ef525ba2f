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
  type OpenedSphinx,
  openSphinxPacket,
  openSphinxReply,
  type ReplyBlock,
  type SphinxFault,
  type SphinxNode,
  type SphinxReply,
  sphinxHeaderBytes,
} from '@myelin/mix/sphinx'
export { findRecord } from './big-size.ts'
export {
  type BlindedHop,
  type BlindedRoute,
  blindedSecret,
  createBlindedRoute,
  type OpenedHop,
  openBlindedHop,
} from './blinded-route.ts'
export {
  createLightningFailure,
  type LightningFailure,
  openLightningFailure,
  passLightningFailure,
} from './lightning-failure.ts'
export {
  createLightningOnion,
  type LightningFault,
  type LightningHop,
  type OpenedOnion,
  openLightningOnion,
  withLength,
} from './lightning-onion.ts'
