// Reply blocks (Sphinx, §3.4): with one, an agent sends one packet to another that it does not know. To the agents on
// the way it is a packet like any other, so they refuse a second one with the same block.
//
// block = first agent(32) · secret(32) · header

import { concatBytes, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { hybridMixFormat, type MixFormat } from './format.ts'
import { createHeader, type MixHop, type MixPacketOptions } from './header.ts'
import { decodePayload, encodePayload } from './payload.ts'
import { blockKeyBytes, crypt, openBlock, sealBlock } from './wide-block.ts'

const [agentBytes, secretBytes] = [32, 32]
const keyContext = utf8Encode('myelin 2026 mix reply')

export interface ReplyBlock {
  /** For the agent that shall answer, and no other: its secret proves who has. */
  readonly block: Uint8Array
  /** The tag of the packet when it has arrived. */
  readonly tag: Uint8Array
  /** Takes the data of that packet. Returns undefined if it was changed, or made without the secret. */
  open(arrived: Uint8Array): Uint8Array | undefined
}

export function replyBlockBytes({ packetBytes, payloadBytes }: MixFormat): number {
  return agentBytes + secretBytes + packetBytes - payloadBytes
}

/** The last hop is this agent. Returns undefined if a key is unusable. */
export function createReplyBlock(
  hops: readonly MixHop[],
  options: MixPacketOptions,
): ReplyBlock | undefined {
  const made = createHeader(hops, 'reply', options)
  const [first, own] = [hops[0], made?.keys.at(-1)]
  if (made === undefined || first === undefined || own === undefined) return undefined
  const secret = options.random.fill(new Uint8Array(secretBytes))
  const open = (arrived: Uint8Array) => {
    // Each agent has opened a layer that was not there.
    const payload = arrived.slice()
    for (const keys of made.keys.toReversed()) sealBlock(keys.payload, payload)
    openBlock(blockKeyOf(secret), payload)
    return decodePayload(payload)
  }
  return { block: concatBytes(first.agent, secret, made.header), tag: own.tag, open }
}

/** Returns the packet and the agent that gets it; undefined if the block is malformed or the data too long. */
export function createReply(
  data: Uint8Array,
  block: Uint8Array,
  format: MixFormat = hybridMixFormat,
): { readonly to: Uint8Array; readonly packet: Uint8Array } | undefined {
  if (block.length !== replyBlockBytes(format) || data.length > format.dataBytes) return undefined
  const headerAt = agentBytes + secretBytes
  const payload = encodePayload(data, format)
  sealBlock(blockKeyOf(block.subarray(agentBytes, headerAt)), payload)
  return { to: block.slice(0, agentBytes), packet: concatBytes(block.subarray(headerAt), payload) }
}

function blockKeyOf(secret: Uint8Array): Uint8Array {
  return crypt(sha256(keyContext, secret), new Uint8Array(blockKeyBytes))
}
