// The stores whose jobs the dashboard shows: that of the agent, the keeper of `jobs.at`, and the open brokers.

import { withDeadline } from '@myelin/base'
import type { JobStatus } from '../../backend.ts'
import { hasCode, jobError } from '../../errors.ts'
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
  /** Resolves with undefined instead. */
  find(id: string): Promise<JobStatus | undefined>
}

const ownName = 'this agent'
const openingMs = 1500

/** The usual one comes first. One that cannot be reached holds up no other. */
export async function placesOf(
  jobs: Jobs,
  { fabric, settings, clock }: JobsHost,
): Promise<readonly Place[]> {
  const { at: usual } = settings.jobs
  const places: Place[] = []
  const add = (title: string, at: string, queues: Place['queues']): void => {
    const isTaken = places.some(({ name }) => name === title)
    const partsOf = (id: string): Promise<JobParts> => jobs.partsOf(id, { at })
    const status = async (id: string): Promise<JobStatus> => {
      const { backend, retrier } = await partsOf(id)
      return await retrier.call(backend, () => backend.status(id), {})
    }
    places.push({
      name: isTaken ? `${title} (${places.length + 1})` : title,
      at,
      queues,
      partsOf,
      list: (options) => jobs.list({ ...options, at }),
      status,
      find: (id) =>
        status(id).catch((error) =>
          hasCode(error, 'JOB_UNKNOWN') ? undefined : Promise.reject(error),
        ),
    })
  }
  if (usual !== undefined && isBrokerAddress(usual)) {
    const terms = { clock, timeoutMs: openingMs, what: 'opening the broker' }
    await withDeadline(jobs.brokers.of(usual), terms).catch((error) =>
      add('the broker of jobs.at', usual, () => Promise.reject(error)),
    )
  } else if (usual !== undefined && usual !== fabric.id && usual !== fabric.name)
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
