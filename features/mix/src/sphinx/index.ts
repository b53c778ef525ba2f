// Sphinx as Katzenpost's mixnet sends it.

export { decodeHopCommands, encodeHopCommand, type HopCommand } from './hop-commands.ts'
export {
  createSphinxPacket,
  type OpenedSphinx,
  openSphinxPacket,
  type SphinxFault,
  type SphinxNode,
  sphinxHeaderBytes,
} from './katzenpost.ts'
export {
  answerReplyBlock,
  createReplyBlock,
  openSphinxReply,
  type ReplyBlock,
  type SphinxReply,
} from './reply-block.ts'
export { xored } from './xored.ts'
