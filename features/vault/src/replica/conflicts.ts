// The changes that do not show although no writer has replaced them knowingly: those that have lost
// against a concurrent one, and those that a change of rights has dropped.

import { hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { BatchHead } from '../batches/batch.ts'
import type { Cell } from '../ports.ts'
import { cutsAfter } from '../rights/permissions.ts'
import { Causality } from './causality.ts'
import { type Copy, changesOf } from './clean-plan.ts'
import { headAt, isEndedBy } from './current-cells.ts'
import { type PlacedChange, slotOf } from './entries.ts'
import { batchesAfter, storedBatches, storedPositions } from './stored-batches.ts'

export type ConflictReason = 'concurrent' | 'revoked'

export interface Conflict {
  readonly change: PlacedChange
  readonly reason: ConflictReason
}

interface Loser {
  readonly cell: Cell
  readonly head: BatchHead
}

/** Reads the whole copy. The oldest is the first. */
export function findConflicts(copy: Copy): readonly Conflict[] {
  const { replica, store } = copy
  const positions = storedPositions(store)
  const causality = new Causality(replica.gaps)
  for (const [, head] of storedBatches(store, positions)) causality.add(head)
  // A checkpoint erases all that a winner had seen by a head which is gone.
  const had = (later: BatchHead, earlier: BatchHead) =>
    replica.gaps.hasCheckpoint ? causality.names(later, earlier) : causality.had(later, earlier)
  const dropped: Cell[] = []
  /** By name and slot of the entry, and for values by their log, in which the last has replaced the others. */
  const losers = new Map<string, Map<number, Loser>>()
  for (const [batch, head] of storedBatches(store, positions)) {
    const { log, place: position } = batch
    const isDropped = replica.verdicts.droppedIn(batch, head)
    for (const [at, mark] of changesOf(batch).entries()) {
      const slot = slotOf(mark, log, position, at)
      const cell = { name: mark.name, slot, stamp: head.stamp, place: position, at }
      if (isDropped?.(at)) dropped.push(cell)
      const value = slot > 0 ? undefined : store.cell({ name: mark.name, slot: 0 })
      if (value === undefined || value.place === position) continue
      if ((slot < 0 && !isEndedBy(store, cell, value)) || !replica.verdicts.isMerged(batch, at))
        continue
      const winner = headAt(store, value.place)
      if (winner === undefined || had(winner, head)) continue
      const ofEntry = losers.get(hexEncode(mark.name)) ?? new Map<number, Loser>()
      losers.set(hexEncode(mark.name), ofEntry.set(slot || log, { cell, head }))
    }
  }
  const lost = [...losers.values()].flatMap((ofEntry) => {
    const values = [...ofEntry.values()].filter(({ cell }) => cell.slot === 0)
    const isReplaced = (one: Loser) =>
      values.some((other) => other !== one && had(other.head, one.head))
    return [...ofEntry.values()].filter((one) => !isReplaced(one)).map(({ cell }) => cell)
  })
  const open = (reason: ConflictReason) => (cell: Cell) => {
    const change = replica.entries.changeOf(cell)
    return change === undefined ? [] : [{ change, reason }]
  }
  const differs = ({ change: { key, kind } }: Conflict) =>
    kind !== 'delete' || replica.entries.changesOf(key).some((one) => one.kind !== 'delete')
  const all = [
    ...lost.flatMap(open('concurrent')).filter(differs),
    ...dropped.flatMap(open('revoked')),
  ]
  return all.sort((a, b) => a.change.cell.stamp - b.change.cell.stamp)
}

/** How many changes of each agent were dropped by a change of rights, and are still here. It reads only those. */
export function countDropped({ replica, store, permissions }: Copy): ReadonlyMap<AgentId, number> {
  const counts = new Map<AgentId, number>()
  for (const { number, writer, instance } of replica.logs.all()) {
    const agent = replica.logs.agentOf(writer)
    if (!permissions.hasNamed(agent)) continue
    const positions = new Set<number>()
    const permits = permissions.of(agent)
    // Each permit concerns the batches behind its cut whose writer did not know it.
    for (const permit of permits.length === 0 ? [undefined] : permits) {
      const cuts = permit ? cutsAfter(permit, { instance, seq: 0 }) : []
      const after = cuts.length === 0 ? 0 : Math.min(...cuts.map(({ seq }) => seq))
      for (const [batch, head] of batchesAfter(store, number, after)) {
        if (head.permits >= (permit?.version ?? Infinity) && !permissions.hasEqualVersions) break
        positions.add(batch.place)
      }
    }
    for (const [batch, head] of storedBatches(store, [...positions])) {
      const isDropped = replica.verdicts.droppedIn(batch, head)
      const isHere = (at: number) => replica.entries.changeAt(batch.place, at) !== undefined
      const count = isDropped
        ? changesOf(batch).filter((_, at) => isDropped(at) && isHere(at)).length
        : 0
      if (count > 0) counts.set(agent, (counts.get(agent) ?? 0) + count)
    }
  }
  return counts
}
