// A checkpoint erases a value because a newer one has replaced it. If another owner, not knowing that, ends
// the right of the newer one's writer, both would be gone. So an owner lets count what the checkpoint had.

import { keyOf, type SeenBatch } from '../batches/batch.ts'
import type { StoredBatch } from '../ports.ts'
import { cutsAfter } from '../rights/permissions.ts'
import type { Permit } from '../rights/permits.ts'
import type { Copy } from './clean-plan.ts'
import { countDropped } from './conflicts.ts'
import { headAt } from './current-cells.ts'
import { readableHeads } from './recovery.ts'

export function sparingGrants(copy: Copy): readonly Pick<Permit, 'agent' | 'rules' | 'spares'>[] {
  const { replica, permissions } = copy
  const { gaps, checkpoints, logs } = replica
  if (!gaps.hasCheckpoint || checkpoints.isPending) return []
  const dropped = countDropped(copy)
  const grants = (heads: readonly SeenBatch[]) => {
    const hadBatch = ({ log, seq }: StoredBatch) =>
      heads.some((head) => head.seq >= seq && keyOf(head) === logs.keyOf(log))
    const batches = dropped.size === 0 ? [] : replica.permits.batches()
    // A permit that was withdrawn and written again is in two batches.
    const had = new Set(
      batches
        .filter(hadBatch)
        .flatMap((one) => replica.permits.in(one))
        .map(({ name }) => name),
    )
    return [...dropped.keys()].flatMap((agent) => {
      const own = heads.filter(({ writer }) => logs.agentOf(writer) === agent)
      const cuts = readableHeads(copy, own)
      const rules = permissions.of(agent).at(-1)?.rules ?? []
      const isCutOff = (permit: Permit, cut: SeenBatch) =>
        permissions.cutsOf(permit).every((one) => cutsAfter(one, cut).length === 0) &&
        (knownPermits(cut) < permit.version || permissions.hasEqualVersions)
      return permissions
        .of(agent)
        .filter((permit) => !had.has(permit.name) && cuts.some((cut) => isCutOff(permit, cut)))
        .map(({ version }) => ({ agent, rules, spares: { version, cuts } }))
    })
  }
  const knownPermits = ({ seq, ...named }: SeenBatch) => {
    const [batch] = copy.store.find(logs.find(named)?.number ?? 0, seq)
    return (batch && headAt(copy.store, batch.place)?.permits) ?? Infinity
  }
  return gaps.signed.flatMap(({ checkpoint }) => grants(checkpoint?.heads ?? []))
}
