// Sphinx as Katzenpost's mixnet sends it.

export { decodeHopCommands, encodeHopCommand, type HopCommand } from './hop-commands.ts'
export { createSphinxPacket, openSphinxPacket, type SphinxNode } from './katzenpost.ts'
export { answerReplyBlock, createReplyBlock, openSphinxReply } from './reply-block.ts'
export { xored } from './xored.ts'
