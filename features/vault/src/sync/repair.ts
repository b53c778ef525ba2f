// Gets batches again that are damaged in this copy, or that came without values that are needed.

import { equalBytes } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Batch, SeenBatch } from '../batches/batch.ts'
import type { DamagedBatch, VaultStore } from '../ports.ts'
import type { Vault } from '../vault.ts'

export interface RepairParts {
  readonly vault: Vault
  readonly store: VaultStore
  /** Resolves with the batches that a member has after these heads, as far as they are genuine. */
  ask(member: AgentId, heads: readonly SeenBatch[]): Promise<readonly Batch[]>
}

/** Asks one member after the other. Returns what none of them had. */
export async function repairFrom(
  members: readonly AgentId[],
  damaged: readonly DamagedBatch[],
  parts: RepairParts,
): Promise<readonly DamagedBatch[]> {
  const { vault, store } = parts
  let left = damaged
  for (const member of members) {
    if (left.length === 0) break
    const batches = await parts.ask(member, headsBefore(left, parts))
    const found = (one: DamagedBatch) => batches.find((batch) => mends(batch, one, vault))
    store.write(() => {
      for (const one of left) {
        const batch = found(one)
        if (batch !== undefined) vault.replica.repair(one, batch)
      }
    })
    left = left.filter((one) => found(one) === undefined)
  }
  if (left.length < damaged.length) vault.replica.repaired()
  return left
}

function mends(batch: Batch, damaged: DamagedBatch, { replica }: Vault): boolean {
  const { valuesOf } = damaged
  if (valuesOf !== undefined)
    return equalBytes(batch.id, valuesOf) && replica.isCompletedBy(damaged.place ?? 0, batch)
  return replica.isAt(batch.head, damaged)
}

/** As if the logs ended before the damage. */
function headsBefore(
  damaged: readonly DamagedBatch[],
  { vault, store }: RepairParts,
): readonly SeenBatch[] {
  const { logs } = vault.replica
  return logs.heads().flatMap((head) => {
    const number = logs.find(head)?.number
    const numbers = damaged.filter(({ log }) => log === number).map(({ seq }) => seq)
    if (numbers.length === 0) return [head]
    const seq = Math.min(...numbers) - 1
    const [last] = number === undefined ? [] : store.find(number, seq)
    return last === undefined ? [] : [{ ...head, seq, id: last.id }]
  })
}
