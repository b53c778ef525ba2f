// The stores whose jobs the dashboard shows: that of the agent, the keeper of `jobs.at`, and the open brokers.

import type { JobStatus } from '../../backend.ts'
import { jobError } from '../../errors.ts'
import type { JobParts } from '../../job-parts.ts'
import type { ListOptions } from '../../options.ts'
import type { QueueLoad } from '../../overview.ts'
import type { Jobs } from '../agent-jobs.ts'
import type { JobsHost } from '../host.ts'
import { isBrokerAddress } from '../names.ts'

export type ShownQueue = Omit<QueueLoad, 'oldestAgeMs'> & { readonly oldestAgeMs?: number }

export interface Place {
  /** Names it in addresses. It is never dialled, and holds no password. */
  readonly name: string
  /** The option `at`, which may hold one. */
  readonly at: string
  queues(): Promise<readonly ShownQueue[]>
  list(options: ListOptions): Promise<readonly JobStatus[]>
  partsOf(id: string): Promise<JobParts>
  /** Rejects with `JOB_UNKNOWN`. */
  status(id: string): Promise<JobStatus>
}

const ownName = 'this agent'

/** The usual one comes first. Rejects if that is a broker that cannot be opened. */
export async function placesOf(
  jobs: Jobs,
  { fabric, settings, clock }: JobsHost,
): Promise<readonly Place[]> {
  const { at: usual } = settings.jobs
  const places: Place[] = []
  const add = (title: string, at: string, queues: Place['queues']): void => {
    const isTaken = places.some(({ name }) => name === title)
    const partsOf = (id: string): Promise<JobParts> => jobs.partsOf(id, { at })
    places.push({
      name: isTaken ? `${title} (${places.length + 1})` : title,
      at,
      queues,
      partsOf,
      list: (options) => jobs.list({ ...options, at }),
      status: async (id) => {
        const { backend, retrier } = await partsOf(id)
        return await retrier.call(backend, () => backend.status(id), {})
      },
    })
  }
  if (usual !== undefined && isBrokerAddress(usual)) await jobs.brokers.of(usual)
  else if (usual !== undefined && !(await jobs.isOwn(usual)))
    add(usual, usual, () => jobs.queues({ at: usual }))
  for (const [url, { link, overview }] of jobs.brokers.byAddress)
    add(link.broker.title, url, async () => {
      if (link.trouble === undefined) await overview.refresh()
      const why = link.trouble ?? `${link.broker.title} does not tell its queues`
      return overview.last?.queues ?? Promise.reject(jobError('JOB_UNREACHABLE', why))
    })
  if (jobs.own.openIfUsed() !== undefined || usual === undefined || places.length === 0)
    add(ownName, fabric.id, async () => jobs.own.keeper?.overview(clock.wallMs()).queues ?? [])
  const rank = ({ at }: Place): number => Number(at !== (usual ?? fabric.id))
  return places.sort((a, b) => rank(a) - rank(b))
}

export function placeNamed(places: readonly Place[], name: string | undefined): Place {
  const place = name === undefined ? places[0] : places.find((one) => one.name === name)
  if (place !== undefined) return place
  throw jobError('JOB_INPUT', `this agent has no jobs at "${name}" now`)
}
