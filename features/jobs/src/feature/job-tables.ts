// The jobs as tables, for programs that read the sections of the dashboard. They show questions, but no input or result.

import type { DashboardTable } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { isEnd, type JobStatus, jobStates, type QueueStatus, type RateLimit } from '../backend.ts'
import { describeWait } from '../describe-wait.ts'
import type { Overview, QueueLoad } from '../overview.ts'
import type { Jobs } from './agent-jobs.ts'
import { askingOf } from './asking-rows.ts'

const queuesMax = 50
const jobsMax = 10
/** The newest delayed jobs of all queues together, among which it looks for those that need an answer. */
const delayedMax = 200
const workersMax = 10
const reasonLengthMax = 200

type NameOf = (agent: AgentId) => string
type Row = DashboardTable['rows'][number]

export async function jobTables(
  overviews: readonly Overview[],
  nameOf: NameOf,
  jobs: Jobs,
): Promise<readonly DashboardTable[]> {
  const all = overviews.map(async (one, at) =>
    (await tablesOf(one, nameOf, jobs)).map(({ id, name, rows }) => ({
      id: at === 0 ? id : `${id}-${at}`,
      name: one.title === undefined ? name : `${name} in ${one.title}`,
      rows,
    })),
  )
  return (await Promise.all(all)).flat()
}

async function tablesOf(
  { queues: all, latest }: Overview,
  nameOf: NameOf,
  jobs: Jobs,
): Promise<readonly DashboardTable[]> {
  const load = ({ waiting, running, dead = 0 }: QueueLoad) => waiting + running + dead
  const busiest = new Set(all.toSorted((a, b) => load(b) - load(a)).slice(0, queuesMax))
  const queues = all.filter((one) => busiest.has(one))
  const dead = (
    await Promise.all(
      queues.map((one) => (one.dead ? latest(jobsMax, { queue: one.queue, state: 'dead' }) : [])),
    )
  )
    .flat()
    .sort((a, b) => (b.endedMs ?? 0) - (a.endedMs ?? 0))
    .slice(0, jobsMax)
  const rowsOf = (jobs: readonly JobStatus[]) => jobs.map((job) => jobRow(job, nameOf))
  const name =
    all.length > queuesMax ? `The busiest ${queuesMax} of ${all.length} queues` : 'Queues'
  return [
    {
      id: 'asking',
      name: 'Jobs that wait for a message',
      rows: await askingRows({ queues, latest }, nameOf, jobs),
    },
    { id: 'queues', name, rows: queues.map((queue) => queueRow(queue, nameOf)) },
    { id: 'recent', name: 'Recent jobs', rows: rowsOf(await latest(jobsMax)) },
    { id: 'dead', name: 'Dead jobs', rows: rowsOf(dead) },
  ].filter(({ rows }) => rows.length > 0)
}

async function askingRows(
  { queues, latest }: Overview,
  nameOf: NameOf,
  jobs: Jobs,
): Promise<readonly Row[]> {
  const sleepy = queues.filter(({ delayed }) => delayed)
  const total = sleepy.reduce((sum, { delayed = 0 }) => sum + delayed, 0)
  const shareOf = (delayed = 0): number => Math.ceil((delayedMax * delayed) / total)
  const delayed = await Promise.all(
    sleepy.map(({ queue, delayed }) => latest(shareOf(delayed), { queue, state: 'delayed' })),
  )
  const rows = delayed
    .flat()
    .map(async (job) =>
      (await askingOf(jobs, job)).map((asking) => ({ ...jobRow(job, nameOf), ...asking })),
    )
  return (await Promise.all(rows)).flat().slice(0, delayedMax)
}

function queueRow(status: QueueLoad, nameOf: NameOf): Row {
  const counts = jobStates.flatMap((state) => (status[state] ? `${status[state]} ${state}` : []))
  const minutes = Math.floor(status.oldestAgeMs / 60_000)
  if (minutes > 0) counts.push(`the oldest waiting job is ${minutes} min old`)
  if (status.rateLimit !== undefined) counts.push(rateText(status.rateLimit))
  if (status.isPaused) counts.unshift('paused')
  const workers = status.workers
    .slice(0, workersMax)
    .map((one) => `${nameOf(one.agent)} runs ${one.running} of ${one.concurrency}${remarkOn(one)}`)
  if (status.workers.length > workersMax) workers.push(`${status.workers.length - workersMax} more`)
  return {
    key: status.queue,
    value: counts.join(', ') || 'no jobs',
    by: workers.join(', ') || 'no worker',
  }
}

export function rateText({ starts, periodMs }: RateLimit): string {
  return `a limit of ${starts} in ${periodMs / 1000} s`
}

export function remarkOn({
  isFailing,
  isDraining,
  version,
}: QueueStatus['workers'][number]): string {
  const state = isDraining ? 'draining' : isFailing ? 'failing' : []
  const remarks = [version === undefined ? [] : `version ${version}`, state].flat()
  return remarks.length === 0 ? '' : ` (${remarks.join(', ')})`
}

function jobRow(job: JobStatus, nameOf: NameOf): Row {
  const { id, queue, state, error = '' } = job
  const end = state === 'dead' ? `dead: ${error}` : state
  const text = `${queue}: ${isEnd(state) ? end : describeWait(job)}`
  return {
    key: id,
    value: text.length > reasonLengthMax ? `${text.slice(0, reasonLengthMax)}…` : text,
    by: nameOf(job.worker ?? job.submitter),
    atMs: job.endedMs ?? job.startedMs ?? job.createdMs,
  }
}
