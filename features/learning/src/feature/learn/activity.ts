// What the sites of a training do and how long they take, as the coordinator sees it on its own clock. It holds nothing
// of a single site's data. With a privacy budget it keeps no times of ended tasks, because those depend on the data.

import type { ModelEvent } from '../../own-model/model-events.ts'
import type { SwarmEvent, Turn } from '../../rounds/events.ts'
import type { TrainingLine } from '../swarm/events.ts'

export const timedRoundsMax = 5
const reasonLengthMax = 200
/** A worker without a home is a new site after each start. */
const sitesMax = 1024

type Work = 'training' | 'measuring' | 'computing' | 'summing'
type Fault = 'no result' | 'left out'
export type Doing = Work | Fault | 'receiving' | 'sending' | 'waiting' | 'absent'

interface Task {
  readonly id?: string
  readonly work: Work
  readonly sinceMs: number
  transfer?: 'receiving' | 'sending' | undefined
  /** From 0 to 1, of the transfer if there is one. */
  progress?: number | undefined
}

export interface SiteActivity {
  readonly agent: string
  /** When `doingOf` last changed. */
  sinceMs: number
  isAbsent?: boolean
  task?: Task | undefined
  fault?: { readonly kind: Fault; readonly reason: string } | undefined
  /** Its tasks that have ended in the current round. */
  round: { workedMs: number; done: number; failed: number }
  /** The round of its last update of digits, until it has reported the loss. */
  updatedRound?: number | undefined
  timesMs: number[]
  missed: number
}

export interface Activity {
  /** The round that is in progress. */
  current?: { readonly round: number; readonly sinceMs: number } | undefined
  rounds: { readonly round: number; tookMs?: number; lossSum?: number; losses?: number }[]
  sites: SiteActivity[]
}

/** The part of a training's record that is needed here. */
interface Recorded {
  readonly activity?: Activity
  readonly options: { readonly epsilon?: string | undefined }
  readonly epsilon?: number
}

/** After a restart, no site is there until it is heard again. */
export function resumedActivity(before: Activity | undefined, nowMs: number): Activity {
  const sites = (before?.sites ?? []).map(({ agent, timesMs, missed }) => ({
    ...newSite(agent, nowMs),
    isAbsent: true,
    timesMs,
    missed,
  }))
  return { rounds: before?.rounds ?? [], sites }
}

export function doingOf({ isAbsent, task, fault }: SiteActivity): Doing {
  if (fault?.kind === 'left out') return fault.kind
  return isAbsent ? 'absent' : (task?.transfer ?? task?.work ?? fault?.kind ?? 'waiting')
}

export function hasBudget({ options, epsilon }: Recorded): boolean {
  return (options.epsilon ?? epsilon) !== undefined
}

export function enterActivity(record: Recorded, line: TrainingLine, nowMs: number): void {
  const { activity } = record
  if (activity === undefined) return
  // Standby coordinators and a second server connect too, so this alone makes no site.
  if (line.event === 'connected' && activity.sites.some(({ agent }) => agent === line.agent))
    change(record, line.agent, nowMs, (site) => Object.assign(site, { isAbsent: false }))
  if (line.event !== 'swarm') return
  const event = line.swarm as SwarmEvent | ModelEvent
  if ('worker' in event)
    change(record, event.worker, nowMs, (site) => enterOfSite(activity, site, event, nowMs))
  else if (event.kind === 'round-started') beginRound(activity, event.round, nowMs)
  else if (event.kind === 'round-finished' || event.kind === 'model-measured')
    endRound(activity, event, { nowMs, isTimed: !hasBudget(record) })
  else if (event.kind === 'task-expired')
    for (const { agent, task } of activity.sites)
      if (event.freed.includes(task?.id ?? ''))
        change(record, agent, nowMs, (site) => fail(site, 'no result', 'took too long'))
}

export function enterTurn(record: Recorded, turn: Turn, nowMs: number): void {
  const { activity } = record
  const { worker, is, reason = '' } = turn
  if (activity === undefined) return
  if (is === 'absent' && !activity.sites.some(({ agent }) => agent === worker)) return
  change(record, worker, nowMs, (site) => {
    if (is === 'absent') site.isAbsent = true
    else if (is === 'done') finish(site, nowMs)
    else if (is === 'no result' || is === 'left out') fail(site, is, reason)
    else begin(site, { work: is, sinceMs: nowMs })
  })
}

