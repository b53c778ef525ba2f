// Changes as programs see them: with their value and writer.

import { type AgentId, agentIdOf } from '@myelin/identity'
import { decodeHead } from './batches/batch.ts'
import type { ChangeKind } from './batches/content.ts'
import { withSource } from './batches/foreign-values.ts'
import { decodeValue } from './entry-value.ts'
import { VaultError } from './errors.ts'
import type { StoredBatch, VaultStore } from './ports.ts'
import type { Copy } from './replica/clean-plan.ts'
import { type ConflictReason, findConflicts } from './replica/conflicts.ts'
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

/** A change that does not show, although no writer has replaced it knowingly. */
export interface VaultConflict extends VaultChange {
  /** `concurrent`: a change has won whose writer had not seen it. `revoked`: its writer's right had ended. */
  readonly reason: ConflictReason
}

/** The changes in the last `count` batches, the latest first. */
export function latestChanges(copy: Copy, count: number): readonly VaultChange[] {
  const { size } = copy.store
  const changes = copy.replica.entries.changesIn(Math.max(1, size - count + 1), size)
  return describeCounting(copy, changes).toReversed()
}

/** The changes of an entry, the oldest first. */
export function historyOf(copy: Copy, key: string): readonly VaultChange[] {
  return describeCounting(copy, copy.replica.entries.history(key))
}

export function conflictsBelow(copy: Copy, prefix: string): readonly VaultConflict[] {
  return findConflicts(copy)
    .filter(({ change }) => change.key.startsWith(prefix))
    .map(({ change, reason }) => Object.assign(describeChange(change, copy.store), { reason }))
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

function describeCounting(
  { replica, store }: Copy,
  changes: readonly PlacedChange[],
): VaultChange[] {
  const counting = changes.filter((change) => replica.verdicts.counts(change))
  return counting.map((change) => describeChange(change, store))
}
