// The bounds of the TLS client.

import { assert } from '@myelin/base'

/** The content of one record (RFC 8446 §5.1). */
export const recordPlainBytesMax = 16_384
/** The same when it is encrypted (§5.2). */
export const recordSealedBytesMax = recordPlainBytesMax + 256
/** One message of the handshake; the longest is the chain of certificates. */
export const handshakeBytesMax = 102_400
export const chainMax = 16
/** A cookie that the second ClientHello repeats (§4.2.2), in bytes. */
export const cookieBytesMax = 32_768
/** A ticket that is kept for the next ClientHello, in bytes. Longer ones are ignored. */
export const ticketBytesMax = 16_384
/** Records without use, such as empty ones, that may come between two others. */
export const idleRecordsMax = 32
/** Records with one key. AES-GCM would allow 2^24.5 (§5.5). */
export const recordsPerKeyMax = 2 ** 23
/** How long a ticket may be used (§4.6.1). */
export const ticketMsMax = 7 * 24 * 3_600_000

assert(handshakeBytesMax < 2 ** 24, 'the length of a message has three bytes')
assert(
  cookieBytesMax + ticketBytesMax + 8_192 < 2 ** 16,
  'cookie, ticket and the extensions of a browser share a length of two bytes',
)
