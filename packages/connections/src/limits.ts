// The limits of connections. Names end in their unit.

import { assertLimits } from '@myelin/base'

/**
 * Head start of an address before the next one of the same peer is dialled too (RFC 8305 §5), in
 * ms.
 */
export const dialHeadStartMs = 250
/** Head start of direct addresses over a tunnel, when a session moves. It covers one lost SYN. */
export const directHeadStartMs = 1_500
/** Sessions of one agent, in both directions together. */
export const sessionsMax = 1000
/** Incoming handshakes that have begun and not finished. */
export const handshakesPendingMax = 256
/** Sessions that one peer may open, so that a malicious one cannot take all. */
export const sessionsOfPeerMax = 4
/** Connections that have sent nothing yet. */
export const connectionsSilentMax = 1024
/**
 * First handshake messages that are processed each second, which takes about a quarter of one core.
 */
export const greetingsPerSecondMax = 250
/**
 * The part of `greetingsPerSecondMax` that is reserved for addresses that have sent few in the
 * present second.
 */
export const greetingsReservedPerSecond = 50
export const greetingsOfQuietAddressMax = 4
/** Addresses whose first messages are counted. */
export const quietAddressesMax = 10_000
/** Peers whose addresses are remembered. */
export const knownPeersMax = 10_000
/**
 * Failed attempts in a row after which a peer is not dialled for a while, and how long that lasts.
 */
export const circuitFailuresMax = 5
export const circuitOpenMs = 10_000

assertLimits(
  greetingsReservedPerSecond < greetingsPerSecondMax,
  'the reserved rate is a part of the whole',
)

/** Idle sessions that stay open, and sessions that this agent may open at once. */
export const poolSessionsMin = 5
export const poolSessionsMax = 50
export const poolIdleMs = 300_000
/** The same while memory is short. */
export const poolShortIdleMs = 5_000
export const poolLifetimeMs = 3_600_000
/** Attempts that wait for a slot in the pool, and how long they wait. */
export const poolWaitersMax = 1000
export const poolWaitMs = 10_000
/** How often sessions are checked. */
export const poolCheckMs = 15_000
/** Checks in a row at which a ping had no answer, or at which a queue had not moved. */
export const healthMissesMax = 3
/** A session is slow if its average round trip takes longer. */
export const healthRoundTripMsMax = 5_000
/** Round trips that are needed before the average counts. */
export const healthSamplesMin = 5
/**
 * Bytes that may leave between two checks although a queue does not move: pings, and credit for the
 * peer.
 */
export const healthStalledBytesMax = 4096
/** How long a replaced session may stand still while it hands over. An unhealthy one gets less time. */
export const handoverMs = 30_000
export const handoverUnhealthyMs = 5_000

/** The pause between attempts to replace an unhealthy session whose requests still wait, in ms. */
export const unhealthyRedialMs = 30_000
/**
 * How long a session may be silent after its peer has come back from another network: this time, or
 * so many round trips if that is longer.
 */
export const abandonedMs = 300
export const abandonedRoundTrips = 3
/** Added to the time that a silent session gets once a new one has opened: its peer may be moving it. */
export const silentGraceMs = 3_000
/** How long handlers may run on when an agent closes, and the least time for queued messages after that. */
export const drainMsDefault = 10_000
export const closingGraceMs = 2_000

/** Time for one attempt to reach a peer over all its addresses. */
export const connectAttemptMs = 30_000
/** The same over onion routes. A call to a dark domain takes as long as 50 round trips of one link. */
export const hiddenAttemptMs = 120_000
/** After a session that lasted this long, reconnecting begins with short delays again. */
export const stableSessionMs = 10_000
/** Peers that are kept connected. */
export const keptPeersMax = 10_000

assertLimits(poolSessionsMin <= poolSessionsMax, 'the idle sessions fit the pool')
/** How often a message that waits for the rate limits is looked at again. */
export const pacedLookMs = 1_000

/** How long a caller tries again while its peer has too many handshakes, and the pauses in between. */
export const busyRetryMs = 20_000
export const busyBackoff = { firstMs: 150, maxMs: 3_000, jitter: 2 / 3 } as const
/** How long it tries again once a handshake was too late for its timestamp, and the longest pause then. */
export const lateRetryMs = 60_000
export const latePauseMsMax = 20_000
