// What a bundle node needs: a durable store, and links to neighbours.

import type { Endpoint } from '../bundle/endpoint.ts'

/**
 * Consists of a bundle's source, creation time and sequence number, and for a fragment its place.
 * It is unique while the bundle exists.
 */
export type BundleId = string

/** A stored bundle. */
export interface KeptBundle {
  readonly id: BundleId
  readonly bytes: Uint8Array
  /** When it arrived, as Unix time in ms. The age in the bundle is that at this time. */
  readonly arrivedMs: number
  /** The copies that this node may still create. */
  readonly copies: number
  /** The neighbour that has sent it; this node's own id for its own bundles. */
  readonly from: Endpoint
}

/** A deleted bundle that is remembered. */
export interface KnownBundle {
  readonly id: BundleId
  /** How long it is remembered, so that it is not accepted again, as Unix time in ms. */
  readonly untilMs: number
}

/** Changes of the store. */
export interface StoreChanges {
  readonly keep: readonly KeptBundle[]
  readonly copies: readonly Pick<KeptBundle, 'id' | 'copies'>[]
  /** Bundles to delete, whose ids are remembered. */
  readonly drop: readonly KnownBundle[]
  /** Ids that need not be remembered any more. */
  readonly forget: readonly BundleId[]
}

/** Stores the bundles of one node. */
export interface BundleStore {
  /** Returns all stored bundles in the order of their arrival. */
  kept(): Iterable<KeptBundle>
  known(): Iterable<KnownBundle>
  read(id: BundleId): Uint8Array | undefined
  /**
   * Makes all changes or none, in the order of the calls. Resolves when they are durable. After a
   * failed commit all later ones fail too, because the content of the disk is unknown until the
   * store is opened again.
   */
  commit(changes: StoreChanges): Promise<void>
  /**
   * Opens the store again after a failed commit. Throws as long as it cannot continue. Its content
   * can be read all the time. A store without this method does not recover.
   */
  reopen?(): void
}

/**
 * `taken`: the neighbour has stored it durably. `sent`: it is unknown whether it has arrived.
 * `refused`: the neighbour does not accept this bundle.
 */
export type LinkOutcome = 'taken' | 'sent' | 'refused'

/** A connection to a neighbour, while there is contact. */
export interface BundleLink {
  /** The neighbour's id, as `nodeOf` returns it. */
  readonly neighbour: Endpoint
  /** Longer bundles are fragmented. */
  readonly bundleBytesMax: number
  /**
   * Set for a slow link that many share, such as a radio. It takes one bundle at a time, and none
   * whose destination a better link reaches.
   */
  readonly narrow?: {
    /** Longer bundles wait for another link. */
    readonly wholeBytesMax: number
    /** How many of its bundles the node tells the neighbour about. */
    readonly summaryBundlesMax: number
  }
  /**
   * What a bundle of this size costs on the link; 0 by default. Of the links to its destination, a
   * bundle takes one with the lowest score.
   */
  score?(bytes: number): number
  /** Rejects when the contact has ended. The bytes belong to the link. */
  send(bundle: Uint8Array): Promise<LinkOutcome>
}
