// The limits of discovery.

import { assertLimits } from '@myelin/base'

/** Agents that one agent knows through discovery. */
export const foundAgentsMax = 4096
/** Addresses that are kept for one agent. */
export const foundAddressesMax = 16

/**
 * Size of the largest multicast DNS packet that is sent, in bytes. It has to pass every link
 * without fragmentation.
 */
export const mdnsPacketBytesMax = 1200
/** Records of all kinds in one received packet. */
export const mdnsRecordsMax = 64
/**
 * How long an announcement is valid, in seconds: the usual time, and the longest that is accepted.
 */
export const mdnsTtlSeconds = 120
export const mdnsTtlSecondsMax = 4500
/** How often an agent announces itself, in ms. */
export const mdnsAnnounceMs = 40_000
/** How often the network interfaces are checked, in ms. */
export const mdnsLookMs = 2_000
/**
 * Delays between the first announcements, in ms. Each contains a query, and one may be lost (RFC
 * 6762 §8.3).
 */
export const mdnsStartMs = [1000, 2000] as const
/**
 * The random delay of an answer, in ms, so that not all agents answer at the same time (RFC 6762
 * §6).
 */
export const mdnsAnswerDelayMs = { least: 20, most: 120 } as const
/** Nothing is sent twice on one link within this time, in ms (RFC 6762 §6). */
export const mdnsQuietMs = 1000
/** Packets that are read each second. Further ones are dropped unread. */
export const mdnsPacketsPerSecond = 500
export const mdnsPacketsBurst = 2000
/**
 * Answers each second to programs that ask from their own port, because their address may be
 * forged.
 */
export const mdnsDirectAnswersPerSecond = 5
/** Interfaces on which an agent announces itself. */
export const mdnsLinksMax = 16

assertLimits(mdnsTtlSeconds * 1000 >= 3 * mdnsAnnounceMs, 'two announcements in a row may be lost')
