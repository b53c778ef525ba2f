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

interface Row extends JobNames, Pick<JobStatus, 'id' | 'queue'> {
  readonly seq: number
  readonly words: string
}

export class BrokerSearch {
  readonly #records: RecordStore
  readonly #cache = new RecentMap<string, { names?: JobNames }>(cachedNamesMax)
  readonly #updateMutex = new Mutex()
  /** By the names of the records. It may have jobs that are gone. */
  readonly #rows = new Map<string, Row>()
  /** The rows are complete up to this place in the order of submission. */
  #seq = 0
  #builtMs = Number.NEGATIVE_INFINITY

  constructor(records: RecordStore) {
    this.#records = records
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
      const found = page.flatMap((stored) => records.open(stored) ?? [])
      const { state } = filter
      yield found.filter(
        (one) => !records.isExpired(one) && (!state || one.record.entry.state === state),
      )
      const last = found.at(-1)?.record.entry.seq
      if (page.length < limit || last === undefined || last >= (seq ?? Infinity)) return
      seq = last
    }
  }

  async *#named(query: JobSearch, beforeSeq = Infinity): AsyncGenerator<readonly Found[]> {
    const records = this.#records
    await this.#updateMutex.run(() => this.#catchUp())
    const hasName = nameTest(query)
    const fits = (row: Row): boolean =>
      row.seq < beforeSeq && row.queue === (query.queue ?? row.queue) && hasName(row, row.words)
    const rows = [...this.#rows.entries().filter(([, row]) => fits(row))]
    rows.sort(([, a], [, b]) => b.seq - a.seq)
    const read = async ([name, { seq }]: readonly [string, Row]): Promise<Found | []> => {
      const found = await records.get(name).catch(ignoreDamage)
      if (found?.record.entry.seq === seq && !records.isExpired(found)) return found
      this.#rows.delete(name)
      return []
    }
    for (let at = 0; at < rows.length; at += searchedBatch)
      yield (await Promise.all(rows.slice(at, at + searchedBatch).map(read))).flat()
  }

  async #catchUp(): Promise<void> {
    const nowMs = this.#records.link.clock.monotonicMs()
    if (nowMs - this.#builtMs > searchIndexMs) {
      this.#rows.clear()
      this.#seq = 0
      this.#builtMs = nowMs
    }
    const knownSeq = this.#seq - 1000 * lateSubmitMs
    let [newest, length] = [this.#seq, searchedBatch]
    const add = async (found: Found): Promise<void> => {
      const { id, queue, seq } = found.record.entry
      newest = Math.max(newest, seq)
      if (this.#rows.get(found.name)?.seq === seq) return
      const names = await this.namesOf(found)
      this.#rows.set(found.name, { ...names, id, queue, seq, words: indexedWords(names) })
    }
    const all = { queue: undefined, state: undefined }
    for await (const page of this.pages(all, undefined, () => length)) {
      await Promise.all(page.map(add))
      if ((page.at(-1)?.record.entry.seq ?? Infinity) < knownSeq) break
      length = listedMax
    }
    this.#seq = newest
  }
}

function ignoreDamage(error: unknown): undefined {
  if (!hasCode(error, 'JOB_PROTOCOL')) throw error
}
