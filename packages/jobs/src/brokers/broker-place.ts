// Queues in a broker. No agent keeps them: each reads and changes the sealed records by itself.

import { emptyBytes, hexEncode, withDeadline } from '@myelin/base'
import { equalConstantTime } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { jobError, unknownJob } from '../errors.ts'
import { resume } from '../job-rules.ts'
import { conflict } from '../keeper/job-book.ts'
import { newEntry, statusOf } from '../keeper/job-entry.ts'
import {
  isEnd,
  type JobEnd,
  type JobFilter,
  type JobOrder,
  type JobPlace,
  type JobStatus,
  type Page,
  type PageQuery,
  type Position,
  type QueueStatus,
  type Supply,
  type Taker,
} from '../place.ts'
import { checkResult, taskDigest } from '../result-proof.ts'
import type { BrokerLink } from './broker-link.ts'
import { BrokerSupply, type SupplyParts } from './broker-supply.ts'
import { keep } from './job-draft.ts'
import { JobNews } from './job-news.ts'
import { type JobRecord, orderLeaf } from './job-record.ts'
import { type Found, Ledger } from './ledger.ts'
import { courtesyMs } from './limits.ts'
import { Patrol } from './patrol.ts'
import { Shifts } from './shifts.ts'

export interface BrokerPlaceParts extends Omit<SupplyParts, 'ledger' | 'shifts' | 'patrol'> {
  sign(leaf: Uint8Array): Promise<Uint8Array>
  /** Whether the rules of this agent accept the results of that one. */
  mayWork(worker: AgentId, queue: string): boolean
}

const noJobs = { waiting: 0, delayed: 0, running: 0, done: 0, dead: 0, cancelled: 0 }

export class BrokerPlace implements JobPlace {
  readonly link: BrokerLink
  readonly #parts: BrokerPlaceParts
  readonly #ledger: Ledger
  readonly #shifts: Shifts
  readonly #patrol: Patrol
  readonly #news: JobNews
  readonly #supplies = new Set<BrokerSupply>()
  #seq = 0

  constructor(link: BrokerLink, parts: BrokerPlaceParts) {
    this.link = link
    this.#parts = parts
    this.#ledger = new Ledger({ ...parts, link, delayed: (dueMs) => this.#patrol.sweepAt(dueMs) })
    this.#shifts = new Shifts(link)
    this.#patrol = new Patrol(this.#ledger, this.#shifts, parts.random)
    this.#news = new JobNews(link)
    this.#patrol.start()
  }

