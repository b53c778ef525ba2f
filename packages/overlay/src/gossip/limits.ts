// The limits of gossip.

import { assertLimits } from '@myelin/base'

/** Topics to which one agent subscribes, and topics to which it only publishes. */
export const topicsMax = 1024
export const fanoutTopicsMax = 256
/** Pairs of topic and type for which other recipients are sought in one heartbeat. */
export const standInListsMax = 64
/**
 * How long a message is valid before and after its time of sending, in ms, because clocks differ.
 */
export const messageLifetimeMs = 300_000
/**
 * Messages that are recognised when they come again, in a newer and an older half. Each takes 16
 * bytes and its place in a set.
 */
export const seenMax = 262_144
export const seenMs = 2 * messageLifetimeMs
/**
 * The latest of them are also recognised by their signature, because most messages arrive again
 * from each neighbour within a second.
 */
export const seenBySignatureMax = 32_768
/** Messages that are kept for peers that have missed them, and their bytes. */
export const historyMessagesMax = 8192
export const historyBytesMax = 64 * 1024 * 1024
/** Ids in one offer or request, and offers of one peer between two heartbeats. */
export const idsInFrameMax = 1000
export const offersPerHeartbeat = 10
/**
 * How often one peer gets the same message, and how long it may take to deliver what it has
 * offered.
 */
export const repeatsMax = 3
export const promiseMs = 3000
export const promisesMax = 4096
/** How long a peer that was removed from a topic has to wait before it comes back, in ms. */
export const backoffMs = 60_000
export const backoffsMax = 8192
/** Other subscribers that are named to a removed peer. */
export const exchangedPeersMax = 16
/**
 * Rate limits for one peer, and for one author on one topic. Verifying a message takes about 0.1
 * ms.
 */
export const peerRate = { perSecond: 5000, burst: 10_000 } as const
export const authorRate = { perSecond: 1000, burst: 2000 } as const
/**
 * How much a message of a verified batch counts, compared with one whose signature has to be
 * verified.
 */
export const batchedShare = 0.2
export const authorsMax = 4096
/** The default rate limit of one topic. */
export const topicRate = { perSecond: 5000, burst: 10_000 } as const
/** Peers whose behaviour is remembered. */
export const scoredPeersMax = 4096
/** Messages whose validators have not decided yet. */
export const validatingMax = 1024
/**
 * Signatures that this thread verifies. Further ones are left to other threads, which answer later
 * but delay nothing.
 */
export const verifiedHere = { perSecond: 500, burst: 100 } as const
/**
 * How long messages of one author wait to be signed together, in ms, and the payload bytes that end
 * the wait.
 */
export const batchWaitMs = 2
export const batchBytesMax = 1024 * 1024
/** Batches whose trees are remembered, with 4 KiB each. */
export const verifiedBatchesMax = 512
/** Messages that wait for their verification, and their bytes. */
export const verifyingMax = 16_384
export const verifyingBytesMax = 64 * 1024 * 1024

assertLimits(
  seenMs >= 2 * messageLifetimeMs,
  'a valid message is always recognised when it comes again',
)
