// Tells a caller that its mail is not delivered, because other content has used its idempotency key.

import { hexEncode } from '@myelin/base'
import { FabricError } from '@myelin/connections'
import type { Mail } from './ports.ts'
import type { ReceiptEntry } from './receipts.ts'

export function keyReused(id: Mail['id']): FabricError {
  const message = `the mail is not delivered, because mail ${hexEncode(id)} with other content has its idempotency key; give each mail its own key, and keep timestamps out of repeated payloads`
  return new FabricError('FABRIC_KEY_REUSED', message, { kind: 'usage' })
}

/** This is how a recipient confirms other content under a key that its sender has forgotten. */
export function isOfOtherContent({
  level,
  reason,
}: Pick<ReceiptEntry, 'level' | 'reason'>): boolean {
  return level === 'stored' && reason === 'duplicate'
}
