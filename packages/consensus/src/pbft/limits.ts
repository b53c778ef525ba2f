// The limits of PBFT.

import { assertLimits, kib } from '@myelin/base'
import { resultBytesMax } from '../limits.ts'
import type { PbftMessage } from './messages.ts'

/** Bytes of a signature, which may be a post-quantum one with a classic one beside it. */
export const signatureBytesMax = 8 * kib

/** Bytes of the hash of a batch or state. */
export const digestBytesMax = 64

/** Requests in a batch, whatever the options say. */
export const batchRequestsLimit = 65_536

/** Sequence numbers in the window, whatever the options say. */
export const windowLimit = 65_536

/** Requests of one client that are in flight or remembered with their results. */
export const requestsPerClientMax = 64

/** Commands in one request. */
export const bundledMax = 512

/** Requests that a member has in flight. What it proposes meanwhile goes into the next ones. */
export const requestsOpenMax = 8

/** Votes for different checkpoints that are kept of each member. */
export const checkpointVotesMax = 4

/** Batches that a member sends at once to one that lags behind. */
export const catchUpBatchesMax = 32

/** Messages that cost much work or many bytes, from one member in a tick. */
export const messagesPerTickMax: Partial<Record<PbftMessage['kind'], number>> = {
  status: 4,
  'ask-batch': 64,
  'ask-state': 1,
  state: 2,
  stable: 4,
  'view-change': 4,
  'new-view': 4,
  succession: 4,
}

/** With fewer members, none may lie. */
export const membersMin = 4

/**
 * Views that fail in a row before the timeout of members grows no longer. After a long outage, the cluster has to
 * decide again within this time: 32 s by default.
 */
export const timeoutDoublingsMax = 4
/** How many times as long a request may wait while the primary goes on deciding others. */
export const busyTimeoutFactor = 8
/** Bytes of waiting requests for which a primary gets one tick more, and the most that they add. */
export const travelBytesPerTick = 4 * kib
export const travelTicksMax = 300
/** How many times as long they wait besides, while data is in flight on a slow link. */
export const postponeFactor = 4
/** About what a signature with the name of its member takes in a certificate. */
export const signedBytes = 140
/** Ticks for which a state that is on its way keeps a member from asking another one. */
export const stateWaitTicksMax = 6000
/** A member that has spoken within so many ticks is there. An idle one speaks every 50. */
export const heardTicks = 70
/** Doublings of the time for members that are asked for the state in vain. */
export const transferDoublingsMax = 6

assertLimits(
  requestsOpenMax < requestsPerClientMax,
  'a request under way must not be too old to take effect',
)

assertLimits(
  resultBytesMax / bundledMax >= 128,
  'the results of a bundle must have room for those of the coordination store',
)

assertLimits(
  requestsPerClientMax * resultBytesMax <= 4096 * kib,
  'the results of one client must stay small beside a snapshot',
)
