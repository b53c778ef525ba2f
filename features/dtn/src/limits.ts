// The limits of this package.

import { assert, kib, mib } from '@myelin/base'

/** Size of one encoded bundle, in bytes. */
export const bundleBytesMax = 16 * mib
/** Blocks of one bundle, including the payload and without the primary block. */
export const blocksMax = 64
/** Size of an endpoint's scheme-specific part, in bytes. */
export const endpointBytesMax = 1024

/** Blocks that one security block protects. */
export const securityTargetsMax = blocksMax
/** Parameters of a security block, and results for one of its targets. */
export const securityItemsMax = 16

assert(endpointBytesMax < 64 * kib, 'an endpoint fits into a node id of TCPCL')

/** Fragments of one bundle. */
export const fragmentsMax = 4096

/** Copies of one bundle in a network. */
export const bundleCopiesMax = 1024
/** Nodes whose predictability is remembered and shared. */
export const predictabilitiesMax = 1024
/** Bundles in the summary for neighbours, which contains the newest ones. */
export const summaryBundlesMax = 16_384

/** The default limits for what a node stores for others. */
export const storeDefaults = {
  bundlesMax: 100_000,
  bytesMax: 1024 * mib,
  /**
   * The share of both that one neighbour may use. Bundles from this node itself count as those of
   * one neighbour.
   */
  neighbourShareMax: 0.5,
  /** Longer lifetimes are reduced to this, so that the store cannot be filled permanently. */
  lifetimeMsMax: 30 * 24 * 3_600_000,
} as const
/** Bundles that were deleted and are remembered, so that none is accepted twice. */
export const knownBundlesMax = 250_000
/** How fast another node's clock may be. */
export const clockSkewMsMax = 3_600_000
/** Changes that wait for the disk. Above this, bundles are refused. */
export const changesPendingMax = 65_536
export const changesPendingBytesMax = 64 * mib
/** How long a node waits before it tries a failed store again. */
export const storeReopenMs = 1000
/** How often expired bundles are removed. */
export const expiryCheckMs = 60_000
/** After this number of checks, a neighbour is offered again what it has refused. */
export const refusedChecks = 10
/** Contacts at the same time. */
export const contactsMax = 1024
/** Bundles, and their bytes, that were sent to one neighbour and not confirmed. */
export const bundlesInFlightMax = 1024
export const bytesInFlightMax = 32 * mib
/** How long to wait for a neighbour's notice before sending. */
export const noticeWaitMs = 2_000
/**
 * How often a handler may fail for one bundle, and the delay after the first failure, which
 * doubles.
 */
export const deliveryAttemptsMax = 10
export const deliveryRetryMs = 1_000
/** Bundles that are being handled at the same time. */
export const deliveriesMax = 256
/** The default hop limit of a bundle. */
export const hopLimitDefault = 32

assert(bytesInFlightMax >= bundleBytesMax, 'one bundle does not exceed what may be in flight')
/** Status reports that a node sends per second, however many are requested. */
export const reportsPerSecondMax = 100

/** TCPCL: the size of one segment, and of the extensions of a session or transfer. */
export const tcpclSegmentBytesMax = mib
export const extensionItemsBytesMax = 4 * kib
export const tcpclNodeBytesMax = endpointBytesMax + 8
/** How long the contact header, TLS and the first message may take. */
export const tcpclContactMsMax = 15_000
export const tcpclKeepaliveS = 30
/** Bundles from one peer that wait for the disk. Above this, no more is read. */
export const transfersPendingMax = 2048
