// The parameters of Kademlia. Each member that is asked costs a handshake, so they are smaller than
// libp2p's 20 and 10.

import { assertLimits } from '@myelin/base'

/** Contacts in one bucket, and in one answer. */
export const bucketSize = 8
export const contactsInAnswer = 6
/** A lookup ends when so many members nearest to its key have answered. They all store a record. */
export const replication = 4
/** Requests of one lookup in flight, if a caller waits for it, and in all. */
export const alpha = 3
export const requestsOfLookupMax = 48

/** Providers of one key at one member. A lookup ends at the first member that has so many. */
export const providersOfKeyMax = 32
/** Agents whose records one member stores. A few hubs may have to store those of a whole mesh. */
export const providersMax = 16_384
/** Records that a member passes to a newcomer beside it. */
export const recordsHandedOverMax = 64
/** Prefixes of a hierarchical name under which its member is found, from the shortest on. */
export const prefixesMax = 4

/** A member signs and publishes its presence again after a time between these, in ms. */
export const republishMs = { least: 480_000, most: 720_000 } as const
/** How long after its signing a presence counts as a contact or a record, in ms. */
export const recordLifetimeMs = 1_800_000

/** Size of the largest message, in bytes. */
export const routingMessageBytesMax = 384 * 1024

assertLimits(2 * republishMs.most < recordLifetimeMs, 'a publication may fail once')
