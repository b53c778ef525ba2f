// Says which workers have given no result, and why.

import type { AgentId } from '@myelin/identity'
import { LearningError } from '../errors.ts'
import type { Member } from '../rounds/roster.ts'

const reasonsShownMax = 3
const namesShownMax = 5

export type Reasons = Iterable<readonly [AgentId, string]>

export function failure(what: string, reasons: Reasons, members: readonly Member[]): LearningError {
  const why = reasonsText(reasons, members) || 'start the workers, and then the training again'
  return new LearningError('LEARNING_SWARM_FAILED', `${what}: ${why}`)
}

/** Such as `a worker has left (north, 12D3KooW…)`. */
export function reasonsText(reasons: Reasons, members: readonly Member[]): string {
  const nameOf = (id: AgentId) => {
    const name = members.find(({ agent }) => agent === id)?.name
    return name ? `${name}, ${id}` : id
  }
  const groups = [...Map.groupBy(reasons, ([, reason]) => reason)].slice(0, reasonsShownMax)
  const texts = groups.map(([reason, all]) => {
    const names = all.slice(0, namesShownMax).map(([id]) => nameOf(id))
    if (all.length > names.length) names.push(`${all.length - names.length} more`)
    return `a worker ${reason} (${names.join('; ')})`
  })
  return texts.join('; ')
}
