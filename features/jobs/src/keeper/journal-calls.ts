// What readers and running attempts ask a keeper about the journal of a job.

import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { stepTermsOf } from '../attempt-rules.ts'
import type {
  JournalEntry,
  JournalPage,
  JournalQuery,
  JournalView,
  SenderFacts,
  SentAnswer,
  StepTerms,
} from '../journal.ts'
import { allowance, StartSpacing, withStarts } from '../rate-window.ts'
import type { Hold } from '../rpc/records.ts'
import { outlineOf } from '../steps/entries.ts'
import { entryWithoutCauses } from '../steps/hidden-causes.ts'
import { isNews } from '../steps/notes.ts'
import { concernsAnswer } from '../steps/signed-message.ts'
import { type Caller, findFor, heldBy, hidesCauses, type Reporter } from './caller.ts'
import type { JobEntry } from './job-entry.ts'
import type { JobStates } from './job-states.ts'
import { emptyJournal, viewOf } from './journal-state.ts'
import { type ReopeningStore, rowBytes } from './reopening-store.ts'
import { skipTreeTime } from './tree-time.ts'

export interface JournalCallsParts {
  readonly clock: Clock
  store(): ReopeningStore
  credentialsOf(sender: AgentId): SenderFacts
}

export class JournalCalls {
  readonly #parts: JournalCallsParts
  readonly #spacing = new StartSpacing()
  /** One for each running job whose attempt waits for news. Without an entry, it stops waiting. */
  readonly #watchers = new Map<string, (entry?: JobEntry) => void>()

  constructor(parts: JournalCallsParts) {
    this.#parts = parts
  }

  /** `sized` gets the entries before it waits for the disk, as does the next. */
  page(
    caller: Caller,
    { id, index, detail }: JournalQuery,
    sized?: (entries: readonly JournalEntry[]) => void,
  ): Promise<JournalPage> {
    return this.#parts.store().confirm((states) => {
      const job = findFor(states, caller, id)
      const stored = states.rows.values.entries(job.seq, index)
      const shown = hidesCauses(caller, job) ? stored.map(entryWithoutCauses) : stored
      const entries = detail === 'results' ? shown : shown.map(outlineOf)
      sized?.(entries)
      return { ...viewOf(job, this.#nowMs), entries }
    })
  }

  entries(
    worker: Reporter,
    hold: Hold & { readonly index: number },
    sized?: (entries: readonly JournalEntry[]) => void,
  ): Promise<readonly JournalEntry[]> {
    return this.#parts.store().confirm((states) => {
      const entries = states.rows.values.entries(heldBy(states, worker, hold).seq, hold.index)
      sized?.(entries)
      return entries
    })
  }

  answer(caller: Caller, answer: SentAnswer): Promise<boolean> {
    const store = this.#parts.store()
    return store.confirm((states) => {
      const job = findFor(states, caller, answer.id)
      for (const entry of states.rows.values.heads(job.seq, answer.since))
        if (concernsAnswer(entry, answer)) return false
      store.reserve(caller.agent, rowBytes + answer.data.length, 2)
      return states.journals.answer(job, answer, this.#parts.credentialsOf(caller.agent))
    })
  }

  async news(
    worker: Reporter,
    { after, ...hold }: Hold & { readonly after: number | undefined },
    signal?: AbortSignal,
  ): Promise<JournalView> {
    const store = this.#parts.store()
    if (after !== undefined && signal?.aborted !== true) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const stop = (): void => resolve()
      const watcher = this.#watcher(after, stop)
      const job = store.use((states) => heldBy(states, worker, hold))
      this.#watchers.get(hold.id)?.()
      this.#watchers.set(hold.id, watcher)
      signal?.addEventListener('abort', stop)
      watcher(job)
      await promise
      signal?.removeEventListener('abort', stop)
      if (this.#watchers.get(hold.id) === watcher) this.#watchers.delete(hold.id)
    }
    return await store.confirm((states) => viewOf(heldBy(states, worker, hold), this.#nowMs))
  }

  async stepTerms(worker: Reporter, hold: Hold): Promise<StepTerms> {
    const job = this.#parts.store().use((states) => heldBy(states, worker, hold))
    return stepTermsOf(job)
  }

  /** The caller has checked the worker's right to that queue. */
  takeStart(
    worker: Reporter,
    hold: Hold & { readonly limit: string },
  ): Promise<number | undefined> {
    return this.#parts.store().confirm((states) => {
      heldBy(states, worker, hold)
      const { limits } = states.rows
      const [window, nowMs] = [limits.rates.get(hold.limit), this.#nowMs]
      if (window === undefined) return undefined
      if (allowance(window, nowMs) === 0) return this.#spacing.waitMs(hold.limit, window, nowMs)
      limits.setRate(hold.limit, withStarts(window, 1, nowMs))
      return 0
    })
  }

  wake({ agent, queue }: Reporter, { id, fence }: Hold): Promise<boolean> {
    return this.#parts.store().confirm((states) => {
      const job = states.find(id)
      return job?.queue === queue && job.worker === agent && states.journals.wake(job, fence)
    })
  }

  /** A worker skips the time only of a tree in all of whose queues it may work. */
  skipTree(id: string, mayWork: (queue: string) => boolean): Promise<string | undefined> {
    const store = this.#parts.store()
    const find = (one: string): JobEntry | undefined => {
      const job = store.use((states) => states.find(one))
      return job && mayWork(job.queue) ? job : undefined
    }
    const skip = (seen: JobEntry, skippedMs: number): boolean =>
      store.use((states) => states.journals.skip(states.find(seen.id), seen, skippedMs))
    return skipTreeTime({ clock: this.#parts.clock, settleMs: 0, find, skip }, id)
  }

  changed(job: JobEntry): void {
    this.#watchers.get(job.id)?.(job)
  }

  /** The store has been opened again, or closes. */
  wakeAll(): void {
    for (const watcher of this.#watchers.values()) watcher()
  }

  get #nowMs(): number {
    return Math.floor(this.#parts.clock.wallMs())
  }

  #watcher(after: number, stop: () => void): (job?: JobEntry) => void {
    let seen = after
    const hasNews = ({ rows }: JobStates, { seq, journal = emptyJournal }: JobEntry): boolean => {
      const from = seen
      seen = journal.length
      return from < seen && rows.values.heads(seq, from).some(isNews)
    }
    return (job) => {
      if (job?.state !== 'running' || this.#parts.store().use((states) => hasNews(states, job)))
        stop()
    }
  }
}
