// Reads the jobs that fit the filters of the list. A store filters by words, queue and state, and the rest is done here.

import type { ViewRequest } from '@myelin/feature'
import type { JobState, JobStatus } from '../../backend.ts'
import { hasCode } from '../../errors.ts'
import { nameTest } from '../../job-names.ts'
import { jobIdPattern } from '../../job-rules.ts'
import { queuePattern } from '../../options.ts'
import { beingRead } from './readings.ts'
import type { StoreWatch } from './store-watch.ts'

type Query = ViewRequest['query']

export interface Listed {
  readonly jobs: readonly JobStatus[]
  /** The id behind which the next page begins, if there may be one. */
  readonly next?: string | undefined
  /** How the search has matched. The query `match` keeps that for further pages. */
  readonly match?: 'words' | 'title' | 'parts'
  readonly hasHiddenChildren?: boolean
  /** Why there are none. */
  readonly says?: string | undefined
}

export const jobsMax = 50
/** The periods of the filter `within`. */
export const periodsMs: ReadonlyMap<string, number> = new Map([
  ['15m', 900_000],
  ['1h', 3_600_000],
  ['24h', 86_400_000],
  ['7d', 604_800_000],
])
/** The value of the filter `state` for jobs that wait for an answer. */
export const askingState = 'asking'

/** The reads of one page. It ends after them even if it is not full, as among thousands of children. */
const readLengths = [jobsMax + 1, 250, 1000]
const searching =
  'Searching. In a broker, the first search reads all jobs, which may take a minute.'

/** A search and the count of a queue or state include children, so their lists do too. */
export function hidesChildrenByDefault({ id, queue, state }: Query): boolean {
  return !id && !queue && !state
}

export async function readList(store: StoreWatch, query: Query): Promise<Listed> {
  const { id, queue, state, before, within, children, match } = query
  if (!id && !hidesChildren(query)) return await findJobs(store, query)
  const key = JSON.stringify([id, queue, state, before, within, children, match])
  const { value, says } = await store.searches.of(key, () => findJobs(store, query))
  return value ?? { jobs: [], says: id && says === beingRead.says ? searching : says }
}

function hidesChildren(query: Query): boolean {
  return query.children ? query.children === 'hidden' : hidesChildrenByDefault(query)
}

/** Whole words and titles come first, or `order-17` would be lost among all keys that contain it. */
async function findJobs(store: StoreWatch, query: Query): Promise<Listed> {
  const text = query.id?.trim() || undefined
  try {
    if (text && jobIdPattern.test(text)) return { jobs: [await store.location.status(text)] }
    if (text === undefined) return await readPage(store, query, undefined)
    const [, queue = '', rest] = /^(\S+)\s+(.+)$/s.exec(text) ?? []
    const isTitle = queuePattern.test(queue) && queue === (query.queue || queue)
    const exact = [
      { match: 'words', filter: query, search: text } as const,
      ...(isTitle ? [{ match: 'title', filter: { ...query, queue }, search: rest } as const] : []),
    ]
    for (const { match, filter, search } of exact) {
      if (match !== (query.match || match)) continue
      const listed = await readPage(store, filter, search)
      if (query.match || listed.jobs.length > 0) return { ...listed, match }
    }
    return { ...(await readPage(store, query, `*${text}*`)), match: 'parts' }
  } catch (error) {
    if (hasCode(error, 'JOB_UNKNOWN') || hasCode(error, 'JOB_INPUT') || hasCode(error, 'JOB_FULL'))
      return { jobs: [], says: error.message }
    throw error
  }
}

async function readPage(
  store: StoreWatch,
  query: Query,
  search: string | undefined,
): Promise<Listed> {
  const sinceMs = store.location.nowMs() - (periodsMs.get(query.within ?? '') ?? Infinity)
  const isHidden = (job: JobStatus): boolean => job.parent !== undefined && hidesChildren(query)
  const read: JobStatus[] = []
  let jobs: readonly JobStatus[] = []
  let next = query.before || undefined
  for (const limit of readLengths) {
    const page = await readBatch(store, query, { search, before: next, limit })
    const recent = page.filter(({ createdMs }) => createdMs >= sinceMs)
    read.push(...recent)
    jobs = read.filter((job) => !isHidden(job))
    next = recent.length === limit ? recent.at(-1)?.id : undefined
    if (next === undefined || jobs.length > jobsMax) break
  }
  return {
    jobs: jobs.slice(0, jobsMax),
    next: jobs.length > jobsMax ? jobs[jobsMax - 1]?.id : next,
    hasHiddenChildren: jobs.length < read.length,
  }
}

async function readBatch(
  store: StoreWatch,
  query: Query,
  terms: { search: string | undefined; before: string | undefined; limit: number },
): Promise<readonly JobStatus[]> {
  const { location } = store
  const [queue, state] = [query.queue || undefined, query.state || undefined]
  if (state !== askingState)
    return await location.list({ ...terms, queue, state: state as JobState | undefined })
  const { found } = await store.asking(await location.queues())
  const hasName = nameTest(terms)
  const all = found.filter((job) => job.queue === (queue ?? job.queue) && hasName(job)).reverse()
  const start = all.findIndex(({ id }) => id === terms.before) + 1
  return await store.confirm(all.slice(start, start + terms.limit))
}
