// The queues of this agent and of its brokers as metrics.

import { jobStates } from '../backend.ts'
import { queuesMax } from '../limits.ts'
import type { Overview, QueueLoad } from '../overview.ts'
import type { JobsHost } from './host.ts'

/** An agent registers a metric once, also if the feature is ended and opened again. */
const sources = new WeakMap<object, () => readonly Overview[]>()

export function measureQueues(
  metrics: JobsHost['metrics'],
  overviews: () => readonly Overview[],
): void {
  const isRegistered = sources.has(metrics)
  sources.set(metrics, overviews)
  if (isRegistered) return
  const queues = (): readonly QueueLoad[] =>
    sources
      .get(metrics)?.()
      .flatMap((one) => one.queues) ?? []
  const labels = ['queue']
  const jobs = {
    name: 'myelin_jobs',
    help: 'Jobs that this agent or its broker keeps.',
    labels: [...labels, 'state'],
    seriesMax: (queuesMax + 1) * jobStates.length,
  }
  metrics.read('gauge', jobs, function* () {
    for (const one of queues())
      for (const state of jobStates)
        if (one[state] !== undefined) yield [[one.queue, state], one[state]]
  })
  const workers = { name: 'myelin_job_workers', help: 'Workers of these queues.', labels }
  metrics.read('gauge', workers, () =>
    queues().map((one) => [[one.queue], one.workers.length] as const),
  )
  const oldest = {
    name: 'myelin_job_oldest_seconds',
    help: 'Age of the oldest waiting job of these queues.',
    unit: 'seconds',
    labels,
  }
  metrics.read('gauge', oldest, function* () {
    for (const [queue, all] of Map.groupBy(queues(), (one) => one.queue))
      yield [[queue], Math.max(...all.map((one) => one.oldestAgeMs)) / 1000]
  })
}
