// The keeper of queues: what its own programs and its peers can ask of it. It answers only what is durable.

import { type Clock, type Logger, type Random, withoutCauses } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { assessedOutcome } from '../attempt-rules.ts'
import {
  isEnd,
  type JobFilter,
  type JobInState,
  type JobOrder,
  type JobState,
  type JobStatus,
  type Page,
  type PageQuery,
  type QueueStatus,
  type RateLimit,
  type Report,
} from '../backend.ts'
import { jobError } from '../errors.ts'
import { hasNames, type JobSearch, namesText } from '../job-names.ts'
import { belongsToQueue, isIdOfOrder, isQueueScheduleId } from '../job-rules.ts'
import { countFitting, shownVersion } from '../job-versions.ts'
import type { SenderFacts, SentMessage } from '../journal.ts'
import { queuesMax, sweptMax } from '../limits.ts'
import type { Overview } from '../overview.ts'
import { taskDigest } from '../result-proof.ts'
import type { Hold } from '../rpc/records.ts'
import {
  type Caller,
  findFor,
  heldBy,
  hidesCauses,
  mayChange,
  maySee,
  type Reporter,
  requireManager,
  requireRight,
  statusFor,
} from './caller.ts'
import type { WorkerLink } from './dispatcher.ts'
import { hasNews, type JobEntry, statusOf } from './job-entry.ts'
import { cancelFamily, followUp, startChildren, startScheduled } from './job-family.ts'
import { JobKeys, type KeyRights } from './job-keys.ts'
import { listedJobs, searchedJobs } from './job-lists.ts'
import type { JobStates } from './job-states.ts'
import { JournalCalls } from './journal-calls.ts'
import { Leases, type Registration } from './leases.ts'
import { ReopeningStore, rowBytes } from './reopening-store.ts'
import { SweepTimer } from './sweep-timer.ts'

export interface KeeperParts extends KeyRights {
  readonly self: AgentId
  /** Undefined for jobs in memory. */
  readonly path: string | undefined
  readonly bytesMax: number
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  isRemoved(submitter: AgentId): boolean
  maySubmit(agent: AgentId, queue: string): boolean
  credentialsOf(sender: AgentId): SenderFacts
  /** Whether a restore holds the jobs back, because some may have been cancelled since the backup. */
  isHeld?(): boolean
  /** Called when a job has begun to wait for its turn. */
  waits(queue: string): void
}

const damagedJob = "damage in the keeper's file has destroyed a part of the job"

export class Keeper {
  readonly journals: JournalCalls
  readonly #parts: KeeperParts
  readonly #store: ReopeningStore
  readonly #leases: Leases
  readonly #keys: JobKeys
  /** Readers that wait, by the ids of their jobs. Each says whether the change ends its wait. */
  readonly #readers = new Map<string, Set<(entry: JobEntry | undefined) => void>>()
  readonly #sweep: SweepTimer
  /** The job whose report is being stored. */
  #reporting: string | undefined

