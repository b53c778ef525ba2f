// The limits of this package. Names end in their unit.

import { assertLimits, mib, packetPayloadBytesMax } from '@myelin/base'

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
/** Message types with a handler or a reader. */
export const handledTypesMax = 1024

/** How long a request waits for the session with one peer while another could take it, in ms. */
export const failoverConnectMs = 2000
/** How long a peer that could not be reached is asked last, in ms, and how many are remembered. */
export const failoverAvoidMs = 5000
export const failoverAvoidedMax = 1024

/** Names in an agent's list of what it serves. Streams have handlers of their own. */
export const servedTypesMax = 2 * handledTypesMax
export const servedTopicsMax = 64
/** Messages that wait for a reader of `messages()`. */
export const readerQueueMax = 65_536

/** Tasks on one board, in any state. */
export const tasksMax = 100_000
/** Workers that are registered with one coordinator. */
export const workersMax = 10_000
/** How often a task is given out before it counts as failed. */
export const taskAttemptsMax = 5
/** How long a coordinator holds a worker's request while there is no task. */
export const taskWaitMs = 20_000
/** Bytes of the metadata that a worker sends about itself. */
export const workerMetadataBytesMax = 4096

/** How long a handler may yield values before the event loop gets a turn, in ms. */
export const generatorTurnMsMax = 10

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
/** Attempts that wait for a place in the pool, and how long they wait. */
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
export const abandonedTrips = 3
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

/** Unacknowledged messages for one peer and their bytes, and the bytes for all peers. */
export const outboxMessagesMax = 16_384
export const outboxBytesMax = 32 * mib
export const outboxesBytesMax = 256 * mib
/** Acknowledged messages in flight at once, which the receiver's window has to hold. */
export const deliveryWindowMax = 4096
/** How long a message is tried by default, and at most. */
export const deliveryTtlMs = 300_000
export const deliveryTtlMsMax = 3_600_000
/** How often unacknowledged messages are looked at. */
export const deliveryCheckMs = 2_000
/** How long the numbers of a sender are remembered after its last message. */
export const deliveryMemoryMs = 7_200_000
/** Peers with an outbox, and senders whose numbers are remembered. */
export const deliveryPeersMax = 10_000
/** Incarnations of one sender that are remembered. A correct sender has one at a time. */
export const incarnationsMax = 4
/** Ranges and failures in one acknowledgement. */
export const ackRangesMax = 1024
export const ackFailuresMax = 64
/** Bytes of the error text in an acknowledgement. */
export const ackTextBytesMax = 1024

/**
 * Messages of one batch that enter a session together, and their bytes: less than its queue holds.
 */
export const batchMessagesMax = 16_384
export const batchBytesMax = 1024 * 1024

/**
 * Bytes of a topic's name. With the prefix that permission rules add, it still fits a resource
 * name.
 */
export const topicBytesMax = 240
/** Topics and prefixes to which one agent may subscribe. */
export const subscriptionsMax = 4096
/** Subscribers that a publisher remembers for its next run, and the patterns of each. More count as `*`. */
export const rememberedSubscribersMax = 1024
export const rememberedPatternsMax = 64
/** How long the first publication after a start waits for a subscriber of the last run, in ms. */
export const subscriberReturnMs = 5000
/** Sequences of publications that a publisher counts. Those of the topic that has been idle the longest make room. */
export const sequencesMax = 4096
/** Sequences and patterns that a subscriber tracks, for all its publishers together. */
export const trackedMax = 16_384
/** If the agent closes within this time after a subscription has ended, the next run continues that, in ms. */
export const unsubscribedMs = 5000
/** Publications that wait for a reader of `subscribe()`. */
export const publicationsUnreadMax = 65_536
/**
 * How long a peer that answers pings and reads nothing delays a publication or broadcast. Then it
 * is skipped until it reads.
 */
export const subscriberPatienceMs = 10_000
/** The same for a peer that does not answer pings either. */
export const peerSilenceMs = 1000
/**
 * How long a relay or broker has to accept mail before the next one is tried, and how long it then
 * comes last.
 */
export const keeperPatienceMs = 5000
export const keeperSlowMs = 60_000

assertLimits(poolSessionsMin <= poolSessionsMax, 'the idle sessions fit the pool')
assertLimits(outboxBytesMax > packetPayloadBytesMax, 'an outbox holds the largest message')
assertLimits(subscriptionsMax * (topicBytesMax + 1) < mib, 'all subscriptions fit one message')
assertLimits(
  deliveryMemoryMs > deliveryTtlMsMax + poolIdleMs,
  'a number is remembered longer than its message is tried',
)

/** A request that the rate limits would keep back for longer is refused. */
export const pacedRequestMsMax = 250
/** How often a message that waits for the rate limits is looked at again. */
export const pacedLookMs = 1_000
/** Sessions of one peer, also ended ones, whose messages may wait for the rate limits. */
export const pacedSessionsMax = 256

/** How long a caller tries again while its peer has too many handshakes, and the pauses in between. */
export const busyRetryMs = 20_000
export const busyBackoff = { firstMs: 150, maxMs: 3_000, jitter: 2 / 3 } as const
/** How long it tries again once a handshake was too late for its timestamp, and the longest pause then. */
export const lateRetryMs = 60_000
export const latePauseMsMax = 20_000

/** The default time limit of a request, in ms, which is also that of a session. */
export const requestTimeoutMs = 60_000

/** Programs that have left while other programs of the agent have not yet taken their messages. */
export const loopbacksUnreadMax = 64
/** How often readers of a group or a retained topic get a message before it is a dead letter. */
export const readAttemptsMax = 5
