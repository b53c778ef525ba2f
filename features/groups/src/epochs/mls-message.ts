// Decodes received MLS messages. The library's decoders throw for some faults, return undefined for
// others, and ignore bytes after the message.

import type { KeyPackage } from 'ts-mls/keyPackage.js'
import { decodeMlsMessage, encodeMlsMessage, type MLSMessage } from 'ts-mls/message.js'

/** Returns undefined unless the bytes are exactly one message. */
export function readMessage(bytes: Uint8Array): MLSMessage | undefined {
  try {
    const decoded = decodeMlsMessage(bytes, 0)
    return decoded?.[1] === bytes.length ? decoded[0] : undefined
  } catch {
    return undefined
  }
}

export function encodeKeyPackage(keyPackage: KeyPackage): Uint8Array {
  return encodeMlsMessage({ version: 'mls10', wireformat: 'mls_key_package', keyPackage })
}
