// What people see of the jobs in the dashboard. It shows no input or result.

import type { DashboardTable } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { isEnd, type JobStatus, jobStates, type QueueStatus } from '../backend.ts'
import { describeWait } from '../job.ts'
import type { Overview, QueueLoad } from '../overview.ts'

const queuesMax = 50
const jobsMax = 10
const workersMax = 10
const reasonLengthMax = 200

type NameOf = (agent: AgentId) => string
type Row = DashboardTable['rows'][number]

export async function jobTables(
  overviews: readonly Overview[],
  nameOf: NameOf,
): Promise<readonly DashboardTable[]> {
  const all = overviews.map(async (one, at) =>
    (await tablesOf(one, nameOf)).map(({ id, name, rows }) => ({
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
): Promise<readonly DashboardTable[]> {
  const load = ({ waiting, running, dead = 0 }: QueueLoad) => waiting + running + dead
  const busiest = new Set(all.toSorted((a, b) => load(b) - load(a)).slice(0, queuesMax))
  const queues = all.filter((one) => busiest.has(one))
  const dead = (
    await Promise.all(queues.map((one) => (one.dead ? latest(jobsMax, one.queue) : [])))
  )
    .flat()
    .sort((a, b) => (b.endedMs ?? 0) - (a.endedMs ?? 0))
    .slice(0, jobsMax)
  const rowsOf = (jobs: readonly JobStatus[]) => jobs.map((job) => jobRow(job, nameOf))
  const name =
    all.length > queuesMax ? `The busiest ${queuesMax} of ${all.length} queues` : 'Queues'
  return [
    { id: 'queues', name, rows: queues.map((queue) => queueRow(queue, nameOf)) },
    { id: 'recent', name: 'Recent jobs', rows: rowsOf(await latest(jobsMax)) },
    { id: 'dead', name: 'Dead jobs', rows: rowsOf(dead) },
  ].filter(({ rows }) => rows.length > 0)
}

function queueRow(status: QueueLoad, nameOf: NameOf): Row {
  const counts = jobStates.flatMap((state) => (status[state] ? `${status[state]} ${state}` : []))
  const minutes = Math.floor(status.oldestAgeMs / 60_000)
  if (minutes > 0) counts.push(`the oldest waiting job is ${minutes} min old`)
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

export function remarkOn({ isFailing, isDraining }: QueueStatus['workers'][number]): string {
  return isDraining ? ' (draining)' : isFailing ? ' (failing)' : ''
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
