// What a restore finds when it compares a backup with its original.

import type { Store } from '@myelin/base'

export interface CarriedOver {
  /** The number of restrictions that were carried over. */
  readonly count: number
  /** Differences that the owner must judge before any peer is served, in sentences. */
  readonly doubts: readonly string[]
  /** Other steps for the owner. */
  readonly notes: readonly string[]
}

export interface Comparison {
  /** That of the restored home. */
  readonly store: Store
  /** It is only read. */
  readonly original: Store
  /** The agents and issuers that have lost rights so far. */
  readonly changed: Set<string>
  readonly doubts: string[]
}
