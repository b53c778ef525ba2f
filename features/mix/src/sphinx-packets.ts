// Classic Sphinx between agents, in the packets of Katzenpost (sphinx/katzenpost.ts). A mix needs a packet's time and run to
// refuse it when it comes again. Katzenpost has no command for them, so they travel in the id of a command:
//
// note = delay in ms(u32) · made, in minutes(u32) · run(u32) · zeros
// slot = reply(note) · next, on the way; recipient(note) or reply(note), at the end
// data = length(u16) · data · zeros

import { ByteReader, ByteWriter, err, ok, type Result } from '@myelin/base'
import type { XWingOpener } from '@myelin/crypto'
import { hybridMixFormat } from './format.ts'
import type { MixHop } from './header.ts'
import type { MixFault, OpenedPacket } from './layer-opener.ts'
import type { PacketKind } from './packet-kind.ts'
import { nodeIdBytes, replyIdBytes } from './sphinx/hop-commands.ts'
import {
  createSphinxPacket,
  type OpenedSphinx,
  openSphinxPacket,
  proofBytes,
  type SphinxNode,
  sphinxHeaderBytes,
} from './sphinx/katzenpost.ts'
import {
  answerReplyBlock,
  createReplyBlock,
  openSphinxReply,
  sphinxReplyBlockBytes,
} from './sphinx/reply-block.ts'

const curveBytes = 32
const tagBytes = 16
/** As in a hybrid packet, so that the parts of a mail fit both. */
const { dataBytes } = hybridMixFormat
const paddedBytes = 2 + dataBytes
export const sphinxPacketBytes: number = sphinxHeaderBytes + proofBytes + paddedBytes

export const sphinxPackets: PacketKind = {
  dataBytes,
  replyBlockBytes: sphinxReplyBlockBytes,
  createPacket: (data, hops, { random, nowMs }) =>
    createSphinxPacket(padded(data), nodesOf(hops, 'recipient', nowMs), random),
  createReplyBlock: (hops, { random, nowMs }) => {
    const made = createReplyBlock(nodesOf(hops, 'reply', nowMs), random)
    if (made === undefined) return undefined
    const open = (arrived: Uint8Array) => unpadded(openSphinxReply(arrived, made.keys))
    return { block: made.block, tag: made.tag.subarray(0, tagBytes), open }
  },
  createReply: (data, block) =>
    data.length > dataBytes ? undefined : answerReplyBlock(block, padded(data)),
}

/** A packet names no key, so all keys of the agent are tried, the newest first. */
export function openSphinxMixPacket(
  packet: Uint8Array,
  keys: readonly Pick<XWingOpener, 'curve'>[],
): Result<OpenedPacket, MixFault> {
  if (packet.length !== sphinxPacketBytes) return err('mix_length')
  for (const { curve } of keys) {
    const opened = openSphinxPacket(packet, curve)
    if (opened.ok) return read(opened.value)
    if (opened.fault === 'sphinx_payload' || opened.fault === 'sphinx_commands')
      return err('mix_payload')
  }
  return err('mix_mac')
}

function read({ commands, packet, data, tag }: OpenedSphinx): Result<OpenedPacket, MixFault> {
  const [first, next] = commands
  if (first?.kind !== 'reply' && first?.kind !== 'recipient') return err('mix_payload')
  const note = new ByteReader(first.id)
  const delayMs = note.u32()
  const facts = { tag: tag.subarray(0, tagBytes), madeMs: note.u32() * 60_000, run: note.u32() }
  if (next?.kind === 'next' && packet !== undefined)
    return ok({ ...facts, kind: 'onward', to: next.node.slice(), delayMs, packet })
  const isReply = first.kind === 'reply'
  const found = isReply ? data : unpadded(data)
  if (found === undefined) return err('mix_payload')
  return ok({ ...facts, kind: 'here', data: found, isReply })
}

function nodesOf(
  hops: readonly MixHop[],
  end: 'recipient' | 'reply',
  nowMs: number,
): readonly SphinxNode[] {
  return hops.map(({ agent, sealKey, delayMs, run = 0 }, i) => {
    const kind = i === hops.length - 1 ? end : 'reply'
    const id = new Uint8Array(kind === 'reply' ? replyIdBytes : nodeIdBytes)
    const minutes = Math.floor(nowMs / 60_000)
    id.set(new ByteWriter().u32(delayMs).u32(minutes).u32(run).finish())
    return { id: agent, publicKey: sealKey.subarray(-curveBytes), commands: [{ kind, id }] }
  })
}

function padded(data: Uint8Array): Uint8Array {
  const whole = new Uint8Array(paddedBytes)
  whole.set(new ByteWriter().u16(data.length).put(data).finish())
  return whole
}

function unpadded(whole: Uint8Array | undefined): Uint8Array | undefined {
  if (whole === undefined) return undefined
  const reader = new ByteReader(whole)
  const data = reader.bytes16()
  return reader.isValid ? data : undefined
}
