// The limits of the gateways.

import { assert, mib, packetPayloadBytesMax } from '@myelin/base'

/**
 * The most connections of the neural network protocol, open ones and those that are being set up.
 */
export const nnpConnectionsMax = 256
/** How long a peer has to introduce itself once TLS is set up, in ms. */
export const nnpHandshakeMs = 10_000
/** How often this side sends a heartbeat, in ms. */
export const nnpHeartbeatMs = 30_000
/** How many heartbeats in a row may be missing from a peer that has sent one before. */
export const nnpHeartbeatsMissedMax = 4
/**
 * The most messages and bytes of one peer that may wait for handlers; beyond them, no more is read
 * from its connection.
 */
export const nnpWaitingMessagesMax = 64
export const nnpWaitingBytesMax = 16 * mib
/** How many bytes a peer may leave unread before its connection is closed. */
export const nnpUnreadBytesMax = 32 * mib

/**
 * The most connections of programs that read metrics, and how long one may take to send its
 * request, in ms.
 */
export const metricsConnectionsMax = 16
export const metricsRequestMs = 10_000

assert(nnpWaitingBytesMax >= packetPayloadBytesMax, 'the largest message can wait')
assert(nnpUnreadBytesMax > packetPayloadBytesMax, 'the largest message can be sent')
