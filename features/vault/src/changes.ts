// Changes as programs see them: with their value and writer.

import { type AgentId, agentIdOf } from '@myelin/identity'
import { decodeHead } from './batches/batch.ts'
import type { ChangeKind } from './batches/content.ts'
import { withSource } from './batches/foreign-values.ts'
import { decodeValue } from './entry-value.ts'
import { VaultError } from './errors.ts'
import type { StoredBatch, VaultStore } from './ports.ts'
import type { PlacedChange } from './replica/entries.ts'
import { wallMsOf } from './stamp.ts'

/** A change in the vault. */
export interface VaultChange {
  readonly key: string
  readonly kind: ChangeKind
  /** Undefined if it was deleted. For `add`, what its writer has added so far. */
  readonly value: unknown
  readonly by: AgentId
  readonly atMs: number
  /** Names its batch in this copy, for `receipt`. */
  readonly place: number
}

export function describeChange(
  change: PlacedChange,
  store: Pick<VaultStore, 'batch'>,
): VaultChange {
  const { key, kind, cell } = change
  const { head } = store.batch(cell.place) as StoredBatch
  const decoded = decodeHead(head)
  if (!decoded.ok) throw new VaultError('VAULT_STORE', 'a batch of the vault is damaged')
  const described = {
    key,
    kind,
    value: decodeValue(change),
    by: agentIdOf(decoded.value.writer),
    atMs: wallMsOf(cell.stamp),
    place: cell.place,
  }
  return withSource(described, [change])
}
