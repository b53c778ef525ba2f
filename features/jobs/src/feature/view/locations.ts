// The stores whose jobs the dashboard shows: that of the agent, the keeper of `jobs.at`, and the open brokers.

import { withDeadline } from '@myelin/base'
import { type AgentId, readAgentId } from '@myelin/identity'
import type { JobStatus } from '../../backend.ts'
import { hasCode, jobError } from '../../errors.ts'
import type { JobParts } from '../../job-parts.ts'
import { listJobs, type ManagedBackend } from '../../keeper/queue-operations.ts'
import { checkId, checkOptions, type ListOptions, listRules } from '../../options.ts'
import type { QueueLoad } from '../../overview.ts'
import { Retrier } from '../../retrier.ts'
import type { Jobs } from '../agent-jobs.ts'
import type { JobsHost } from '../host.ts'
import { isBrokerAddress } from '../names.ts'

export type ShownQueue = Omit<QueueLoad, 'oldestAgeMs'> & { readonly oldestAgeMs?: number }

/** Its calls reject at once while the store is away, since the page asks again anyway. */
export interface Location {
  /** Names it in addresses. It is never dialled, and holds no password. */
  readonly name: string
  /** The option `at`, which may hold one. */
  readonly at: string
  /** The agent that signs the answers. */
  readonly signer: AgentId
  nowMs(): number
  queues(): Promise<readonly ShownQueue[]>
  list(options: ListOptions & { readonly limit: number }): Promise<readonly JobStatus[]>
  partsOf(id: string): Promise<JobParts>
  /** Rejects with `JOB_UNKNOWN`. */
  status(id: string): Promise<JobStatus>
  /** Resolves with undefined instead. */
  find(id: string): Promise<JobStatus | undefined>
}

interface Store {
  readonly name: string
  readonly at: string
  readonly queues?: Location['queues']
  /** Why it is known to be away. */
  trouble?(): string | undefined
}

const openingMs = 1500

/** The usual one comes first. One that cannot be reached holds up no other. */
export async function locationsOf(jobs: Jobs, host: JobsHost): Promise<readonly Location[]> {
  const { fabric, settings, clock } = host
  const { at: usual = fabric.id } = settings.jobs
  const isOwn = usual === fabric.id || usual === fabric.name
  const { brokers } = jobs.backends
  const stores: Store[] = []
  if (isBrokerAddress(usual)) {
    const terms = { clock, timeoutMs: openingMs, what: 'opening the broker' }
    await withDeadline(brokers.of(usual), terms).catch((error: Error) =>
      stores.push({ name: 'the broker of jobs.at', at: usual, trouble: () => error.message }),
    )
  } else if (!isOwn)
    stores.push({
      name: readAgentId(usual) === undefined ? usual : `the keeper …${usual.slice(-8)}`,
      at: usual,
    })
  for (const [at, { link, overview }] of brokers.byAddress) {
    const queues: Location['queues'] = async () => {
      await overview.refresh()
      if (overview.last !== undefined) return overview.last.queues
      throw new Error(link.trouble ?? `${link.broker.title} does not tell its queues`)
    }
    stores.push({ name: link.broker.title, at, queues, trouble: () => link.trouble })
  }
  const queues: Location['queues'] = async () =>
    jobs.own.keeper?.overview(clock.wallMs()).queues ?? []
  if (jobs.own.openIfUsed() !== undefined || isOwn)
    stores.push({ name: 'this agent', at: fabric.id, queues })
  const rank = ({ at }: Store): number => Number(at !== (isOwn ? fabric.id : usual))
  return stores
    .sort((a, b) => rank(a) - rank(b))
    .map((store, at) => {
      const isFirst = stores.findIndex(({ name }) => name === store.name) === at
      return locationOf(
        jobs,
        host,
        isFirst ? store : { ...store, name: `${store.name} (${at + 1})` },
      )
    })
}

export function locationNamed(locations: readonly Location[], name: string | undefined): Location {
  const location = name === undefined ? locations[0] : locations.find((one) => one.name === name)
  if (location !== undefined) return location
  throw jobError('JOB_INPUT', `this agent has no jobs at "${name}" now`)
}

function locationOf(
  jobs: Jobs,
  { clock, fabric }: JobsHost,
  { name, at, queues, trouble }: Store,
): Location {
  const retrier = new Retrier(clock)
  const ask = async <Value>(call: (backend: ManagedBackend) => Promise<Value>): Promise<Value> => {
    const away = trouble?.()
    if (away !== undefined) throw new Error(away)
    const backend = await jobs.backends.of(at)
    // The retrier repeats a call only for this code, and still limits its time.
    const final = (error: unknown): never => {
      throw hasCode(error, 'JOB_UNREACHABLE') ? new Error(error.message) : error
    }
    return await retrier.call(backend, () => call(backend).catch(final), {})
  }
  const status: Location['status'] = async (id) => {
    checkId(id)
    return await ask((backend) => backend.status(id))
  }
  return {
    name,
    at,
    signer: fabric.id,
    nowMs: () => clock.wallMs(),
    queues: () => ask<readonly ShownQueue[]>(queues ?? ((backend) => backend.operations.queues())),
    partsOf: (id) => jobs.partsOf(id, { at }),
    list: async (options) => {
      checkOptions('jobs.list', options, listRules)
      return await ask((backend) => listJobs(backend, options))
    },
    status,
    find: (id) =>
      status(id).catch((error) =>
        hasCode(error, 'JOB_UNKNOWN') ? undefined : Promise.reject(error),
      ),
  }
}
