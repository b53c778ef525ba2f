// Round trips of a bare session with the processor time of both ends, and the same without polling.

import { pollingVeto } from '@myelin/transport'
import { type Party, type RoundTripTask, roundTrips } from './contests.ts'
import { type Contest, costOf } from './harness.ts'
import { processorUsOf } from './peers/processor-time.ts'

/** The parties must have no third process. If `isSleeping`, this process does not poll. */
export function costedTrips(
  parties: readonly Party[],
  trips: number,
  task: RoundTripTask & { readonly isSleeping?: boolean },
): Contest {
  const contest = roundTrips(parties, trips, task)
  const contenders = contest.contenders.map(({ name, sample }, i) => {
    const usedUs = () => {
      const { user, system } = process.cpuUsage()
      return user + system + processorUsOf((parties[i] as Party).far.pid)
    }
    const costed = async () => {
      using _sleeping = task.isSleeping ? pollingVeto.raise() : undefined
      const beforeUs = usedUs()
      return [...(await sample()), (usedUs() - beforeUs) / trips]
    }
    return { name, sample: costed }
  })
  return { ...contest, metrics: [...contest.metrics, costOf(`${task.title}, p50`)], contenders }
}
