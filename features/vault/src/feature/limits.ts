// The bounds on what peers can make an agent keep about vaults, and on waits for them.

import { assert, mib } from '@myelin/base'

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
/** With this much unconfirmed mail of any kind for a member, vaults add none. */
export const waitingMailsMax = 4096
export const waitingBytesMax: number = 24 * mib
/** How long an agent that closes waits for a path to take the next of its last mails. */
export const handoverMs = 3000
/** Values stay for so long after newer ones have replaced them, unless someone erases them before. */
export const historyMs: number = 365 * 86_400_000
/** How long after a checkpoint a copy is cleaned. Its readers of changes can catch up meanwhile. */
export const erasingDelayMs = 60_000
/** How long dropped changes are collected for one line of the log. */
export const droppedLogMs = 500
/** How long `join` waits for the next content that comes by mail. */
export const contentWaitMs = 10_000

assert(offersOfPeerMax * 2 <= offersMax, 'one peer must leave room for others')

/** How long after a failed write the file of a vault is opened again. */
export const reopenMs = 500

/** How long the first permit for a connected agent waits to learn whether that agent refuses vaults, in ms. */
export const offerProbeMs = 2000
