// Values, locks and decisions in a store that others run, such as etcd. shared-records.ts has the
// format.
//
// Every write depends on the revision that was read before it, so two agents cannot undo each other's
// work. Clocks are not compared: a lock is free when an agent has seen no renewal for its time.

import { type Clock, describeError, type Logger, sleep } from '@myelin/base'
import { ConsensusError } from '../errors.ts'
import { decisionsKept } from '../limits.ts'
import { noQuorum } from '../replica/decision.ts'
import type { RequestOf, RequiredLock, StoreRequest, StoreResult } from './commands.ts'
import type { StoreEvent } from './coordination-store.ts'
import { castVote, type StoredDecision } from './decision.ts'
import type { KeyValues } from './key-values.ts'
import {
  readDecision,
  readLock,
  readMember,
  writeDecision,
  writeLock,
  writeMember,
} from './shared-records.ts'
import { type SeenLock, type SeenTerm, StoreMirror } from './store-mirror.ts'
import type { StoredValue } from './store-state.ts'

export interface SharedStoreParts {
  readonly values: KeyValues
  /** The name of this agent among the members. */
  readonly self: string
  readonly clock: Clock
  readonly logger: Logger
  /** Called for each change, in the order of the store. */
  changed(event: StoreEvent): void
  /** While this is false, `changed` misses the values that change in an outage, and none are listed. */
  isWatched?(): boolean
  /** Whether a value is kept apart, so that no list and no watcher shows it. */
  isHidden?(key: string): boolean
}

/** The owner of a lock and the proposer of a decision get this much more time than they asked for. */
const slackMs = 200
/** If the proposer is gone, others end its vote this much later. */
const absentSlackMs = 2_000
const lookMs = 200
const retryMs = 500
const triesMax = 100

export class SharedStore implements AsyncDisposable {
  readonly #parts: SharedStoreParts
  readonly #mirror: StoreMirror
  readonly #closing = new AbortController()
  readonly #started = Promise.withResolvers<void>()
  readonly #working: Promise<unknown>
  #written = 0
  /** Since when, by the monotonic clock, and why the store does not answer. */
  outage:
    | { readonly sinceMs: number; readonly reason: string; readonly isRefused: boolean }
    | undefined

  constructor(parts: SharedStoreParts) {
    this.#parts = parts
    this.#mirror = new StoreMirror(parts)
    this.#working = Promise.all([this.#follow(), this.#keepTime()])
  }

  /** Resolves when the agent gets all further changes. */
  get started(): Promise<void> {
    return this.#started.promise
  }

  /** The revision up to which this agent knows all changes. */
  get revision(): number {
    return this.#mirror.revision
  }

  /** The same, or that of its last write. Undefined until the store has answered. */
  get latest(): number | undefined {
    return this.#mirror.isWhole ? Math.max(this.revision, this.#written) : undefined
  }

