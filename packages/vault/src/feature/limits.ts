// The bounds on what peers can make an agent keep about vaults that it has not joined.

import { assert } from '@myelin/base'

/** Offers that wait for the owner. */
export const offersMax = 100
/** Those of one peer. */
export const offersOfPeerMax = 32
/**
 * Data keys that are kept with an offer, so that it has less than 2 KiB. The others come with the
 * first comparison.
 */
export const offerKeysMax = 16
/** Changes in one call of an import. */
export const importedChangesMax = 4000

assert(offersOfPeerMax * 2 <= offersMax, 'one peer must leave room for others')
