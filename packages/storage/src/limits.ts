// The limits of databases and of syncing their logs.

import { assertLimits, kib } from '@myelin/base'

/** How long another process may delay the opening of a database or a change, in ms. */
export const databaseBusyMs = 5000

/** How long a committed change that no caller waits for may wait for the sync of another, in ms. */
export const syncDelayMsMax = 5

/** A sync that takes less than this, in ms, is fast: handing it to a thread would add much to it. */
export const syncFastMs = 1
/** A sync that takes longer than this, in ms, is a stall. */
export const syncStallMs = 10
/** A fast sync earns one point. With this many, a disk may be synced in the event loop. */
export const syncPointsMin = 16
export const syncPointsMax = 32
/** The points that a sync costs if it is not fast. */
export const syncPointsSlow = 4
/** The points of a disk that has stalled the event loop. */
export const syncPointsStalled = -240

/** An agent has nothing else to do if no more changes and I/O events came since its last sync. */
export const loneChangesMax = 12
export const loneEventsMax = 3

/** The most by which the log is extended in advance. */
export const logAheadBytesMax = 512 * kib
/** A transaction that is larger gains nothing from that. */
export const logSmallBytesMax = 96 * kib
/** From this size on, a log on a fast disk may begin again instead of growing. */
export const logReusedBytesMin = 2048 * kib

/** After this time, in ms, the clock of a file system has moved on, so a change gets another time. */
export const folderQuietMs = 100

assertLimits(syncFastMs < syncStallMs, 'a stall is not fast')
assertLimits(syncPointsMin + syncPointsSlow <= syncPointsMax, 'a fast disk may be slow once')

/** The check of a file of this size takes about a tenth of a second. */
export const checkedAtOpeningBytesMax: number = 32 * 1024 * 1024
