// The sites of a training as the dashboard lists them, and which of them are slow.

import { type Doing, doingOf, hasBudget, type SiteActivity } from '../learn/activity.ts'
import type { TrainingRecord, TrainingWorker } from '../learn/training-record.ts'

/** A slow site needs so many times as long as the others, and at least so much longer. */
const slowFactor = 1.5
const slowMsMin = 250
/** Some site is the last one in every round, so that alone is said only after a while. */
const awaitedMsMin = 1_000

export interface Site {
  readonly agent: string
  readonly name: string
  /** Undefined unless the coordinator runs. */
  readonly doing: Doing | undefined
  /** Undefined in the record of an earlier version. */
  readonly activity?: SiteActivity
  /** `ownMs` is missing if only its current task shows it. */
  readonly slow?: { readonly ownMs?: number; readonly othersMs: number } | undefined
  /** Whether it is the only one that the round still waits for. */
  readonly isAwaited?: boolean
}

const earlierDoings: Record<TrainingWorker['state'], Doing> = {
  idle: 'waiting',
  busy: 'training',
  away: 'absent',
  'sent away': 'left out',
}

/** The slowest first, and then by name. */
export function sitesOf(record: TrainingRecord, isLive: boolean, nowMs: number): Site[] {
  const { activity, workers, options } = record
  if (activity === undefined)
    return workers.map(({ agent, name, state }) => ({
      agent,
      name,
      doing: isLive ? earlierDoings[state] : undefined,
    }))
  const names = new Map(workers.map(({ agent, name }) => [agent, name]))
  const namesakes = Map.groupBy(activity.sites, ({ agent }) => names.get(agent))
  const busy = isLive ? activity.sites.filter(({ task }) => task !== undefined) : []
  // With fedbuff, a round goes on without its last sites.
  const last = busy.length === 1 && options.strategy !== 'fedbuff' ? busy[0] : undefined
  const paces = new Map(activity.sites.map((site) => [site, paceOf(site)]))
  const sites = activity.sites.map((site): Site => {
    const name = names.get(site.agent) ?? ''
    const isPlain = name !== '' && namesakes.get(name)?.length === 1
    const busyMs = busy.includes(site) ? nowMs - (site.task?.sinceMs ?? nowMs) : 0
    const othersMs = median([...paces].flatMap(([one, ms]) => (one === site ? [] : (ms ?? []))))
    const doing = isLive ? doingOf(site) : undefined
    const isJudged = othersMs !== undefined && !hasBudget(record) && doing !== 'absent'
    // What delays many sites at once is not the fault of one.
    const lagMs = 2 * busy.length <= activity.sites.length ? busyMs : 0
    return {
      agent: site.agent,
      activity: site,
      doing,
      name: isPlain ? name : `${name} …${site.agent.slice(-6)}`.trimStart(),
      slow: isJudged ? slowness(median(site.timesMs), lagMs, othersMs) : undefined,
      isAwaited: site === last && activity.sites.length > 1 && busyMs >= awaitedMsMin,
    }
  })
  const rank = ({ slow }: Site) => (slow === undefined ? 0 : (slow.ownMs ?? 1))
  return sites.sort(
    (a, b) => rank(b) - rank(a) || a.name.localeCompare(b.name, 'en', { numeric: true }),
  )
}

/** The lower one of an even number. */
export function median(values: readonly number[]): number | undefined {
  return values.toSorted((a, b) => a - b)[(values.length - 1) >> 1]
}

/** In the first round, what a site has needed so far. */
function paceOf({ timesMs, round, task }: SiteActivity): number | undefined {
  return median(timesMs) ?? (round.done > 0 && task === undefined ? round.workedMs : undefined)
}

function slowness(ownMs: number | undefined, lagMs: number, othersMs: number): Site['slow'] {
  const limitMs = Math.max(slowFactor * othersMs, othersMs + slowMsMin)
  if (ownMs !== undefined && ownMs >= limitMs) return { ownMs, othersMs }
  return lagMs >= Math.max(limitMs, awaitedMsMin) ? { othersMs } : undefined
}
