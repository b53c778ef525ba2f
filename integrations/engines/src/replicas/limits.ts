// The limits of a replica's log.

import { kib, mib } from '@myelin/base'

/** Bytes by which the file of a log grows ahead of its batches. */
export const logRoomBytes = 256 * kib

/** Bytes of a batch that the event loop copies to the system itself. Larger ones go to a thread. */
export const directWriteBytesMax = 64 * kib

/** Bytes of a snapshot that are copied in one turn of the event loop. */
export const copyStepBytes = 4 * mib

/** A process that has had the files of a replica for this long, in ms, is no command that ends soon. */
export const lockHeldMs = 8000

/** How long a process waits while the files go from one command to the next, in ms. */
export const lockWaitMsMax = 60_000

/** How often it looks meanwhile, in ms. */
export const lockLookMs = 50
