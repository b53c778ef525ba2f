// Queues in a broker. No agent keeps them: each reads and changes the sealed records by itself.

import { emptyBytes, KeyedMutex, withDeadline } from '@myelin/base'
import { equalConstantTime } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import {
  type Consumer,
  type InputQuery,
  isEnd,
  type JobEnd,
  type JobFilter,
  type JobInState,
  type JobOrder,
  type JobSource,
  type JobStatus,
  type Page,
  type PageQuery,
  type Position,
  type QueueStatus,
  type RateLimit,
} from '../backend.ts'
import { jobError, unknownJob } from '../errors.ts'
import type { JobSearch } from '../job-names.ts'
import { queueScheduleId, resume, sharedJobId, submittedMs } from '../job-rules.ts'
import { countFitting } from '../job-versions.ts'
import type {
  JournalEntry,
  JournalPage,
  JournalQuery,
  SentAnswer,
  SentMessage,
} from '../journal.ts'
import { hasNews, hasScheduleOf, statusOf } from '../keeper/job-entry.ts'
import { conflict } from '../keeper/job-states.ts'
import { viewOf } from '../keeper/journal-state.ts'
import type { ManagedBackend, QueueOperations } from '../keeper/queue-operations.ts'
import { checkResult, taskDigest } from '../result-proof.ts'
import { outlineOf } from '../steps/entries.ts'
import { concernsAnswer } from '../steps/signed-message.ts'
import { BrokerFamily } from './broker-family.ts'
import type { BrokerLink } from './broker-link.ts'
import { BrokerOverview } from './broker-overview.ts'
import { BrokerRates } from './broker-rates.ts'
import { BrokerSearch } from './broker-search.ts'
import { BrokerSource, type SourceParts } from './broker-source.ts'
import { type AgentCredentials, CredentialExchange } from './credential-exchange.ts'
import { pauseFlag } from './flags.ts'
import type { DraftParts, JobDraft } from './job-draft.ts'
import { JobNews } from './job-news.ts'
import { orderLeaf, scheduleTask } from './job-record.ts'
import { courtesyMs } from './limits.ts'
import { Maintenance } from './maintenance.ts'
import { type PeerListParts, PeerLists } from './peer-lists.ts'
import { takeOver } from './queue-schedules.ts'
import { type Found, RecordStore } from './record-store.ts'
import { type DeedRules, SignerRights } from './signer-rights.ts'
import { canReplay, WorkerRegistry } from './worker-registry.ts'

export interface BrokerBackendParts
  extends Omit<DraftParts, 'clock'>,
    Omit<
      SourceParts,
      'records' | 'registry' | 'maintenance' | 'exchange' | 'rates' | 'rights' | 'news'
    >,
    PeerListParts {
  readonly credentials: AgentCredentials
  readonly rules: DeedRules
  /** The mesh pass of this agent. */
  pass(): Uint8Array | undefined
}

export class BrokerBackend implements ManagedBackend, QueueOperations {
  readonly operations: QueueOperations = this
  readonly link: BrokerLink
  readonly overview: BrokerOverview
  readonly #parts: BrokerBackendParts
  readonly #records: RecordStore
  readonly #registry: WorkerRegistry
  readonly #maintenance: Maintenance
  readonly #exchange: CredentialExchange
  readonly #lists: PeerLists
  readonly #rights: SignerRights
  readonly #rates: BrokerRates
  readonly #news: JobNews
  readonly #sources = new Set<BrokerSource>()
  readonly #sends = new KeyedMutex<string>({ startsSynchronously: true })
  readonly #family: BrokerFamily
  readonly #search: BrokerSearch

