// The limits of membership.

import { assertLimits, kib } from '@myelin/base'

/** Members that are known, including those that have failed or left. */
export const membersMax = 16_384
/** Limits of a presence: addresses, bytes of each, topics, and bytes of the pass. */
export const presenceAddressesMax = 8
export const presenceAddressBytesMax = 256
export const presenceNameBytesMax = 64
export const presenceTopicsMax = 64
export const presencePassBytesMax = 256
export const presenceBytesMax = 3 * kib
/**
 * How long a presence is valid, and when its agent signs a new one, in ms. Older ones cannot be
 * replayed.
 */
export const presenceLifetimeMs = 24 * 3_600_000
export const presenceRenewalMs = 8 * 3_600_000
/** How much the clocks of two agents may differ: five minutes in ms. */
export const clockSkewMs = 300_000

/**
 * Verified claims that are remembered, because each arrives from several neighbours. One takes
 * about 600 bytes.
 */
export const claimsRememberedMax = 4096
/** Claims that wait to be passed on, and their bytes in one message. */
export const claimsQueuedMax = membersMax
export const claimBytesInMessageMax = 8 * kib
/** Size of one message when everything is compared, in bytes. */
export const stateBytesMax = 32 * kib
/** Size of the largest membership message, in bytes. */
export const membershipMessageBytesMax = 48 * kib

/**
 * Rings on which an agent has a neighbour on each side: the number for two agents, and for
 * thousands.
 */
export const ringsMin = 2
export const ringsMax = 8
/** How often neighbours may change, in ms. */
export const neighboursKeptMs = 2000
/**
 * Connected members that cannot be called, and that this agent therefore watches in addition to its
 * neighbours.
 */
export const wardsMax = 1024
/** Probes for other members at the same time. */
export const favoursMax = 256
/** Accusers that are remembered for one suspect. */
export const accusersMax = 8
/** Accusations that one ping rechecks, and refutations in its answer. The pings must not look like a transfer. */
export const rechecksInMessageMax = 16
export const refutationsInMessageMax = 4

/** Peers whose faults are remembered. */
export const ledgerPeersMax = 4096
/**
 * Faults that a peer may make at once, and per second in the long run, before it is ignored for a
 * while.
 */
export const faultRate = { burst: 10, perSecond: 0.1 } as const
export const muteMs = 60_000
/** Accusations that one member may make. An honest one probes once per second. */
export const accusationRate = { burst: 20, perSecond: 1 } as const
/** Accusations against this agent that one peer may bring. Each costs a signature and an incarnation. */
export const refutationRate = { burst: 20, perSecond: 1 } as const
/** Complete comparisons that one peer may request. */
export const exchangeRate = { burst: 4, perSecond: 0.2 } as const

assertLimits(presenceRenewalMs * 2 < presenceLifetimeMs, 'a renewal may fail once')
assertLimits(
  presenceAddressesMax * (presenceAddressBytesMax + 2) +
    presenceTopicsMax * 8 +
    presencePassBytesMax +
    presenceNameBytesMax +
    128 <=
    presenceBytesMax,
  'a full presence fits the maximum size',
)
assertLimits(
  stateBytesMax + presenceBytesMax < membershipMessageBytesMax,
  'a page of state with one more claim fits a message',
)
assertLimits(
  (refutationsInMessageMax + 1) * presenceBytesMax + claimBytesInMessageMax <
    membershipMessageBytesMax,
  'an answer with refutations, an accusation and news fits a message',
)

/** A link that moves so many bytes per ms carries a transfer, behind which probes and answers wait. */
export const transferBytesPerMs = 4
/** Such a transfer replaces a probe, if it was measured over at most this many probe periods. */
export const transferPeriodsMax = 10
