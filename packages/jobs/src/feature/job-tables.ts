// What people see of the jobs in the dashboard. It shows no input or result.

import type { DashboardTable } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { isEnd, type JobStatus, jobStates, type QueueStatus } from '../backend.ts'
import { describeWait } from '../job.ts'
import type { Keeper } from '../keeper/keeper.ts'

const queuesMax = 50
const jobsMax = 10
const workersMax = 10
const reasonLengthMax = 200

type NameOf = (agent: AgentId) => string
type Row = DashboardTable['rows'][number]

export function jobTables(keeper: Keeper | undefined, nameOf: NameOf): readonly DashboardTable[] {
  const all = keeper?.queues() ?? []
  if (keeper === undefined || all.length === 0) return []
  const load = ({ waiting, running, dead }: QueueStatus) => waiting + running + dead
  const busiest = new Set(all.toSorted((a, b) => load(b) - load(a)).slice(0, queuesMax))
  const queues = all.filter((one) => busiest.has(one))
  const dead = queues
    .flatMap((one) => (one.dead > 0 ? keeper.latest(jobsMax, one.queue) : []))
    .sort((a, b) => (b.endedMs ?? 0) - (a.endedMs ?? 0))
    .slice(0, jobsMax)
  const rowsOf = (jobs: readonly JobStatus[]) => jobs.map((job) => jobRow(job, nameOf))
  const name =
    all.length > queuesMax ? `The busiest ${queuesMax} of ${all.length} queues` : 'Queues'
  return [
    { id: 'queues', name, rows: queues.map((queue) => queueRow(queue, nameOf)) },
    { id: 'recent', name: 'Recent jobs', rows: rowsOf(keeper.latest(jobsMax)) },
    { id: 'dead', name: 'Dead jobs', rows: rowsOf(dead) },
  ].filter(({ rows }) => rows.length > 0)
}

function queueRow(status: QueueStatus, nameOf: NameOf): Row {
  const counts = jobStates.flatMap((state) =>
    status[state] > 0 ? `${status[state]} ${state}` : [],
  )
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
