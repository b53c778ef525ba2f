// The options of a bundle node.

import type { Clock, Logger, Random } from '@myelin/base'
import type { SecurityKeys } from '../bpsec/security-block.ts'
import type { Endpoint } from '../bundle/endpoint.ts'
import type { StatusReport } from '../bundle/status-report.ts'
import type { Router } from '../routing/router.ts'
import type { StoreLimits } from './bundle-table.ts'
import type { BundleStore } from './ports.ts'

/** The options of a bundle node. */
export interface BundleNodeOptions {
  /** The id of this node, as `nodeOf` returns it: `dtn://rover/`. */
  readonly node: Endpoint
  readonly clock: Clock
  readonly random: Random
  readonly logger?: Logger
  readonly store: BundleStore
  readonly router: Router
  /** The keys of nodes that protect bundles for this one. */
  readonly keys?: SecurityKeys
  readonly limits?: Partial<StoreLimits>
  /** Set this to false if the clock may be wrong. Then only the age in the bundles counts. */
  readonly hasClock?: boolean
  /** Called for status reports about bundles of this node. */
  readonly reported?: (report: StatusReport) => void
}
