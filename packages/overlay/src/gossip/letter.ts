// A received signed message in its own memory: the bytes to pass on, and the values that identify
// it.
//
// The id of a message with its own signature is the beginning of its envelope's digest. The id of a
// message in a batch is the beginning of the digest over its proof, leaf and signature. Any change
// on the way results in another id, so a forgery cannot take the place of the message, and a large
// payload is hashed only once.

import { concatBytes } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { batchLeaf } from '@myelin/identity'
import { type GossipMessage, idText, type MessageId } from './message.ts'

export type SignedMessage = Extract<GossipMessage, { readonly kind: 'message' | 'batched' }>

export interface Letter {
  readonly id: MessageId
  readonly mark: string
  /** The gossip message that contained it. */
  readonly frame: Uint8Array
  readonly envelope: Uint8Array
  /** Set if the message was signed together with others. */
  readonly batched?: { readonly proof: Uint8Array; readonly leaf: Uint8Array }
}

const signatureBytes = 64
/** These bytes are a part of the signature that cannot be chosen without the other part. */
const markBytes = 16

/**
 * Distinguishes an accepted message from all others without a digest, because no other message can
 * be made whose signature has the same end. Messages of one batch share their signature but have
 * different places.
 */
export function markOf(message: SignedMessage): string {
  // This is shorter if the signature is incomplete.
  const start = -signatureBytes / 2
  const { buffer, byteOffset, length } = message.envelope.subarray(start, start + markBytes)
  const mark = Buffer.from(buffer, byteOffset, length).toString('latin1')
  return message.kind === 'message' ? mark : mark + String.fromCharCode(message.proof[1] as number)
}

/** The result contains views of `frame`, which must not change while the letter is in use. */
export function letterOf(message: SignedMessage, frame: Uint8Array): Letter {
  const { kind, envelope } = message
  const mark = markOf(message)
  if (kind === 'message') return { id: idText(sha256(envelope)), mark, frame, envelope }
  const { proof } = message
  const leaf = batchLeaf(envelope)
  const id = idText(sha256(concatBytes(proof, leaf, envelope.subarray(-signatureBytes))))
  return { id, mark, frame, envelope, batched: { proof, leaf } }
}

/** Copies a letter, because the session owns the bytes that it passes on. */
export function keepLetter({ id, mark, frame, envelope, batched }: Letter): Letter {
  // Short copies come from the pool of Node.js, because allocating memory takes as long as a hash.
  const { buffer, byteOffset, length } = Buffer.from(frame)
  const kept = new Uint8Array(buffer, byteOffset, length)
  const copy = { id, mark, frame: kept, envelope: kept.subarray(kept.length - envelope.length) }
  if (batched === undefined) return copy
  const proof = kept.subarray(1, 1 + batched.proof.length)
  return { ...copy, batched: { proof, leaf: batched.leaf } }
}
