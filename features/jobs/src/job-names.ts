// The idempotency key and the labels of a job, and the search for jobs by them. Pure.

import type { JobFilter, JobStatus } from './backend.ts'
import { idEndLengthMin, idStartLengthMin } from './limits.ts'

export type Labels = Readonly<Record<string, string>>

export interface JobNames {
  readonly idempotencyKey?: string | undefined
  readonly labels?: Labels | undefined
}

/** A job has to fit all that is given. */
export interface JobQuery extends JobNames {
  /** Whole words of the key and the labels, or the start or the end of the id. Between two `*`, parts of words match too, also of the queue's name. */
  readonly search?: string | undefined
  /** Only jobs that have not ended, and need a worker of this version. */
  readonly version?: number | undefined
}

export type JobSearch = JobFilter & JobQuery

export function hasNames({ idempotencyKey, labels }: JobNames): boolean {
  return (idempotencyKey ?? labels) !== undefined
}

/** Each word has a space on both sides, so that a store can look for it as a part of this text. */
export function indexedWords({ idempotencyKey = '', labels = {} }: JobNames): string {
  return ` ${wordsOf([idempotencyKey, ...Object.entries(labels).flat()].join(' ')).join(' ')} `
}

export function wordsOf(text: string): readonly string[] {
  const plain = text.normalize('NFKC').toLowerCase()
  return plain.match(/[\p{L}\p{M}\p{N}]+/gu) ?? []
}

/** The digits by which a search may mean an id. Pages show the end of an id behind an ellipsis. */
export function idPartsOf(search = ''): { readonly start?: string; readonly end?: string } {
  const [, digits = ''] = /^\s*…?([0-9a-f]+)\s*$/.exec(search.toLowerCase()) ?? []
  return {
    ...(digits.length >= idStartLengthMin && { start: digits }),
    ...(digits.length >= idEndLengthMin && { end: digits }),
  }
}

/** Whether a search matches parts of words, as `*471*` does. */
export function isByParts(search = ''): boolean {
  return /^\*.+\*$/s.test(search)
}

export function queueHasPart(queue: string, part: string): boolean {
  return wordsOf(queue).some((word) => word.includes(part))
}

/** Tests what never changes. `words` are the job's `indexedWords`. */
export function nameTest(
  query: JobQuery,
): (job: JobNames & Pick<JobStatus, 'id' | 'queue'>, words?: string) => boolean {
  const { idempotencyKey: key, labels = {}, search } = query
  const id = idPartsOf(search)
  const byParts = isByParts(search)
  const wanted = wordsOf(search ?? '').map((word) => ({ word, id: idPartsOf(word) }))
  const pairs = Object.entries(labels)
  return (job, words) => {
    if (key !== undefined && key !== job.idempotencyKey) return false
    if (!pairs.every(([name, value]) => job.labels?.[name] === value)) return false
    if (search === undefined || fitsId(job.id, id)) return true
    const own = words ?? indexedWords(job)
    const fits = ({ word, id }: (typeof wanted)[number]): boolean =>
      byParts
        ? own.includes(word) || fitsId(job.id, id) || queueHasPart(job.queue, word)
        : own.includes(` ${word} `)
    return wanted.length > 0 && wanted.every(fits)
  }
}

function fitsId(id: string, { start, end }: ReturnType<typeof idPartsOf>): boolean {
  return (start !== undefined && id.startsWith(start)) || (end !== undefined && id.endsWith(end))
}

/** Tests the rest of a search. */
export function fitsState(
  { queue, state, version }: JobSearch,
  job: Pick<JobStatus, 'queue' | 'state' | 'version' | 'endedMs'>,
): boolean {
  if (job.queue !== (queue ?? job.queue) || job.state !== (state ?? job.state)) return false
  return version === undefined || (job.version === version && job.endedMs === undefined)
}

/** The key and the labels on one line, for people. */
export function namesText({ idempotencyKey, labels = {} }: JobNames): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${value}`)
  return [idempotencyKey ?? [], ...pairs].flat().join(' ')
}
