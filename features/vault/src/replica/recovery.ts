// How far a recovery lets the logs of an agent count. A removed owner may have sealed changes with a key that
// no member has got. Those stay dropped, or they would replace values with ones that no member can read.

import type { AgentId } from '@myelin/identity'
import type { Cut } from '../rights/permits.ts'
import { type Copy, changesOf } from './clean-plan.ts'
import { predecessorOf } from './logs.ts'
import { batchesAfter } from './stored-batches.ts'

export function recoverableCuts({ replica, store }: Copy, agent: AgentId): readonly Cut[] {
  const { logs, entries, neededKey } = replica
  const own = logs.all().filter(({ writer }) => logs.agentOf(writer) === agent)
  return own.flatMap(({ number, instance }) => {
    let cuts: readonly Cut[] = logs.endsOf(number).map(({ seq, id }) => ({ instance, seq, id }))
    for (const [batch, head] of batchesAfter(store, number, 0)) {
      const isDropped = changesOf(batch).length > 0 && replica.droppedIn(batch, head) !== undefined
      const opens = (): boolean => entries.opens(batch.place)
      if (!isDropped || !neededKey.lacksKeyOf(head.epoch, opens)) continue
      const kept = cuts.filter((cut) => !replica.leadsTo(batch, cut))
      const before = kept.length < cuts.length ? predecessorOf(head) : undefined
      cuts = before === undefined ? kept : [...kept, { instance, seq: before.seq, id: before.id }]
    }
    return cuts
  })
}