  /** The fences of the locks with a prefix, as far as this agent has seen them. */
  fences(prefix: string): ReadonlyMap<string, number> {
    const found = [...this.#mirror.locks].filter(([key]) => key.startsWith(prefix))
    return new Map(found.map(([key, { fence }]) => [key, fence]))
  }

  async get(key: string): Promise<StoredValue | undefined> {
    const found = await this.#parts.values.get(this.#pathOf(key))
    return found && { value: found.value, revision: found.revision }
  }

  async list(prefix = ''): Promise<readonly string[]> {
    const { entries } = await this.#parts.values.list(`values/${prefix}`)
    return entries.map(({ key }) => key.slice('values/'.length)).sort()
  }

  /** Decisions that are open or were made lately, as far as this agent has seen them. */
  get decisions(): ReadonlyMap<string, StoredDecision> {
    return new Map([...this.#mirror.decisions].map(([id, { decision }]) => [id, decision]))
  }

  /** The members, and whether each of them votes. */
  async members(): Promise<ReadonlyMap<string, boolean>> {
    const { entries } = await this.#parts.values.list('members/', { withValues: true })
    return new Map(
      entries.map(({ key, value }) => [key.slice('members/'.length), readMember(value)] as const),
    )
  }

  /** Makes an agent a member that votes or does not, or no member with `undefined`. */
  async setMember(agent: string, isVoter: boolean | undefined): Promise<void> {
    const { values } = this.#parts
    if (isVoter === undefined) await values.delete(`members/${agent}`)
    else await values.put(`members/${agent}`, writeMember(isVoter))
  }

  async do(request: StoreRequest): Promise<StoreResult> {
    // An agent that was closed must not keep its locks.
    this.#closing.signal.throwIfAborted()
    switch (request.op) {
      case 'put':
      case 'delete':
        return await (request.lock
          ? this.#changeUnder(request.lock, request)
          : this.#change(request))
      case 'lock':
        return await this.#lock(request)
      case 'unlock':
        return await this.#unlock(request)
      case 'propose': {
        const { op: _, id, ...decision } = request
        const record = writeDecision({ ...decision, votes: {}, outcome: 'open' })
        const revision = await this.#parts.values.put(`decisions/${id}`, record, 0)
        return { isDone: revision !== undefined, revision: revision ?? 0 }
      }
      case 'vote':
        return await this.#decide(request.id, (decision) =>
          castVote(decision, request.by, request.isFor),
        )
      default:
        return { isDone: true, revision: this.revision }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort(new ConsensusError('CONSENSUS_CLOSED', 'the store is closed'))
    await this.#working
    await this.#parts.values[Symbol.asyncDispose]()
  }

  #pathOf(key: string): string {
    return `${this.#parts.isHidden?.(key) ? 'hidden' : 'values'}/${key}`
  }

  async #change(request: RequestOf<'put'> | RequestOf<'delete'>): Promise<StoreResult> {
    const { values } = this.#parts
    const key = this.#pathOf(request.key)
    const revision =
      request.op === 'put'
        ? await values.put(key, request.value, request.if)
        : await values.delete(key, request.if)
    this.#written = Math.max(this.#written, revision ?? 0)
    if (revision !== undefined) return { isDone: true, revision }
    return { isDone: false, revision: (await values.get(key))?.revision ?? 0 }
  }

  /** Each renewal gives the lock another revision, so the write may have to be made again. */
  async #changeUnder(
    { key: name, fence }: RequiredLock,
    request: RequestOf<'put'> | RequestOf<'delete'>,
  ): Promise<StoreResult> {
    const { values } = this.#parts
    const key = this.#pathOf(request.key)
    const value = request.op === 'put' ? new Uint8Array(request.value) : undefined
    if (values.writeGuarded === undefined) return { isDone: false, revision: 0 }
    return await this.#untilWritten<StoreResult>(async () => {
      const guard = await values.get(`locks/${name}`)
      if (guard === undefined || (readLock(guard.value)?.fence ?? guard.revision) !== fence)
        return { isDone: false, revision: 0, lockState: 'lost' }
      const written = await values.writeGuarded?.({ key, value, expected: request.if, guard })
      this.#written = Math.max(this.#written, written ?? 0)
      if (written !== undefined) return { isDone: true, revision: written, lockState: 'held' }
      if (request.if === undefined) return undefined
      const revision = (await values.get(key))?.revision ?? 0
      return revision === request.if ? undefined : { isDone: false, revision, lockState: 'held' }
    })
  }

  async #lock({ key, owner, ttlMs }: RequestOf<'lock'>): Promise<StoreResult> {
    const { values } = this.#parts
    const path = `locks/${key}`
    return await this.#untilWritten(async () => {
      const held = await values.get(path)
      const lock = readLock(held?.value)
      if (
        held === undefined ||
        lock === undefined ||
        this.#isOver(key, { fence: held.revision, ...lock, revision: held.revision })
      ) {
        const taken = await values.put(path, writeLock({ owner, ttlMs }), held?.revision ?? 0)
        if (taken !== undefined) return { isDone: true, revision: taken, owner }
        // Another agent was faster, and may be so each time. The caller had better queue.
        const { value, revision = 0 } = (await values.get(path)) ?? {}
        const { owner: winner = '', fence = revision } = readLock(value) ?? {}
        return winner === owner ? undefined : { isDone: false, revision: fence, owner: winner }
      }
      const { fence = held.revision } = lock
      if (lock.owner !== owner) return { isDone: false, revision: fence, owner: lock.owner }
      const kept = await values.put(path, writeLock({ owner, ttlMs, fence }), held.revision)
      return kept && { isDone: true, revision: fence, owner }
    })
  }

  async #unlock({ key, owner }: RequestOf<'unlock'>): Promise<StoreResult> {
    const { values } = this.#parts
    const path = `locks/${key}`
    return await this.#untilWritten(async () => {
      const held = await values.get(path)
      const lock = readLock(held?.value)
      if (held === undefined || lock?.owner !== owner)
        return { isDone: false, revision: 0, owner: lock?.owner }
      const deleted = await values.delete(path, held.revision)
      return deleted && { isDone: true, revision: lock.fence ?? held.revision }
    })
  }

  async #decide(
    id: string,
    next: (decision: StoredDecision) => StoredDecision | undefined,
  ): Promise<StoreResult> {
    const { values } = this.#parts
    const path = `decisions/${id}`
    return await this.#untilWritten(async () => {
      const found = await values.get(path)
      const open = readDecision(found?.value)
      const decision = open && next({ ...open, untilMs: 0 })
      if (found === undefined || open === undefined || decision === undefined)
        return { isDone: false, revision: 0 }
      const { votes, outcome } = decision
      const record = writeDecision({ ...open, votes, outcome })
      const revision = await values.put(path, record, found.revision)
      return revision && { isDone: true, revision }
    })
  }

  /** Tries again when others have changed the same key in between. */
  async #untilWritten<Done extends object>(
    attempt: () => Promise<Done | 0 | undefined>,
  ): Promise<Done> {
    for (let i = 0; i < triesMax; i += 1) {
      const done = await attempt()
      if (done) return done
      await sleep(this.#parts.clock, i, this.#closing.signal)
    }
    throw noQuorum(`others change the same key at ${this.#parts.values.place} all the time`)
  }

  /** Whether nobody has renewed a lock for its time, by the clock of this agent. */
  #isOver(name: string, lock: Omit<SeenLock, 'sinceMs'>): boolean {
    const seen = this.#mirror.see(name, lock)
    return seen?.revision === lock.revision && this.#isPast(seen, slackMs)
  }

  #isPast({ sinceMs, ttlMs }: SeenTerm, moreMs: number): boolean {
    return this.#parts.clock.monotonicMs() > sinceMs + ttlMs + moreMs
  }

  async #follow(): Promise<void> {
    const { values, clock, logger } = this.#parts
    const { signal } = this.#closing
    while (!signal.aborted) {
      try {
        await this.#mirror.catchUp(values)
        this.#started.resolve()
        this.outage = undefined
        for await (const change of values.changes(this.revision, signal)) this.#mirror.take(change)
      } catch (error) {
        const fields = { store: values.place, reason: describeError(error) }
        const sinceMs = this.outage?.sinceMs ?? clock.monotonicMs()
        this.outage = {
          sinceMs,
          reason: fields.reason,
          isRefused: Object(error).code === 'CONSENSUS_REFUSED',
        }
        if (!signal.aborted) logger.log('debug', 'cluster-store-delayed', fields)
      }
      await sleep(clock, retryMs, signal).catch(() => {})
    }
  }

  /** Ends the locks and votes whose time is over. Without the store, it is tried again. */
  async #keepTime(): Promise<void> {
    const { clock, values } = this.#parts
    const { signal } = this.#closing
    while (!signal.aborted) {
      await sleep(clock, lookMs, signal).catch(() => {})
      if (signal.aborted) return
      await Promise.allSettled([this.#endLocks(), this.#endVotes(), this.#mirror.keepKeys(values)])
    }
  }

  async #endLocks(): Promise<void> {
    const { values } = this.#parts
    for (const [name, lock] of [...this.#mirror.locks])
      if (this.#isPast(lock, slackMs)) await values.delete(`locks/${name}`, lock.revision)
  }

  async #endVotes(): Promise<void> {
    const { self, values } = this.#parts
    const made: string[] = []
    for (const [id, seen] of [...this.#mirror.decisions]) {
      const isOwn = seen.decision.by === self
      if (seen.decision.outcome !== 'open') {
        if (isOwn) made.push(id)
      } else if (this.#isPast(seen, isOwn ? slackMs : absentSlackMs))
        await this.#decide(id, (open) =>
          open.outcome === 'open' ? { ...open, outcome: 'rejected' } : undefined,
        )
    }
    for (const id of made.slice(0, -decisionsKept)) await values.delete(`decisions/${id}`)
  }
}
