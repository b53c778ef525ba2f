// How far a recovery lets the logs of an agent count. A removed owner may have sealed changes with a key that
// no member has got. Those stay dropped, or they would replace values with ones that no member can read.

import type { AgentId } from '@myelin/identity'
import type { SeenBatch } from '../batches/batch.ts'
import type { Cut } from '../rights/permits.ts'
import { type Copy, changesOf } from './clean-plan.ts'
import { predecessorOf } from './logs.ts'
import { batchesAfter } from './stored-batches.ts'

export function recoverableCuts(copy: Copy, agent: AgentId): readonly Cut[] {
  const { logs } = copy.replica
  const own = logs.all().filter(({ writer }) => logs.agentOf(writer) === agent)
  const ends = own.flatMap(({ number, writer, instance }) =>
    logs.endsOf(number).map(({ seq, id }) => ({ writer, instance, seq, id })),
  )
  return readableHeads(copy, ends).map(({ instance, seq, id }) => ({ instance, seq, id }))
}

/** Moves each head back to the batch before the first dropped one whose key is missing. */
export function readableHeads(
  { replica, store }: Copy,
  heads: readonly SeenBatch[],
): readonly SeenBatch[] {
  const { logs, entries, neededKey } = replica
  return [...Map.groupBy(heads, (one) => logs.find(one))].flatMap(([log, ofLog]) => {
    if (log === undefined) return ofLog
    let cuts = ofLog
    for (const [batch, head] of batchesAfter(store, log.number, 0)) {
      const isDropped =
        changesOf(batch).length > 0 && replica.verdicts.droppedIn(batch, head) !== undefined
      const opens = (): boolean => entries.opens(batch.place)
      if (!isDropped || !neededKey.lacksKeyOf(head.epoch, opens)) continue
      const kept = cuts.filter((cut) => !replica.verdicts.leadsTo(batch, cut))
      const before = kept.length < cuts.length ? predecessorOf(head) : undefined
      cuts = before === undefined ? kept : [...kept, before]
    }
    return cuts
  })
}
