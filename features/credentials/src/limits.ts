// The bounds of anonymous visits. Until its proof, a visitor is a stranger that cannot be told from others.

import { assert, kib } from '@myelin/base'
import { earlyMs } from '@myelin/bbs'

/** What a visitor may send until it is admitted: its part of a handshake, and a proof. */
export const unprovedBytesMax = 8 * kib
/** How long it has for that, in ms. */
export const proofMs = 30_000
/** Visitors that have not been admitted yet. Each can cause one verification. */
export const unprovedMax = 32
export const unprovedOfCarrierMax = 8
/** New visits from all routes, and from those that end at one member. A verification takes about 0.1 s. */
export const visitRate = { perSecond: 5, burst: 40 } as const
export const carrierRate = { perSecond: 2, burst: 16 } as const
/** Members whose rates are remembered. */
export const carriersMax = 1024

/** By how much the day of a verifier may begin earlier or later, in ms. */
export const skewMs = 300_000
/** How often the wallet looks for missing credentials, in ms. */
export const lookMs = 60_000
/** After a failed fetch it looks sooner, because no visit can begin without the credential of today. */
export const fetchBackoff = { firstMs: 1_000, maxMs: lookMs, jitter: 0.5 } as const
/** The credential of the next day is fetched at a random time within this one, in ms. */
export const spreadMs = 3_600_000
/** A credential that the agent has fetched by itself is first shown after a random time between these, in ms. */
export const showDelayMsMin = 300_000
export const showDelayMsMax = 1_800_000

assert(
  skewMs + spreadMs + lookMs + showDelayMsMax < earlyMs - skewMs,
  'a credential that is fetched in advance, even at a second try, can be shown when its day begins',
)
assert(unprovedOfCarrierMax < unprovedMax, 'one member cannot take all places')
assert(carrierRate.burst < visitRate.burst, 'one member cannot use up the rate of all')
