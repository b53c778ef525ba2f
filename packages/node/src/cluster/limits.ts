// The limits of an agent in a cluster.

import { kib } from '@myelin/base'

/** How often an agent asks the members that it knows for their leader, at most, in ms. */
export const leaderQuestionMs = 1000

/** Bytes by which the file of a log grows ahead of its batches. */
export const logRoomBytes = 256 * kib

/** Bytes of a batch that the event loop copies to the system itself. Larger ones go to a thread. */
export const directWriteBytesMax = 64 * kib