  constructor(link: BrokerLink, parts: BrokerBackendParts) {
    this.link = link
    this.#parts = parts
    this.#records = new RecordStore({
      ...parts,
      link,
      scheduled: (dueMs, state) => this.#maintenance.sweeper.scheduled(dueMs, state),
      followUp: (found) => this.#family.followUp(found),
    })
    this.#family = new BrokerFamily(this.#records)
    this.#search = new BrokerSearch(this.#records)
    this.#registry = new WorkerRegistry(link)
    this.#rates = new BrokerRates(link, this.#registry)
    this.overview = new BrokerOverview(
      link,
      { registry: this.#registry, rates: this.#rates },
      (filter) => this.list(filter),
    )
    this.#news = new JobNews(link)
    this.#exchange = new CredentialExchange(link, parts.self, parts.credentials)
    this.#lists = new PeerLists(link, parts)
    this.#rights = new SignerRights(parts.rules, this.#exchange, this.#lists)
    this.#maintenance = new Maintenance({
      lists: this.#lists,
      exchange: this.#exchange,
      records: this.#records,
      registry: this.#registry,
      random: parts.random,
      isWaiting: () => this.#news.hasReaders,
    })
  }

  async submit(order: JobOrder): Promise<string> {
    const [ids] = await Promise.all([
      this.#idsFor(order),
      this.#exchange.sync(),
      this.#lists.publish(),
    ])
    if (order.orderingKey !== undefined) await this.#family.ordering.requireRoom(order)
    for (const id of ids) if (await this.#submitAs({ ...order, id })) return id
    throw conflict(order)
  }

  /** The ids to try. A key is the queue's, unless this agent has a job under it or cannot share it. */
  async #idsFor({
    id,
    queue,
    idempotencyKey: key,
    schedule,
  }: JobOrder): Promise<readonly string[]> {
    if (key === undefined) return [id]
    const records = this.#records
    // Version 0.4.0 has given a shared schedule that id.
    const stored = schedule === undefined ? [id] : [id, queueScheduleId(queue, key)]
    const found = await Promise.all(stored.map((one) => records.get(records.nameOf(one))))
    const kept = stored.filter((_, at) => found[at] !== undefined && !records.isExpired(found[at]))
    return [...kept, sharedJobId(queue, key), id]
  }

  /** False if the id is that of a job of an agent with which this one shares no keys. */
  async #submitAs(order: JobOrder): Promise<boolean> {
    const records = this.#records
    const { self } = this.#parts
    const name = records.nameOf(order.id)
    const task = taskDigest(order.queue, order.input)
    const signed = await this.link.use(() =>
      this.#parts.sign(orderLeaf(order, order.schedule ? scheduleTask(task) : task)),
    )
    for (;;) {
      const job = records.newJob(order, self, { task, order: signed })
      const written = await this.#news.expect(name, records.write({ ...job, name }))
      const found = written ?? (await records.get(name))
      if (found === undefined) throw records.undecided()
      if (records.isExpired(found)) {
        await records.remove(found)
        continue
      }
      const { entry, task: known } = found.record
      const isOwn = entry.submitter === self
      if (!isOwn && !(await this.#sharesKey(order, entry.submitter))) return false
      if (!equalConstantTime(known, task) || !hasScheduleOf(entry, order)) throw conflict(order)
      if (isOwn || order.schedule === undefined) {
        // A job with an ordering key has its place before the next is submitted.
        await records.followUp(found)
        return true
      }
      if (await this.#takeOver(found, order, signed)) return true
    }
  }

  /** No keeper knows all roles, so two agents share their keys unless one knows that the other may not manage the queue. */
  async #sharesKey({ queue, idempotencyKey }: JobOrder, other: AgentId): Promise<boolean> {
    if (idempotencyKey === undefined) return false
    const { self, credentials, rules } = this.#parts
    const isManager = await this.#rights.allows({ agent: other, right: 'manage', queue, atMs: 0 })
    // An agent that is unknown here, or has left, may have had the right.
    if (!isManager && credentials.refusalOf(other) === undefined) return false
    const roles = await this.#lists.rolesOf(self, other)
    return roles === undefined || rules.mayManageWith(roles)
  }

  /** Signs a schedule that another agent has submitted. False asks for another look. */
  async #takeOver(found: Found, order: JobOrder, signed: Uint8Array): Promise<boolean> {
    const { self, credentials } = this.#parts
    // Workers would refuse the signature of this agent.
    const hasLapsed = credentials.own && credentials.expiresMs <= this.link.clock.wallMs()
    if (hasLapsed || this.#exchange.isRevoked(self)) return true
    return (await takeOver(this.#records, found, { order, submitter: self, signed })) !== undefined
  }

  async read({ id, from }: PageQuery, signal: AbortSignal | undefined): Promise<Page> {
    const records = this.#records
    using news = await this.#news.follow(records.nameOf(id))
    let found = news.submitted ?? (await this.#find(id))
    while (!hasNews(found.record.entry, from)) {
      const stored = await news.next(signal)
      if (stored !== undefined && stored.revision <= found.revision) continue
      found = (stored && records.open(stored)) ?? (await this.#find(id))
    }
    // The values of a job go when its time is over.
    return await this.#page(found, from).catch((error) => {
      throw records.isExpired(found) ? unknownJob(id) : error
    })
  }

  async status(id: string): Promise<JobStatus> {
    return await this.#statusOf(await this.#find(id))
  }

  cancel(id: string): Promise<JobStatus> {
    return this.#act(id, ({ states, entry }) => states.askToCancel(entry, { isOfUser: true }))
  }

  retry(id: string, from?: string): Promise<JobStatus> {
    return this.#act(id, ({ states, entry }) => states.retry(entry, from))
  }

  async input({ id, isWhole }: InputQuery): Promise<Uint8Array | undefined> {
    const found = await this.#find(id)
    const { input } = found.record
    return isWhole ? await this.#records.value(found, input) : input.inline
  }

  async task(id: string): Promise<Uint8Array> {
    return (await this.#find(id)).record.task
  }

  send(message: SentMessage): Promise<void> {
    return this.#sends.run(message.id, () => this.#send(message))
  }

  async #send(message: SentMessage): Promise<void> {
    const { id } = message
    await this.#exchange.sync()
    const after = await this.#records.change(await this.#find(id), ({ states, entry, record }) => {
      // That worker could not open the record any more.
      if (entry.state === 'running' && !canReplay(record.registration ?? ''))
        throw jobError(
          'JOB_CONFLICT',
          `the worker of the job ${id} knows no messages; upgrade it to 0.4.0 or later`,
        )
      states.journals.send(entry, message, { pass: this.#parts.pass() })
    })
    if (after === undefined) throw unknownJob(id)
  }

  answer(answer: SentAnswer): Promise<boolean> {
    return this.#sends.run(answer.id, () => this.#answer(answer))
  }

  async #answer(answer: SentAnswer): Promise<boolean> {
    const records = this.#records
    await this.#exchange.sync()
    for (let [index, refused] = [answer.since, -1]; ; ) {
      const before = await this.#find(answer.id)
      if (Object.is(before.revision, refused)) throw records.undecided()
      refused = before.revision
      const concerns = (entry: JournalEntry): boolean => concernsAnswer(entry, answer)
      if (await records.hasEntry(before, { index, dataOf: 'brief' }, concerns)) return false
      index = before.record.entry.journal?.length ?? 0
      const { states, entry, record, values, drops } = records.draft(before)
      if (!states.journals.answer(entry, answer, { pass: this.#parts.pass() })) return false
      if (await records.write({ name: before.name, before, record, values, drops })) return true
    }
  }

  async journal({ id, index, detail }: JournalQuery): Promise<JournalPage> {
    const found = await this.#find(id)
    const entries = await this.#records.entries(
      found,
      index,
      detail === 'waits' ? 'brief' : 'others',
    )
    const view = viewOf(found.record.entry, Math.floor(this.link.clock.wallMs()))
    return { ...view, entries: detail === 'results' ? entries : entries.map(outlineOf) }
  }

  async list({ before, limit, ...filter }: JobFilter): Promise<readonly JobStatus[]> {
    const listed: Found[] = []
    const pages = this.#search.pages(filter, await this.#seqOf(before), () => limit - listed.length)
    for await (const page of pages) listed.push(...page)
    return await this.#briefly(listed, filter.queue)
  }

  async search(query: JobSearch): Promise<readonly JobStatus[]> {
    const found = await this.#search.find(query, await this.#seqOf(query.before))
    return await this.#briefly(found, query.queue)
  }

  queues(): Promise<readonly QueueStatus[]> {
    return this.overview.queues()
  }

  async delete(jobs: readonly JobInState[]): Promise<number> {
    try {
      return (await Promise.all(jobs.map((job) => this.#records.delete(job)))).filter(Boolean)
        .length
    } finally {
      await this.link.use(async (broker) => await broker.announceDeletion?.())
    }
  }

  setPaused({ queue, isPaused }: { queue: string; isPaused: boolean }): Promise<void> {
    return this.#registry.setFlag(pauseFlag(queue), isPaused)
  }

  setRateLimit({ queue, limit }: { queue: string; limit: RateLimit | undefined }): Promise<void> {
    return this.#rates.set(queue, limit)
  }

  meter(): () => number {
    return () => this.link.transit.sentBytes + this.#search.readBytes
  }

  serve(consumer: Consumer): JobSource {
    const shared = {
      records: this.#records,
      registry: this.#registry,
      exchange: this.#exchange,
      rights: this.#rights,
      rates: this.#rates,
      news: this.#news,
      maintenance: this.#maintenance,
    }
    const source = new BrokerSource(consumer, { ...this.#parts, ...shared })
    this.#sources.add(source)
    void source.left.then(() => this.#sources.delete(source))
    return source
  }

  async close(): Promise<void> {
    for (const source of this.#sources) source.close()
    const left = Promise.all(Array.from(this.#sources, (source) => source.left))
    const terms = { clock: this.link.clock, timeoutMs: courtesyMs, what: 'the broker' }
    await withDeadline(
      left.then(() => this.#family.idle()),
      terms,
    ).catch(() => {})
    await this.link.close()
    this.#maintenance.stop()
  }

  async #find(id: string): Promise<Found> {
    const found = await this.#records.get(this.#records.nameOf(id))
    const { loss } = this.link
    if (found === undefined && loss !== undefined)
      throw jobError('JOB_UNKNOWN', `there is no job ${id}; ${loss}, so submit those again`)
    if (found === undefined || this.#records.isExpired(found)) throw unknownJob(id)
    return found
  }

  async #act(id: string, step: (draft: JobDraft) => void): Promise<JobStatus> {
    const after = await this.#records.change(await this.#find(id), (draft, found) => {
      if (this.#records.isExpired(found)) throw unknownJob(id)
      step(draft)
    })
    if (after === undefined) throw unknownJob(id)
    await this.#records.followUp(after)
    await this.#family.cancelChildren(after)
    return await this.#statusOf(after)
  }

  async #seqOf(id: string | undefined): Promise<number | undefined> {
    return id === undefined ? undefined : (await this.#find(id)).record.entry.seq
  }

  async #statusOf(found: Found): Promise<JobStatus> {
    return await (await this.#describer(found.record.entry.queue))(found)
  }

  async #briefly(jobs: readonly Found[], queue: string | undefined): Promise<readonly JobStatus[]> {
    const statuses = await Promise.all(jobs.map(await this.#describer(queue)))
    return statuses.map((status) => ({ ...status, stack: undefined }))
  }

  /** Reads what the statuses of one queue, or of all, say about its workers and its pause. */
  async #describer(queue: string | undefined): Promise<(job: Found) => Promise<JobStatus>> {
    const view = await this.#registry.view()
    const workers = Map.groupBy(await this.#registry.present(view, queue), (one) => one.queue)
    return async (found) => {
      const { entry } = found.record
      return statusOf(entry, {
        ...(await this.#search.namesOf(found)),
        workers: countFitting(entry, workers.get(entry.queue) ?? []),
        isPaused: view.flags.has(pauseFlag(entry.queue)),
      })
    }
  }

  async #page(found: Found, given: Position | undefined): Promise<Page> {
    const { entry, result: kept, proof } = found.record
    const { state, marks, parts: count, error } = entry
    const from = given === undefined ? { fence: 0, index: count } : resume(marks, count, given)
    const parts = await this.#records.parts(found, from.index)
    if (!isEnd(state) || from.index + parts.length < count) return { from, parts, end: undefined }
    const result = state === 'done' && kept ? await this.#records.value(found, kept) : undefined
    if (state === 'done') await this.#checkWorker(found, result ?? emptyBytes)
    return { from, parts, end: { state, error, result, proof } as JobEnd }
  }

  /** Any agent with the key can write the record, so the queue counts only as the worker has signed it. */
  async #checkWorker(found: Found, result: Uint8Array): Promise<void> {
    const { entry, input, proof = emptyBytes } = found.record
    const { id, queue } = entry
    const task = taskDigest(queue, await this.#records.value(found, input))
    const proven = checkResult(proof, { id, task, result })
    if (!proven.ok || proven.value.fence === 0)
      throw jobError('JOB_PROTOCOL', `the result of the job ${id} is not what a worker has signed`)
    const { worker, fence } = proven.value
    const atMs = Math.max(fence, submittedMs(id))
    if (await this.#rights.allows({ agent: worker, right: 'work', queue, atMs })) return
    const refusal = this.#exchange.refusalOf(worker)
    const why =
      refusal === undefined
        ? `and no role of that agent here allows "myelin-job-work" about "job/${queue}"`
        : `which ${refusal}; to run the job again, delete it and submit it anew`
    throw jobError('JOB_FORBIDDEN', `the job ${id} was done by ${worker}, ${why}`)
  }
}
