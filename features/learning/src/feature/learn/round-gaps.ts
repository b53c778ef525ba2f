// Says which rounds lack a worker, and why. Their figures are those of other data than the user expects.

import { printable } from '@myelin/command'
import type { RoundGaps } from '../../own-model/model-events.ts'
import type { TrainingLine } from '../swarm/events.ts'
import type { TrainingRecord } from './training-record.ts'

const reasonLengthMax = 300

/** What to say at once about a line of the coordinator. */
export function gapNotes(record: TrainingRecord, line: TrainingLine): string[] {
  if (line.event !== 'swarm') return []
  const { swarm } = line
  if (swarm.kind === 'worker-silent') {
    const name = record.workers.find(({ agent }) => agent === swarm.worker)?.name ?? swarm.worker
    const minutes = Math.round(swarm.seconds / 60)
    return [`${printable(name, 60)} has had its task for ${minutes} min; the round waits for it`]
  }
  if (swarm.kind === 'changes-lost') {
    const tensor = JSON.stringify(printable(swarm.tensor, 200))
    const mend = 'give the first weights as 32-bit floats'
    return [`most changes of ${tensor} are too small for ${swarm.type}, and are lost; ${mend}`]
  }
  if (swarm.kind === 'warning') return [printable(swarm.text, 4 * reasonLengthMax)]
  if (swarm.kind === 'round-repeated')
    return [printable(`round ${swarm.round} begins again: ${swarm.reason}`, reasonLengthMax)]
  if (swarm.kind === 'budget-spent')
    return ['the training ends early, since another round would exceed its privacy budget']
  if (swarm.kind !== 'model-measured') return []
  const { round, missing } = swarm
  return missing === undefined ? [] : [gapText(record, round, missing)]
}

/** What to say about the whole training. */
export function gapSummary(record: TrainingRecord): string[] {
  const short = record.results.filter(({ missing }) => missing !== undefined)
  const last = short.at(-1)
  if (last?.missing === undefined) return []
  const others = short.length > 1 ? [`${short.length} rounds lack a worker; the last of them:`] : []
  return [...others, gapText(record, last.round, last.missing)]
}

function gapText({ workers }: TrainingRecord, round: number, gaps: RoundGaps): string {
  const counts = Object.entries({ update: gaps.updates, measurement: gaps.measurements })
    .filter(([, count]) => count > 0)
    .map(([what, count]) => `${count} ${what}${count === 1 ? '' : 's'}`)
  const reasons = Object.entries(gaps.reasons).map(([agent, reason]) => {
    const name = workers.find((worker) => worker.agent === agent)?.name ?? agent
    return printable(`${name} ${reason}`, reasonLengthMax)
  })
  const why = reasons.join('; ') || 'not all workers have joined'
  return `round ${round} lacks ${counts.join(' and ')}: ${why}`
}
