// What each worker has reported in a round. A mean can hide a small site at which the model fails.

import type { AgentId } from '@myelin/identity'
import { siteFiguresBytesMax, workerMetricsMax } from '../limits.ts'
import type { Member } from '../rounds/roster.ts'
import { isMetric } from './metric-means.ts'
import type { SiteFigures } from './model-events.ts'

/** Marks the metrics of a `busy` status that belong to the update after it. */
export const trainPrefix = 'train.'

export type Figures = Omit<SiteFigures, 'agent' | 'name'>

export function trainMetricsIn(metrics: Readonly<Record<string, number>>): Record<string, number> {
  const own = Object.entries(metrics)
    .filter(([name, value]) => name.startsWith(trainPrefix) && isMetric(value))
    .slice(0, workerMetricsMax)
  return Object.fromEntries(own.map(([name, value]) => [name.slice(trainPrefix.length), value]))
}

/** In the order of the roster. */
export function sitesOf(
  members: readonly Member[],
  ...steps: readonly (ReadonlyMap<AgentId, Figures> | undefined)[]
): SiteFigures[] {
  return members.flatMap(({ agent, name = '' }) => {
    const found = steps.flatMap((step) => step?.get(agent) ?? [])
    return found.length === 0 ? [] : [Object.assign({ agent, name }, ...found)]
  })
}

/** Workers choose how large their figures are, so only those of the latest rounds are kept. */
export function withRecentSites<Round extends { readonly sites?: unknown }>(
  rounds: readonly Round[],
): Round[] {
  let bytes = 0
  const trimmed = rounds.toReversed().map((round, at) => {
    bytes += round.sites === undefined ? 0 : JSON.stringify(round.sites).length
    if (at === 0 || bytes <= siteFiguresBytesMax) return round
    const { sites: _, ...rest } = round
    return rest as Round
  })
  return trimmed.reverse()
}
