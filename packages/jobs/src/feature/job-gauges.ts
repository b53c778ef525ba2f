// The queues of this agent as metrics. The counts are in memory, so reading them costs nothing.

import { jobStates, type QueueStatus } from '../backend.ts'
import type { LocalBackend } from '../keeper/local-backend.ts'
import { queuesMax } from '../limits.ts'
import type { JobsHost } from './host.ts'

/** An agent registers a metric once, also if the feature is ended and opened again. */
const backends = new WeakMap<object, LocalBackend>()

export function measureQueues(metrics: JobsHost['metrics'], backend: LocalBackend): void {
  const isRegistered = backends.has(metrics)
  backends.set(metrics, backend)
  if (isRegistered) return
  const queues = (): readonly QueueStatus[] => {
    try {
      return backends.get(metrics)?.keeper?.queues() ?? []
    } catch {
      // The feature has ended, or its store has failed, which health shows.
      return []
    }
  }
  const jobs = {
    name: 'myelin_jobs',
    help: 'Jobs that this agent keeps.',
    labels: ['queue', 'state'],
    seriesMax: (queuesMax + 1) * jobStates.length,
  }
  metrics.read('gauge', jobs, () =>
    queues().flatMap((one) => jobStates.map((state) => [[one.queue, state], one[state]] as const)),
  )
  const workers = {
    name: 'myelin_job_workers',
    help: 'Workers of these queues.',
    labels: ['queue'],
  }
  metrics.read('gauge', workers, () =>
    queues().map((one) => [[one.queue], one.workers.length] as const),
  )
}
