// Limits for one log line. Fields may contain data from a peer, so no field can make a line endless.

import { assertLimits, kib } from '@myelin/base'

/** Characters of a text that are written. The rest is counted. */
export const logTextLengthMax = 4 * kib

/** Entries of an array, map or object that are written. */
export const logEntriesMax = 64

/** Levels of nesting below a field. */
export const logDepthMax = 5

/** Values of one event at all levels, which also limits the product of the other limits. */
export const logValuesMax = 512

/**
 * Bytes that are shown in hexadecimal: an agent id or a hash. Longer ones may be content, so only
 * their length is shown.
 */
export const logBytesShownMax = 32

/** Errors that are followed along `cause`. */
export const logCausesMax = 5

assertLimits(logEntriesMax < logValuesMax, 'one full array must fit an event')