function enterOfSite(
  activity: Activity,
  site: SiteActivity,
  event: SwarmEvent | ModelEvent,
  nowMs: number,
): void {
  const { task } = site
  if (event.kind === 'worker-registered') Object.assign(site, { isAbsent: false, fault: undefined })
  else if (event.kind === 'worker-lost') Object.assign(site, { isAbsent: true, task: undefined })
  else if (event.kind === 'member-dropped') fail(site, 'no result', event.reason)
  else if (event.kind === 'update-rejected') fail(site, 'left out', event.detail ?? event.reason)
  else if (event.kind === 'task-assigned')
    begin(site, { id: event.taskId, work: workOf(event.taskId), sinceMs: nowMs })
  else if (event.kind === 'update-accepted' && task?.id === event.taskId) {
    finish(site, nowMs)
    site.updatedRound = event.round
  } else if (event.kind === 'transfer' && task !== undefined) {
    const way = event.direction === 'down' ? 'receiving' : 'sending'
    const isReceived = way === 'receiving' && event.bytes === event.total
    task.transfer = isReceived ? undefined : way
    task.progress = isReceived ? undefined : event.bytes / event.total
  } else if (event.kind === 'status') {
    const { state, progress, metrics } = event.status
    if (task !== undefined && state === 'busy' && task.transfer === undefined)
      task.progress = progress
    if (state !== 'done' || site.updatedRound === undefined) return
    addLoss(activity, site.updatedRound, metrics?.loss)
    site.updatedRound = undefined
  }
}

/** The coordinator names its tasks `round-3-evaluate-1`, and so on. */
function workOf(taskId: string): Work {
  if (taskId.includes('-evaluate-')) return 'measuring'
  return taskId.includes('-sum-') ? 'summing' : 'training'
}

function begin(site: SiteActivity, task: Task): void {
  Object.assign(site, { task, fault: undefined })
}

function finish(site: SiteActivity, nowMs: number): void {
  site.round.workedMs += Math.max(0, nowMs - (site.task?.sinceMs ?? nowMs))
  site.round.done += 1
  site.task = undefined
}

function fail(site: SiteActivity, kind: Fault, reason: string): void {
  site.round.failed += 1
  site.task = undefined
  if (site.fault?.kind !== 'left out')
    site.fault = { kind, reason: reason.slice(0, reasonLengthMax) }
}

function addLoss(activity: Activity, round: number, loss: number | undefined): void {
  const entry = activity.rounds.findLast((one) => one.round === round)
  if (entry === undefined || loss === undefined || !Number.isFinite(loss)) return
  entry.lossSum = (entry.lossSum ?? 0) + loss
  entry.losses = (entry.losses ?? 0) + 1
}

/** A round that is repeated keeps its start. */
function beginRound(activity: Activity, round: number, nowMs: number): void {
  if (activity.current?.round !== round) activity.current = { round, sinceMs: nowMs }
  activity.rounds = [...activity.rounds.filter((one) => one.round < round), { round }]
  for (const site of activity.sites) site.round = { workedMs: 0, done: 0, failed: 0 }
}

function endRound(
  activity: Activity,
  event: Extract<SwarmEvent | ModelEvent, { kind: 'round-finished' | 'model-measured' }>,
  { nowMs, isTimed }: { readonly nowMs: number; readonly isTimed: boolean },
): void {
  const [{ current }, entry] = [activity, activity.rounds.at(-1)]
  // After a restart, earlier rounds are reported again.
  if (current?.round !== event.round || entry === undefined) return
  entry.tookMs = Math.max(0, nowMs - current.sinceMs)
  activity.current = undefined
  for (const site of activity.sites) {
    const { workedMs, done, failed } = site.round
    const isLacking =
      event.kind === 'round-finished'
        ? site.task === undefined
        : Object.hasOwn(event.missing?.reasons ?? {}, site.agent)
    if (isLacking && (done === 0 || failed > 0)) site.missed += 1
    else if (isTimed && done > 0) site.timesMs = [...site.timesMs, workedMs].slice(-timedRoundsMax)
  }
}

function change(
  record: Recorded,
  agent: string,
  nowMs: number,
  apply: (site: SiteActivity) => unknown,
): void {
  const sites = record.activity?.sites ?? []
  let site = sites.find((one) => one.agent === agent)
  if (site === undefined) {
    const gone = sites.length < sitesMax ? -1 : sites.findIndex(({ isAbsent }) => isAbsent)
    if (gone >= 0) sites.splice(gone, 1)
    site = newSite(agent, nowMs)
    sites.push(site)
  }
  const before = doingOf(site)
  apply(site)
  if (doingOf(site) !== before) site.sinceMs = nowMs
  if (!hasBudget(record)) return
  // How long a site works depends on its data, so all its times are the start of the round.
  site.round.workedMs = 0
  site.sinceMs = record.activity?.current?.sinceMs ?? 0
  site.task &&= { ...site.task, sinceMs: site.sinceMs }
}

function newSite(agent: string, sinceMs: number): SiteActivity {
  return { agent, sinceMs, round: { workedMs: 0, done: 0, failed: 0 }, timesMs: [], missed: 0 }
}
