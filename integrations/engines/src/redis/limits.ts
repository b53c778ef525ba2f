// The limits of connections to Redis.

import { assert, kib } from '@myelin/base'

/** How often a session looks at its connections, in ms. Silence is counted in these ticks. */
export const tickMs = 1000
/** Ticks without an answer before a session looks for another primary, and before it ends. */
export const doubtTicks = 2
export const silenceTicks = 10
/** Ticks between two `INFO` of an idle session, and between two pings of its subscriptions. */
export const infoTicks = 6
export const pingTicks = 30
/** Ticks between two searches for another primary, long after a replica has gone. */
export const searchTicks = 180

/** A larger command gets a connection of its own, so that heartbeats do not wait behind it. */
export const commandBytesMax = 32 * kib
/**
 * How long that connection may move no byte, in ms. Buffers of the kernel and of proxies hide the
 * progress of the last megabytes.
 */
export const uploadSilenceMs = 180_000

/** How long a confirmation waits for replicas before work goes on without them, in ms. */
export const replicaWaitMs = 3000
/** How long the other sentinels or nodes may take after the first has named a primary, in ms. */
export const lateAnswerMs = 300
/** The shortest time between two write counters that no replica has to confirm, in ms. */
export const counterGapMs = 50
/** How long Redis keeps the write counter of a link, in ms. */
export const counterMs = 2 * 86_400_000
/** How long health tells that Redis has lost confirmed mail, in ms. */
export const rollbackShownMs = 86_400_000

assert(replicaWaitMs < silenceTicks * tickMs, 'WAIT ends before its connection counts as silent')
assert(
  1 / infoTicks + 1 / pingTicks <= tickMs / 4000,
  'an idle link sends at most one command in four seconds',
)
