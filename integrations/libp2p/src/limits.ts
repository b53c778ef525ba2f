// The limits of this package.

import { assert, mib } from '@myelin/base'

/** The most bytes of one connection that may wait to be decrypted or read. */
export const unreadBytesMax = 16 * mib

/** The most peers that a node is connected to, by default. */
export const peersMax = 100
/** How long one attempt to reach a peer may take, in ms. */
export const connectionTimeoutMs = 10_000

assert(unreadBytesMax > 65_535, 'a whole message fits')
/**
 * The most incoming connections that may be in their handshake at once, and that one address may
 * open in a second. Many agents may share one address behind a NAT.
 */
export const handshakesPendingMax = 64
export const callsOfHostPerSecondMax = 50

/**
 * What a relay grants by default: how many clients, how many connections for each, for how long and
 * for how many bytes.
 */
export const relayClientsMax = 100
export const relayReservationMs = 3_600_000
export const relayCircuitsOfClientMax = 10
export const relayCircuitMs = 120_000
/** This allows 1 MiB/s over the whole time of a circuit. */
export const relayCircuitBytesMax = 120 * mib

/** How often a node without connections tries its bootstrap peers, in ms. */
export const bootstrapRetryMs = 15_000

/** The pauses after a bootstrap before a node with few contacts looks for more, in ms. */
export const lookupPausesMs: readonly number[] = [5000, 15_000, 45_000]
/**
 * A node connects to peers nearby until it has this many, which is the size of one bucket of the
 * DHT.
 */
export const peersWanted = 20

assert(peersWanted <= peersMax, 'all wanted peers have room')

/** How far the clocks of two agents may differ, in ms. */
export const clockSkewMs = 300_000

/** The most sessions on one connection that wait for the agent to accept or refuse them. */
export const sessionsOfConnectionMax = 64
/** How long a stream may be silent before libp2p closes it, in ms. Sessions give up sooner. */
export const streamSilenceMs = 3_600_000

/** The pause between two searches for unknown peers, in ms. */
export const walkPauseMs = 10_000

/**
 * How often a node searches the DHT for members of the mesh, and how often while it knows none, in
 * ms.
 */
export const dhtLookMs = 60_000
export const dhtLookSoonMs = 2_000
/** How often a node stores its record in the DHT, in ms. Peers drop a record after 48 hours. */
export const dhtPutMs = 24 * 3_600_000
/** How long one request to the DHT may take, in ms. */
export const dhtAnswerMs = 30_000
/** How long an agent counts as present after the DHT has last shown it, in ms. */
export const dhtSightingMs = 5 * dhtLookMs
/** The most members that one search takes; those members know the others. */
export const foundMax = 64

/**
 * The most bytes of the record, and of the signature, in the answer to a request for an ML-DSA key.
 */
export const quantumAnswerBytesMax = 20_000
