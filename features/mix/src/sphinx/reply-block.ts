// Reply blocks of Katzenpost: a header that an agent has made in advance, with which others can answer it
// without knowing who or where it is. Each block is for one answer.
//
// block = header(476) · first node(32) · key(48) · nonce(16)

import { ByteReader, concatBytes, type Random } from '@myelin/base'
import { aezKeyBytes, aezNonceBytes, openAez, sealAez } from './aez.ts'
import { nodeIdBytes } from './hop-commands.ts'
import {
  createSphinxHeader,
  dataOf,
  proofBytes,
  type SphinxNode,
  sphinxHeaderBytes,
} from './katzenpost.ts'

const keyBytes = aezKeyBytes + aezNonceBytes
export const sphinxReplyBlockBytes: number = sphinxHeaderBytes + nodeIdBytes + keyBytes

export interface ReplyBlock {
  /** For the one who is to answer. */
  readonly block: Uint8Array
  /** Opens the answer. */
  readonly keys: Uint8Array
  /** The tag of the answer at the last node. */
  readonly tag: Uint8Array
}

/** The last node's commands name the recipient and an id, by which the owner finds the keys. */
export function createReplyBlock(
  path: readonly SphinxNode[],
  random: Random,
): ReplyBlock | undefined {
  const made = createSphinxHeader(path, random)
  const [first] = path
  if (made === undefined || first === undefined) return undefined
  const own = random.fill(new Uint8Array(keyBytes))
  const layers = made.keys.toReversed().flatMap(({ payload, nonce }) => [payload, nonce])
  return {
    block: concatBytes(made.header, first.id, own),
    keys: concatBytes(...layers, own),
    tag: made.tag,
  }
}

export interface SphinxReply {
  /** The id of the node to which the packet goes. */
  readonly to: Uint8Array
  readonly packet: Uint8Array
}

/** Returns undefined if the block has another length. */
export function answerReplyBlock(block: Uint8Array, data: Uint8Array): SphinxReply | undefined {
  const reader = new ByteReader(block)
  const header = reader.take(sphinxHeaderBytes)
  const to = reader.take(nodeIdBytes)
  const [key, nonce] = [reader.take(aezKeyBytes), reader.take(aezNonceBytes)]
  if (!reader.isComplete) return undefined
  const payload = concatBytes(new Uint8Array(proofBytes), data)
  return { to, packet: concatBytes(header, sealAez(key, nonce, payload)) }
}

/** Returns undefined if the answer was changed on its way, or belongs to another block. */
export function openSphinxReply(payload: Uint8Array, keys: Uint8Array): Uint8Array | undefined {
  const layers = keys.length / keyBytes
  if (!Number.isInteger(layers) || layers < 1 || payload.length < proofBytes) return undefined
  const reader = new ByteReader(keys)
  let opened = payload
  for (let i = 0; i < layers; i += 1) {
    const [key, nonce] = [reader.take(aezKeyBytes), reader.take(aezNonceBytes)]
    // The nodes have opened layers that were never there.
    opened = (i === layers - 1 ? openAez : sealAez)(key, nonce, opened)
  }
  return dataOf(opened)
}