  /** Throws `JOB_STORE`. */
  constructor(parts: KeeperParts) {
    this.#parts = parts
    this.#keys = new JobKeys(parts)
    this.#sweep = new SweepTimer(parts.clock, () =>
      this.#store.tryTo((states) => {
        states.sweep()
        this.#sweep.at(states.rows.nextDueMs)
      }),
    )
    this.journals = new JournalCalls({ ...parts, store: () => this.#store })
    this.#leases = new Leases({ ...parts, store: () => this.#store })
    this.#store = new ReopeningStore({
      ...parts,
      changed: (entry, before) => this.#changed(entry, before),
      reopened: () => this.#load(false),
    })
    this.#load(true)
  }

  /** Why the last change could not be stored. */
  get failure(): Error | undefined {
    return this.#store.failure
  }

  get usedBytes(): number {
    return this.#store.usedBytes
  }

  /** Resolves with the id of the job. A caller of 0.4.0 `takesId` of none but its order. */
  async submit(caller: Caller, given: JobOrder, { takesId = false } = {}): Promise<string> {
    const { agent, reach } = caller
    const { queue, idempotencyKey: key } = given
    requireRight(reach(queue) !== 'none', { agent, right: 'submit', queue })
    if (belongsToQueue(given))
      requireRight(reach(queue) === 'all', { agent, right: 'manage', queue })
    else if (!isIdOfOrder(agent, given))
      throw jobError('JOB_INPUT', 'the id does not belong to the job')
    let order = given
    const isNew = await this.#store.confirm((states) => {
      if (key !== undefined && !belongsToQueue(given)) {
        const found = this.#keys.find(states, caller, queue, key)
        if (takesId) order = { ...given, id: found ?? this.#keys.newId(caller, given, key) }
        else if (found !== undefined && found !== given.id) throw keyOfOther(found)
        this.#keys.added(agent)
      }
      if (states.knows(order, agent)) {
        if (belongsToQueue(order)) states.rows.setSubmitter(order.id, agent)
        return false
      }
      this.#store.reserve(agent, rowBytes + order.input.length + 2 * namesText(order).length)
      states.add(order, agent)
      if (agent === this.#parts.self) states.rows.early.added(order)
      if (hasNames(order)) states.rows.names.put((states.find(order.id) as JobEntry).seq, order)
      return true
    })
    if (isNew) this.#store.recovered()
    return order.id
  }

  /** Calls `then` once, when `page` may have news. The result ends the wait. */
  whenNews(caller: Caller, { id, from }: PageQuery, then: () => void): (() => void) | undefined {
    if (this.#store.use((states) => hasNews(findFor(states, caller, id), from))) return void then()
    const readers = this.#readers.get(id) ?? new Set()
    const leave = () => {
      if (readers.delete(reader) && readers.size === 0) this.#readers.delete(id)
    }
    const reader = (entry: JobEntry | undefined) => {
      if (entry !== undefined && !hasNews(entry, from)) return
      leave()
      then()
    }
    this.#readers.set(id, readers.add(reader))
    return leave
  }

  /** `sized` gets the page before it waits for the disk. */
  page(caller: Caller, { id, from }: PageQuery, sized?: (page: Page) => void): Promise<Page> {
    return this.#store.confirm((states) => {
      const entry = findFor(states, caller, id)
      const page = states.page(entry, from)
      sized?.(page)
      const { end } = page
      if (end?.error === undefined || !hidesCauses(caller, entry)) return page
      return { ...page, end: { ...end, error: withoutCauses(end.error) } }
    })
  }

  /** Takes a step with a job, and resolves with its status. */
  async act(
    caller: Caller,
    id: string,
    step: 'status' | 'cancel' | 'retry',
    from?: string,
  ): Promise<JobStatus> {
    return await this.#store.confirm((states) => {
      const entry = findFor(states, caller, id)
      if (step !== 'status' && !mayChange(caller, entry)) requireManager(caller, entry.queue)
      if (step === 'cancel') cancelFamily(states, entry, { isOfUser: true })
      if (step === 'retry') states.rows.values.requireWhole(entry.seq)
      if (step === 'retry') states.retry(entry, from)
      return statusFor(caller, this.#statusOf(entry))
    })
  }

  /** The right to manage a queue alone shows no input of others. */
  input(caller: Caller, id: string, mayWork: (queue: string) => boolean): Promise<Uint8Array> {
    return this.#store.confirm((states) => {
      const { queue, seq, submitter } = findFor(states, caller, id)
      const { agent } = caller
      requireRight(submitter === agent || mayWork(queue), { agent, right: 'work', queue })
      return states.rows.values.input(seq)
    })
  }

  task(caller: Caller, id: string): Promise<Uint8Array> {
    return this.#store.confirm((states) => {
      const { queue, seq } = findFor(states, caller, id)
      return taskDigest(queue, states.rows.values.input(seq))
    })
  }

  send(caller: Caller, message: SentMessage): Promise<void> {
    return this.#store.confirm((states) => {
      const entry = findFor(states, caller, message.id)
      this.#store.reserve(caller.agent, rowBytes + message.data.length, 2)
      states.journals.send(entry, message, this.#parts.credentialsOf(caller.agent))
    })
  }

  list(caller: Caller, filter: JobFilter): Promise<readonly JobStatus[]> {
    return this.#store.confirm((states) =>
      this.#briefly(listedJobs(states, caller, filter)).map((job) => statusFor(caller, job)),
    )
  }

  search(caller: Caller, query: JobSearch): Promise<readonly JobStatus[]> {
    return this.#store.confirm((states) =>
      this.#briefly(searchedJobs(states, caller, query)).map((job) => statusFor(caller, job)),
    )
  }

  async delete(caller: Caller, jobs: readonly JobInState[]): Promise<number> {
    return await this.#store.confirm((states) => {
      let count = 0
      for (const { id, state } of jobs) {
        const entry = states.find(id)
        if (entry?.state !== state || !maySee(caller, entry)) continue
        if (!mayChange(caller, entry)) requireManager(caller, entry.queue)
        states.delete(entry)
        count += 1
      }
      this.#store.shrunk()
      return count
    })
  }

  async setPaused(caller: Caller, queue: string, isPaused: boolean): Promise<void> {
    requireManager(caller, queue)
    await this.#store.confirm(({ rows }) => {
      if (isPaused && rows.paused.size >= queuesMax && !rows.paused.has(queue))
        throw jobError('JOB_FULL', `the keeper has ${queuesMax} paused queues; resume one of them`)
      rows.setPaused(queue, isPaused)
      this.#leases.wake(queue)
    })
  }

  async setRateLimit(caller: Caller, queue: string, limit: RateLimit | undefined): Promise<void> {
    requireManager(caller, queue)
    await this.#store.confirm(({ rows: { limits } }) => {
      const known = limits.rates.get(queue)
      if (limit !== undefined && known === undefined && limits.rates.size >= queuesMax)
        throw jobError('JOB_FULL', `the keeper has ${queuesMax} rate limits; remove one of them`)
      limits.setRate(queue, limit && { limit, slices: known?.slices ?? [] })
      this.#leases.wake(queue)
    })
  }

  /** Without a caller, all of them, as they are in memory. */
  queues(caller?: Caller): readonly QueueStatus[] {
    const rows = this.#store.use((states) => states.rows)
    const { tallies, paused, limits } = rows
    const { dispatchers } = this.#leases
    const names = [
      ...new Set([...tallies.names, ...dispatchers.keys(), ...paused, ...limits.rates.keys()]),
    ].sort()
    return names
      .filter((queue) => caller?.reach(queue) !== 'none')
      .map((queue) => ({
        queue,
        ...(caller?.reach(queue) === 'own' ? rows.tallyOf(queue, caller.agent) : tallies.of(queue)),
        isPaused: paused.has(queue),
        rateLimit: limits.rates.get(queue)?.limit,
        workers: Array.from(
          dispatchers.get(queue)?.workers ?? [],
          ({ link, jobs, streak, isDraining }) => {
            return {
              agent: link.agent,
              concurrency: link.concurrency,
              running: jobs.size,
              isFailing: streak.standing === 'failing',
              isDraining,
              version: shownVersion(link.version),
            }
          },
        ),
      }))
  }

  /** It does not wait for the disk. */
  overview(nowMs: number): Overview {
    const oldestMs = (queue: string) => this.#store.use(({ rows }) => rows.oldestMs(queue)) ?? nowMs
    return {
      queues: this.queues().map((one) => ({
        ...one,
        oldestAgeMs: Math.max(0, nowMs - oldestMs(one.queue)),
      })),
      latest: async (limit, among) =>
        this.#store.use(({ rows }) => rows.latest(limit, among)).map((one) => this.#statusOf(one)),
    }
  }

  serve(link: WorkerLink, holds: readonly Hold[]): Registration {
    return this.#leases.serve(link, holds)
  }

  async report(
    worker: Reporter,
    hold: Hold,
    report: Report,
    { isPipelined = false } = {},
  ): Promise<void> {
    const isNew = await this.#store.confirm((states) => {
      if (states.isRepeated(hold, worker.agent, report)) return false
      const entry = heldBy(states, worker, hold)
      if (isPipelined && report.serial !== entry.serial + 1)
        throw jobError('JOB_UNREACHABLE', 'an earlier report is not stored')
      // Empty parts take room too.
      const { entries = [] } = report
      const framing = entries.reduce(
        (sum, { data }) => sum + rowBytes + data.length,
        4 * report.parts.length,
      )
      const values = [...report.parts, report.result, report.checkpoint?.value]
      const bytes = values.reduce((sum, value) => sum + (value?.length ?? 0), framing)
      if (bytes > 0) this.#store.reserve(worker.agent, bytes, 2)
      this.#reporting = entry.id
      try {
        states.report(entry, report, {
          ...this.#leases.assess(entry.id, assessedOutcome(entry, report)),
          version: worker.version,
        })
      } finally {
        this.#reporting = undefined
      }
      startChildren(states, { parent: entry, entries }, this.#parts.maySubmit)
      return true
    })
    if (isNew) this.#store.recovered()
  }

  /** Parts of the job of a running attempt. */
  stored(
    worker: Reporter,
    hold: Hold & { readonly index: number },
    sized?: (parts: readonly Uint8Array[]) => void,
  ): Promise<readonly Uint8Array[]> {
    return this.#store.confirm((states) => {
      const { seq, parts: count } = heldBy(states, worker, hold)
      const parts = hold.index < count ? states.rows.values.parts(seq, hold.index) : []
      sized?.(parts)
      return parts
    })
  }

  /** Cancels the jobs of a submitter that have not ended, and resolves with their number. */
  async cancelAllOf(submitter: AgentId): Promise<number> {
    for (let [count, afterSeq] = [0, 0]; ; ) {
      const entries = await this.#store.confirm((states) => {
        const found = states.rows.unfinishedOf(submitter, afterSeq, sweptMax)
        for (const { id } of found.filter(isOwned)) states.cancel(states.find(id) as JobEntry)
        return found
      })
      count += entries.filter(isOwned).length
      if (entries.length < sweptMax) return count
      afterSeq = (entries.at(-1) as JobEntry).seq
    }
  }

  async close(): Promise<void> {
    this.#sweep.cancel()
    const closing = this.#store.close()
    this.#leases.close()
    this.#wakeReaders()
    await closing
  }

  #briefly(entries: readonly JobEntry[]): readonly JobStatus[] {
    return entries.map((entry) => ({ ...this.#statusOf(entry), stack: undefined }))
  }

  #statusOf(entry: JobEntry): JobStatus {
    const workers = this.#leases.dispatchers.get(entry.queue)?.workers ?? []
    return this.#store.use(({ rows }) =>
      statusOf(entry, {
        ...rows.names.of(entry.seq),
        workers: countFitting(
          entry,
          Array.from(workers, ({ link }) => link),
        ),
        isPaused: rows.paused.has(entry.queue),
      }),
    )
  }

  #changed(entry: JobEntry, before: JobState | undefined): void {
    const { id, queue, state, dueMs } = entry
    if (before === 'running' && state !== 'running')
      this.#leases.ended(entry, { isReported: this.#reporting === id })
    if (state === 'waiting') {
      this.#leases.wake(queue)
      this.#parts.waits(queue)
    }
    if (state === 'dead' && before !== state)
      this.#parts.logger.log('warn', 'job-dead', { queue, job: id, reason: entry.error })
    this.#sweep.at(dueMs)
    this.journals.changed(entry)
    if (state === 'running' || isEnd(state))
      for (const reader of this.#readers.get(id) ?? []) reader(entry)
    if (entry.journal !== undefined) this.#store.use((states) => this.#followUp(states, entry))
  }

  #followUp(states: JobStates, entry: JobEntry): void {
    followUp(states, entry)
    startScheduled(states, entry, ({ queue, input }) => {
      const agent = entry.submitter
      requireRight(this.#parts.maySubmit(agent, queue), { agent, right: 'submit', queue })
      this.#store.reserve(entry.submitter, rowBytes + input.length)
    })
  }

  #load(isStart: boolean): void {
    this.#store.tryTo((states) => {
      this.#leases.load(states, { isStart })
      for (const { id } of states.rows.damaged()) {
        const entry = states.find(id) as JobEntry
        if (!isEnd(entry.state)) states.fail(entry, { outcome: 'refused', reason: damagedJob })
      }
    })
    this.#sweep.at(0)
    this.#wakeReaders()
  }

  #wakeReaders(): void {
    this.journals.wakeAll()
    for (const readers of [...this.#readers.values()])
      for (const reader of [...readers]) reader(undefined)
  }
}

function keyOfOther(id: string): Error {
  const fix = 'upgrade this agent to get that job, or use a new key'
  return jobError('JOB_CONFLICT', `the idempotency key names the job ${id} of the queue; ${fix}`)
}

/** A schedule that belongs to its queue waits for its next submitter. */
function isOwned({ id, journal }: JobEntry): boolean {
  return journal?.schedule === undefined || !isQueueScheduleId(id)
}
