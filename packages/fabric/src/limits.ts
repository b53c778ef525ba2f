// The limits of this package. Names end in their unit.

import { assertLimits, mib, packetPayloadBytesMax } from '@myelin/base'
import { poolIdleMs } from '@myelin/connections'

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
export const subscriberTimeoutMs = 10_000
/** The same for a peer that does not answer pings either. */
export const peerSilenceMs = 1000
assertLimits(outboxBytesMax > packetPayloadBytesMax, 'an outbox holds the largest message')
assertLimits(subscriptionsMax * (topicBytesMax + 1) < mib, 'all subscriptions fit one message')
assertLimits(
  deliveryMemoryMs > deliveryTtlMsMax + poolIdleMs,
  'a number is remembered longer than its message is tried',
)

/** A request that the rate limits would keep back for longer is refused. */
export const pacedRequestMsMax = 250
/** Sessions of one peer, also ended ones, whose messages may wait for the rate limits. */
export const pacedSessionsMax = 256

/** The default time limit of a request, in ms, which is also that of a session. */
export const requestTimeoutMs = 60_000

/** Programs that have left while other programs of the agent have not yet taken their messages. */
export const loopbacksUnreadMax = 64
