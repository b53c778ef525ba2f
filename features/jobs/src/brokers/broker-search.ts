// The keys and labels of the jobs in a broker, and the search by them. They are sealed, so the broker
// cannot search. An agent reads them all at its first search, and later only those of new jobs.

import { Mutex, RecentMap } from '@myelin/base'
import { isEnd, type JobState, type JobStatus, jobStates } from '../backend.ts'
import { hasCode } from '../errors.ts'
import {
  fitsState,
  hasNames,
  indexedWords,
  type JobNames,
  type JobSearch,
  nameTest,
} from '../job-names.ts'
import { versionOf } from '../job-versions.ts'
import { listedMax } from '../limits.ts'
import { decodeField } from '../rpc/fields.ts'
import { namesField } from '../rpc/records.ts'
import { namedInputKey, namesKey } from './job-record.ts'
import { cachedNamesMax, lateSubmitMs, searchedBatch, searchIndexMs } from './limits.ts'
import type { Found, RecordStore } from './record-store.ts'

/** A later search first reads so many of the newest jobs, to see whether any are new. */
const newestLength = 8

interface Row extends JobNames, Pick<JobStatus, 'id' | 'queue'> {
  /** That of its record. */
  readonly name: string
  readonly seq: number
  readonly words: string
}

export class BrokerSearch {
  readonly #records: RecordStore
  readonly #cache = new RecentMap<string, { names?: JobNames }>(cachedNamesMax)
  readonly #updateMutex = new Mutex()
  /** By the names of the records. It may have jobs that are gone. */
  readonly #rows = new Map<string, Row>()
  /** The rows have all jobs that were submitted before this time of the broker. */
  #completeMs = 0
  #builtMs = Number.NEGATIVE_INFINITY
  #readBytes = 0

  constructor(records: RecordStore) {
    this.#records = records
  }

  /** Grows while jobs are read, so that a long search counts as progress. */
  get readBytes(): number {
    return this.#readBytes
  }

  async namesOf(found: Found): Promise<JobNames> {
    const { input, group } = found.record
    if (input.key !== namedInputKey) return {}
    const cached = this.#cache.take(group, () => ({}))
    // The job may have been deleted meanwhile.
    const bytes =
      cached.names === undefined &&
      (await this.#records.value(found, { key: namesKey, inline: undefined }).catch(ignoreDamage))
    if (bytes) cached.names = decodeField(namesField, bytes) ?? {}
    return cached.names ?? {}
  }

  /** The newest first. */
  async find(query: JobSearch, beforeSeq: number | undefined): Promise<readonly Found[]> {
    const fits = ({ record: { entry } }: Found): boolean =>
      fitsState(query, { ...entry, version: versionOf(entry) })
    const { state } = query
    const states = state === undefined ? jobStates.filter((one) => !isEnd(one)) : [state]
    const sources =
      hasNames(query) || query.search !== undefined
        ? [this.#named(query, beforeSeq)]
        : states.map((one) => this.pages({ queue: query.queue, state: one }, beforeSeq))
    const all = new Map<string, Found>()
    for (const pages of sources) {
      const most = all.size + query.limit
      for await (const page of pages) {
        for (const found of page.filter(fits)) all.set(found.name, found)
        if (all.size >= most) break
      }
    }
    const newestFirst = [...all.values()].sort((a, b) => b.record.entry.seq - a.record.entry.seq)
    return newestFirst.slice(0, query.limit)
  }

  /** The jobs that have not expired, the newest first. `length` is asked before each page. */
  async *pages(
    filter: { readonly queue: string | undefined; readonly state: JobState | undefined },
    beforeSeq: number | undefined,
    length: () => number = () => listedMax,
  ): AsyncGenerator<readonly Found[]> {
    const records = this.#records
    for (let seq = beforeSeq; length() > 0; ) {
      const limit = length()
      const page = await records.link.use((broker) => broker.list({ ...filter, limit }, seq))
      for (const { sealed } of page) this.#readBytes += sealed.length
      const found = page.flatMap((stored) => records.open(stored) ?? [])
      const { state } = filter
      yield found.filter(
        (one) => !records.isExpired(one) && (!state || one.record.entry.state === state),
      )
      const last = found.at(-1)?.record.entry.seq
      if (last === undefined || last >= (seq ?? Infinity)) return
      // NATS leaves out a job that has gone while the page was read, so only a page that is far too short is the last.
      if (page.length < limit / 2) return
      seq = last
    }
  }

  async *#named(query: JobSearch, beforeSeq: number | undefined): AsyncGenerator<readonly Found[]> {
    const records = this.#records
    await this.#updateMutex.run(() => this.#catchUp())
    const hasName = nameTest(query)
    const fits = (row: Row): boolean =>
      row.seq < (beforeSeq ?? Infinity) &&
      row.queue === (query.queue ?? row.queue) &&
      hasName(row, row.words)
    const rows = [...this.#rows.values().filter(fits)].sort((a, b) => b.seq - a.seq)
    const { queue, state } = query
    // The broker lists the jobs of one state, which is cheaper than reading each of many that fit.
    if (state !== undefined && rows.length > listedMax) {
      const seqs = new Map(rows.map(({ name, seq }) => [name, seq]))
      for await (const page of this.pages({ queue, state }, beforeSeq))
        yield page.filter(({ name, record }) => seqs.get(name) === record.entry.seq)
      return
    }
    const read = async ({ name, seq }: Row): Promise<Found | []> => {
      const found = await records.get(name).catch(ignoreDamage)
      if (found?.record.entry.seq === seq && !records.isExpired(found)) return found
      this.#rows.delete(name)
      return []
    }
    for (let at = 0; at < rows.length; at += searchedBatch)
      yield (await Promise.all(rows.slice(at, at + searchedBatch).map(read))).flat()
  }

  /** A row of a job that is gone stays until a search meets it, or all jobs are read again. */
  async #catchUp(): Promise<void> {
    const { clock } = this.#records.link
    const startMs = clock.monotonicMs()
    const isWhole = startMs - this.#builtMs > searchIndexMs
    const unmet = new Set(isWhole ? this.#rows.keys() : [])
    const add = async (found: Found): Promise<void> => {
      const { name } = found
      const { id, queue, seq } = found.record.entry
      unmet.delete(name)
      if (this.#rows.get(name)?.seq === seq) return
      const names = await this.namesOf(found)
      this.#rows.set(name, { ...names, name, id, queue, seq, words: indexedWords(names) })
    }
    const knownSeq = isWhole ? 0 : 1000 * this.#completeMs
    const all = { queue: undefined, state: undefined }
    let length = isWhole ? listedMax : newestLength
    for await (const page of this.pages(all, undefined, () => length)) {
      await Promise.all(page.map(add))
      if ((page.at(-1)?.record.entry.seq ?? Infinity) < knownSeq) break
      length = Math.min(listedMax, 4 * length)
    }
    for (const name of unmet) this.#rows.delete(name)
    if (isWhole) this.#builtMs = startMs
    // The broker's time of day is known only after the first call.
    this.#completeMs = clock.wallMs() - (clock.monotonicMs() - startMs) - lateSubmitMs
  }
}

function ignoreDamage(error: unknown): undefined {
  if (!hasCode(error, 'JOB_PROTOCOL')) throw error
}
