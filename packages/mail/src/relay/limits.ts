// The limits of mail that relays and brokers keep.

import { assertLimits, kib, mib } from '@myelin/base'

/** What one relay keeps for other agents by default. */
export const relayParcelsMax = 100_000
export const relayBytesMax = 1024 * mib
/** How much of it may come from one sender, and be for one recipient. */
export const relaySenderBytesMax = 64 * mib
export const relayRecipientBytesMax = 256 * mib
/**
 * Parcels that are handed over to one recipient at once, and their bytes. A single one may be
 * larger.
 */
export const relayHandoverParcelsMax = 64
export const relayHandoverBytesMax = 4 * mib
/** How long a relay waits after a connected recipient has refused to take anything. */
export const relayRetryMs = 5_000
/** How long a recipient may take to accept a parcel, apart from its transfer. */
export const relayAnswerMs = 30_000
/** Mail up to this size goes to a second keeper as soon as the first one is late. */
export const hedgedBytesMax = 4 * kib

/**
 * For how many mails, and for how long, it is remembered which keeper has them. Then a keeper gets
 * them again.
 */
export const givenMailsMax = 100_000
export const givenMs = 6 * 3_600_000
/** Older mail waits for this share of its age, because brokers and bundles keep each copy. */
export const givenAgeShare = 0.25
/** Peer records that are kept in order to encrypt mail for agents that are away. */
export const recordsKeptMax = 10_000
/** How often the record of one agent is searched for, in ms. */
export const recordSearchMs = 1_000
/** The same if one is known: there may be a newer one with another key. */
export const recordRenewalMs = 3_600_000

assertLimits(relaySenderBytesMax < relayBytesMax, 'no sender fills a relay')
assertLimits(relayRecipientBytesMax < relayBytesMax, 'mail for one recipient does not fill a relay')
