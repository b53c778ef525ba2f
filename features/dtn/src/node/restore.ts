// Restores the state of a node from its store.

import type { Clock, Logger } from '@myelin/base'
import type { BundleTable } from './bundle-table.ts'
import { examineBundle } from './examination.ts'
import { heldOf } from './held-bundle.ts'
import type { BundleStore, KnownBundle } from './ports.ts'

export interface RestoreParts {
  readonly clock: Clock
  readonly logger: Logger
  readonly store: BundleStore
  readonly lifetimeMsMax: number
  readonly hasClock?: boolean
}

/** Fills the table. Returns stored bundles that are not needed any more and can be deleted. */
export function restoreBundles(
  table: BundleTable,
  { clock, logger, store, lifetimeMsMax, hasClock = true }: RestoreParts,
): readonly KnownBundle[] {
  const lost: KnownBundle[] = []
  for (const known of store.known()) table.remember(known)
  for (const { id, bytes, arrivedMs, copies, from } of store.kept()) {
    // This uses the time of its arrival, for which the age in the bundle is correct.
    const examined = examineBundle(bytes, arrivedMs, { lifetimeMsMax, hasClock })
    if (!examined.ok) {
      logger.log('warn', 'stored-bundle-refused', { id, reason: examined.fault })
      lost.push({ id, untilMs: clock.wallMs() })
      continue
    }
    const { bundle, expiresMs } = examined.value
    const rest = { id, bytes: bytes.length, arrivedMs, expiresMs, from, copies }
    table.add(heldOf(bundle, rest))
  }
  return lost
}
