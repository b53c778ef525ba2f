// A message of the mesh, which proves its sender by itself:
//
//   kind(u8) ‖ key of the sender(32) ‖ signature(64) ‖ payload
//
// The signature is Ed25519 over "myelin bitchat 1" ‖ destination ‖ id ‖ kind ‖ payload.

import { ByteWriter, concatBytes, err, ok, type Result, utf8Encode } from '@myelin/base'
import { verifyEd25519 } from '@myelin/crypto'
import { addressOf, encodeAddress, type MessageHead } from './frame.ts'

const context = utf8Encode('myelin bitchat 1')
const keyEnd = 33
/** What a message adds to its payload. */
export const messageHeadBytes = keyEnd + 64

/** The index is the number on the air. */
const kinds = ['announcement', 'data', 'receipt', 'poll', 'kept'] as const
export type MessageKind = (typeof kinds)[number]

/** The Ed25519 key of a node. */
export interface RadioSigner {
  readonly publicKey: Uint8Array
  sign(message: Uint8Array): Uint8Array | Promise<Uint8Array>
}

export interface Message extends MessageHead {
  readonly kind: MessageKind
  /** The key of the sender. */
  readonly key: Uint8Array
  readonly payload: Uint8Array
  /** The whole message, as it is cut into shards. */
  readonly bytes: Uint8Array
}

export type MessageFault = 'message_kind' | 'message_truncated' | 'message_signature'

type Content = Pick<Message, 'destination' | 'id' | 'kind' | 'payload'>

export async function signMessage(content: Content, signer: RadioSigner): Promise<Message> {
  const { publicKey: key } = signer
  const kind = Uint8Array.of(kinds.indexOf(content.kind))
  const bytes = concatBytes(kind, key, await signer.sign(signedPart(content)), content.payload)
  return { ...content, source: addressOf(key), key, bytes }
}

/** Key and payload are views of `bytes`. */
export function verifyMessage(
  { destination, id }: Pick<MessageHead, 'destination' | 'id'>,
  bytes: Uint8Array,
): Result<Message, MessageFault> {
  if (bytes.length < messageHeadBytes) return err('message_truncated')
  const kind = kinds[bytes[0] as number]
  if (kind === undefined) return err('message_kind')
  const key = bytes.subarray(1, keyEnd)
  const content = { destination, id, kind, payload: bytes.subarray(messageHeadBytes) }
  if (!verifyEd25519(key, signedPart(content), bytes.subarray(keyEnd, messageHeadBytes)))
    return err('message_signature')
  return ok({ ...content, source: addressOf(key), key, bytes })
}

function signedPart({ destination, id, kind, payload }: Content): Uint8Array {
  const writer = new ByteWriter().put(context).put(encodeAddress(destination))
  return writer.u32(id).u8(kinds.indexOf(kind)).put(payload).finish()
}
