// The queues of this agent, as its own programs use them. The file is created with the first job.

import type { AgentId } from '@myelin/identity'
import type {
  Consumer,
  InputQuery,
  JobInState,
  JobOrder,
  JobSource,
  JobStatus,
  Page,
  PageQuery,
} from '../backend.ts'
import { closed, hasCode, jobError, unknownJob } from '../errors.ts'
import { type HoldCalls, Holds } from '../holds.ts'
import type { JournalPage, JournalQuery, SentAnswer, SentMessage } from '../journal.ts'
import { firstVersion } from '../limits.ts'
import type { Caller } from './caller.ts'
import type { WorkerLink } from './dispatcher.ts'
import type { Keeper } from './keeper.ts'
import type { Registration } from './leases.ts'
import { type ManagedBackend, operationsBy } from './queue-operations.ts'

export interface LocalBackendParts {
  readonly self: AgentId
  isStored(): boolean
  /** Throws `JOB_STORE`. */
  create(): Keeper
  /** Called after `create`. */
  opened(): void
}

export class LocalBackend implements ManagedBackend {
  readonly operations = operationsBy((one, params) => one.run(this, this.#caller, params))
  readonly #parts: LocalBackendParts
  readonly #caller: Caller
  readonly #sources = new Set<LocalSource>()
  #keeper: Keeper | undefined
  #isClosed = false

  constructor(parts: LocalBackendParts) {
    this.#parts = parts
    this.#caller = { agent: parts.self, reach: () => 'all' }
  }

  /** Undefined until there is a file, and it is open. */
  get keeper(): Keeper | undefined {
    return this.#keeper
  }

  /** Opens the file, or creates it. */
  open(): Keeper {
    if (this.#isClosed) throw closed('agent')
    if (this.#keeper !== undefined) return this.#keeper
    const keeper = this.#parts.create()
    this.#keeper = keeper
    for (const source of this.#sources) source.start(keeper)
    this.#parts.opened()
    return keeper
  }

  /** The same if the file exists. */
  openIfUsed(): Keeper | undefined {
    const isUsed = this.#isClosed || this.#keeper !== undefined || this.#parts.isStored()
    return isUsed ? this.open() : undefined
  }

  async submit(order: JobOrder): Promise<string> {
    return await this.open().submit(this.#caller, order, { takesId: true })
  }

  async read(query: PageQuery, signal: AbortSignal | undefined): Promise<Page> {
    const keeper = this.#keeperOf(query.id)
    const { promise, resolve } = Promise.withResolvers<void>()
    const wake = () => resolve()
    let leave: (() => void) | undefined
    try {
      leave = keeper.whenNews(this.#caller, query, wake)
      signal?.addEventListener('abort', wake)
      await promise
      signal?.throwIfAborted()
      return await keeper.page(this.#caller, query)
    } catch (error) {
      throw awayIfFailed(error)
    } finally {
      leave?.()
      signal?.removeEventListener('abort', wake)
    }
  }

  async status(id: string): Promise<JobStatus> {
    return await this.#keeperOf(id).act(this.#caller, id, 'status')
  }

  async cancel(id: string): Promise<JobStatus> {
    return await this.#keeperOf(id).act(this.#caller, id, 'cancel')
  }

  async retry(id: string, from?: string): Promise<JobStatus> {
    return await this.#keeperOf(id).act(this.#caller, id, 'retry', from)
  }

  async input({ id }: InputQuery): Promise<Uint8Array> {
    return await this.#keeperOf(id).input(this.#caller, id, () => true)
  }

  async task(id: string): Promise<Uint8Array> {
    return await this.#keeperOf(id).task(this.#caller, id)
  }

  async send(message: SentMessage): Promise<void> {
    await this.#keeperOf(message.id).send(this.#caller, message)
  }

  async answer(answer: SentAnswer): Promise<boolean> {
    return await this.#keeperOf(answer.id).journals.answer(this.#caller, answer)
  }

  async journal(query: JournalQuery): Promise<JournalPage> {
    return await this.#keeperOf(query.id).journals.page(this.#caller, query)
  }

  async delete(jobs: readonly JobInState[]): Promise<number> {
    return (await this.openIfUsed()?.delete(this.#caller, jobs)) ?? 0
  }

  serve(consumer: Consumer): JobSource {
    const source = new LocalSource(this.#parts.self, consumer, () => this.#sources.delete(source))
    this.#sources.add(source)
    if (this.#keeper !== undefined) source.start(this.#keeper)
    return source
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#keeper?.close()
  }

  #keeperOf(id: string): Keeper {
    const keeper = this.openIfUsed()
    if (keeper === undefined) throw unknownJob(id)
    return keeper
  }
}

/** A reader waits while the store fails, as it does while the keeper is away. */
export function awayIfFailed(error: unknown): unknown {
  return hasCode(error, 'JOB_STORE') ? jobError('JOB_UNREACHABLE', error.message, error) : error
}

class LocalSource implements JobSource {
  readonly trouble = undefined
  readonly #self: AgentId
  readonly #consumer: Consumer
  readonly #closed: () => void
  #registration: Registration | undefined
  #wanted = 0
  #received = 0
  #isDraining = false

  constructor(self: AgentId, consumer: Consumer, closed: () => void) {
    this.#self = self
    this.#consumer = consumer
    this.#closed = closed
  }

  start(keeper: Keeper): void {
    const { queue, concurrency, number, version = firstVersion } = this.#consumer
    const from = this.#self
    const holds = new Holds(this.#consumer, this)
    const calls: HoldCalls = {
      from,
      stored: ({ id, fence }, index) => keeper.stored(link, { id, fence, index }),
      entries: ({ id, fence }, index) => keeper.journals.entries(link, { id, fence, index }),
      services: (hold) => ({
        news: (after, signal) => keeper.journals.news(link, { ...hold, after }, signal),
        stepTerms: () => keeper.journals.stepTerms(link, hold),
        takeStart: (limit) => keeper.journals.takeStart(link, { ...hold, limit }),
      }),
      wake: (hold) => keeper.journals.wake(link, hold),
      skipTree: (id) => keeper.journals.skipTree(id, () => true),
      report: (hold, report) => keeper.report(link, hold, report),
    }
    const link: WorkerLink = {
      agent: from,
      queue,
      concurrency,
      number,
      version,
      mayWork: () => true,
      give: (assignment) => {
        this.#received += 1
        holds.take(assignment, calls)
        return undefined
      },
      revoke: (hold, reason) => holds.revoke(hold, reason),
      more: (hasMore) => this.#consumer.hasMore(this, hasMore),
    }
    this.#registration = keeper.serve(link, [])
    this.#registration.limit(this.#wanted)
    if (this.#isDraining) this.drain()
  }

  want(count: number): void {
    this.#wanted = count
    this.#registration?.limit(this.#received + count)
  }

  drain(): void {
    this.#isDraining = true
    this.#registration?.drain()
  }

  close(): void {
    this.#registration?.close({ reason: 'its worker has stopped', graceMs: 0 })
    this.#closed()
  }
}
