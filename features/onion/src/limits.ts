// The bounds of onion routes.

import { assert } from '@myelin/base'

/** All cells have this length, so that their contents cannot be told apart. */
export const cellBytes = 2048
/** Agents on one route. */
export const onionHopsMax = 8
/** The longest mean delay of a cell at one agent. */
export const hopDelayMsMax = 10_000

assert(cellBytes - onionHopsMax * 17 > 1300, 'the key exchange must fit in the innermost cell')