  async submit(order: JobOrder): Promise<void> {
    const ledger = this.#ledger
    const name = ledger.nameOf(order.id)
    const task = taskDigest(order.queue, order.input)
    const signed = await this.link.use(() => this.#parts.sign(orderLeaf(order, task)))
    for (;;) {
      const values = new Map<string, Uint8Array>()
      const record = this.#newRecord(order, { task, order: signed, values })
      if (await ledger.write({ name, before: undefined, record, values, drops: [] })) return
      const found = await ledger.get(name)
      if (found === undefined) throw ledger.undecided()
      const { entry, task: known } = found.record
      if (ledger.isExpired(found)) await ledger.remove(found)
      else if (entry.submitter === this.#parts.self && equalConstantTime(known, task)) return
      else throw conflict(order)
    }
  }

  async read({ id, from }: PageQuery, signal: AbortSignal | undefined): Promise<Page> {
    const ledger = this.#ledger
    using news = await this.#news.follow(ledger.nameOf(id))
    let found = await this.#find(id)
    while (!ledger.draft(found).book.hasNews(found.record.entry, from)) {
      const stored = await news.next(signal)
      if (stored !== undefined && stored.revision <= found.revision) continue
      found = (stored && ledger.open(stored)) ?? (await this.#find(id))
    }
    // The values of a job go when its time is over.
    return await this.#page(found, from).catch((error) => {
      throw ledger.isExpired(found) ? unknownJob(id) : error
    })
  }

  async status(id: string): Promise<JobStatus> {
    return await this.#statusOf(await this.#find(id))
  }

  cancel(id: string): Promise<JobStatus> {
    return this.#act(id, 'cancel')
  }

  retry(id: string): Promise<JobStatus> {
    return this.#act(id, 'retry')
  }

  async list({ before, ...filter }: JobFilter): Promise<readonly JobStatus[]> {
    const ledger = this.#ledger
    const cards = await this.#shifts.present(filter.queue)
    const workers = Map.groupBy(cards, ({ queue }) => queue)
    const listed: JobStatus[] = []
    let seq = before === undefined ? undefined : (await this.#find(before)).record.entry.seq
    while (listed.length < filter.limit) {
      const limit = filter.limit - listed.length
      const page = await this.link.use((broker) => broker.list({ ...filter, limit }, seq))
      const found = page.flatMap((stored) => ledger.open(stored) ?? [])
      for (const one of found) {
        const { entry } = one.record
        if (!ledger.isExpired(one) && entry.state === (filter.state ?? entry.state))
          listed.push(statusOf(entry, workers.get(entry.queue)?.length ?? 0))
      }
      const last = found.at(-1)?.record.entry.seq
      if (page.length < limit || last === undefined || last >= (seq ?? Infinity)) break
      seq = last
    }
    return listed
  }

  async queues(): Promise<readonly QueueStatus[]> {
    const [counts, cards] = await Promise.all([
      this.link.use((broker) => broker.counts()),
      this.#shifts.present(undefined),
    ])
    const byQueue = Map.groupBy(cards, ({ queue }) => queue)
    return [...new Set([...counts.keys(), ...byQueue.keys()])].sort().map((queue) => ({
      queue,
      ...(counts.get(queue) ?? noJobs),
      workers: (byQueue.get(queue) ?? []).map(({ agent, concurrency, running }) => {
        return { agent, concurrency, running }
      }),
    }))
  }

  serve(taker: Taker): Supply {
    const shared = { ledger: this.#ledger, shifts: this.#shifts, patrol: this.#patrol }
    const supply = new BrokerSupply(taker, { ...this.#parts, ...shared })
    this.#supplies.add(supply)
    void supply.left.then(() => this.#supplies.delete(supply))
    return supply
  }

  async close(): Promise<void> {
    for (const supply of this.#supplies) supply.close()
    const left = Promise.all(Array.from(this.#supplies, (supply) => supply.left))
    const terms = { clock: this.link.clock, timeoutMs: courtesyMs, what: 'the broker' }
    await withDeadline(left, terms).catch(() => {})
    await this.link.close()
    this.#patrol.stop()
  }

  #newRecord(
    order: JobOrder,
    { values, ...signed }: Pick<JobRecord, 'task' | 'order'> & { values: Map<string, Uint8Array> },
  ): JobRecord {
    const { self, random } = this.#parts
    const nowMs = this.link.clock.wallMs()
    const bytes = random.fill(new Uint8Array(9))
    // Microseconds, with a random start in each ms, so that two submitters rarely have the same.
    this.#seq = Math.max(this.#seq + 1, nowMs * 1000 + 3 * (bytes[8] as number))
    return {
      entry: newEntry(order, this.#seq, self, nowMs),
      group: hexEncode(bytes.subarray(0, 8)),
      ...{ ...signed, input: keep(values, 'input', order.input), stretches: [] },
      ...{ checkpoint: undefined, result: undefined, proof: undefined, shift: undefined },
    }
  }

  async #find(id: string): Promise<Found> {
    const found = await this.#ledger.get(this.#ledger.nameOf(id))
    const { loss } = this.link
    if (found === undefined && loss !== undefined)
      throw jobError('JOB_UNKNOWN', `there is no job ${id}; ${loss}, so submit those again`)
    if (found === undefined || this.#ledger.isExpired(found)) throw unknownJob(id)
    return found
  }

  async #act(id: string, step: 'cancel' | 'retry'): Promise<JobStatus> {
    const after = await this.#ledger.change(await this.#find(id), ({ book, entry }, found) => {
      if (this.#ledger.isExpired(found)) throw unknownJob(id)
      book[step](entry)
    })
    if (after === undefined) throw unknownJob(id)
    return await this.#statusOf(after)
  }

  async #statusOf({ record: { entry } }: Found): Promise<JobStatus> {
    return statusOf(entry, (await this.#shifts.present(entry.queue)).length)
  }

  async #page(found: Found, given: Position | undefined): Promise<Page> {
    const { entry, result: kept, proof } = found.record
    const { state, marks, parts: count, error } = entry
    const from = given === undefined ? { fence: 0, index: count } : resume(marks, count, given)
    const parts = await this.#ledger.parts(found, from.index)
    if (!isEnd(state) || from.index + parts.length < count) return { from, parts, end: undefined }
    const result = state === 'done' && kept ? await this.#ledger.value(found, kept) : undefined
    if (state === 'done') await this.#checkWorker(found, result ?? emptyBytes)
    return { from, parts, end: { state, error, result, proof } as JobEnd }
  }

  /** Any agent with the key can write the record, so the queue counts only as the worker has signed it. */
  async #checkWorker(found: Found, result: Uint8Array): Promise<void> {
    const { entry, input, proof = emptyBytes } = found.record
    const { id, queue } = entry
    const task = taskDigest(queue, await this.#ledger.value(found, input))
    const proven = checkResult(proof, { id, task, result })
    if (!proven.ok || proven.value.fence === 0)
      throw jobError('JOB_PROTOCOL', `the result of the job ${id} is not what a worker has signed`)
    const { worker } = proven.value
    if (this.#parts.mayWork(worker, queue)) return
    const message = `the job ${id} was done by ${worker}, and no role of that agent here allows "myelin-job-work" about "job/${queue}"`
    throw jobError('JOB_FORBIDDEN', message)
  }
}
