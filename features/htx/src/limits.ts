// The bounds of the protocol.

/** Tickets that a service remembers, to recognise them. */
export const ticketsSeenMax = 100_000
/** The content of one HTX frame. */
export const htxFrameBytesMax: number = 2 ** 24 - 1
/** What is sent in one frame. */
export const htxChunkBytes = 65_536
/** Bytes that may be in flight on a stream, and on a connection (HTX 1.1 §5.4). */
export const htxWindowBytes = 65_535
/** A window that grows beyond this is a fault, as in HTTP/2. */
export const htxWindowBytesMax: number = 2 ** 31 - 1
/** Streams that the other side may have open. */
export const htxStreamsMax = 1024
/** Pieces of an incomplete frame that are kept as they came. */
export const htxPiecesMax = 32
/** One message of the handshake. The longest has a key of ML-KEM. */
export const htxHandshakeBytesMax = 2048
