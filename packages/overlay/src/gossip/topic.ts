// Topics on the wire: the digest of a name, so that members which pass a message on cannot read its
// topic. The first eight bytes, the tag, identify it if a collision only costs one message.

import { hexEncode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'

/** 16 hexadecimal digits. */
export type TopicTag = string

const tagBytes = 8

/** Returns the 32 bytes that an envelope has in `to`. */
export function topicId(name: string): Uint8Array {
  return sha256(utf8Encode(`myelin topic\0${name}`))
}

/** Returns the tag of a topic id. */
export function tagOf(id: Uint8Array): TopicTag {
  return hexEncode(id.subarray(0, tagBytes))
}

/** The id of the topic to which all members subscribe. */
export const everybody = topicId('')
/** The tag of `everybody`. */
export const everybodyTag = tagOf(everybody)
