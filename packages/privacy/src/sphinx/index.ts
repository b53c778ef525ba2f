/**
 * Sphinx packets of other networks: those of Katzenpost's mixnet with reply blocks, and the onions and
 * blinded routes of Lightning. Also the key exchange of Tor's circuits, ntor v3.
 */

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
  decodeHopCommands,
  encodeHopCommand,
  type HopCommand,
} from './hop-commands.ts'
export {
  createSphinxPacket,
  type OpenedSphinx,
  openSphinxPacket,
  type SphinxFault,
  type SphinxNode,
  sphinxHeaderBytes,
} from './katzenpost.ts'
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
export { answerNtor, callNtor, type NtorCall, type NtorOutcome, type NtorTerms } from './ntor.ts'
export {
  answerReplyBlock,
  createReplyBlock,
  openSphinxReply,
  type ReplyBlock,
  type SphinxReply,
} from './reply-block.ts'
