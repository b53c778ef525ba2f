// A request to send data, and the bundle that is created from it.

import type { Bundle } from '../bundle/bundle.ts'
import { createBundle } from '../bundle/create-bundle.ts'
import type { Endpoint } from '../bundle/endpoint.ts'
import type { CreationTimestamp } from '../bundle/primary-block.ts'
import { hopLimitDefault } from '../limits.ts'

/** What to send. */
export interface OutgoingBundle {
  readonly destination: Endpoint
  /** An endpoint of this node. The default is the node itself. */
  readonly source?: Endpoint
  readonly payload: Uint8Array
  /** How long the bundle is valid, in ms. */
  readonly lifetimeMs: number
  /** How many nodes may forward the bundle; 32 by default. */
  readonly hopLimit?: number
  /** A combination of `bundleFlags`, mainly for requesting reports. */
  readonly flags?: number
  /** Adds security blocks. */
  readonly protect?: (bundle: Bundle) => Bundle
}

export function outgoingBundle(
  outgoing: OutgoingBundle,
  node: Endpoint,
  created: CreationTimestamp,
): Bundle {
  const { source = node, hopLimit = hopLimitDefault, protect = (bundle) => bundle } = outgoing
  const { destination, lifetimeMs, payload, flags = 0 } = outgoing
  const extensions = { ageMs: 0, hops: { limit: hopLimit, count: 0 } }
  const rest = { destination, created, lifetimeMs, flags, payload, extensions }
  return protect(createBundle({ source, reportTo: source, ...rest }))
}
