// A backend where queues live: this agent, another one, or a broker. Workers and handles know only this.
//
// Whatever a backend confirms or shows is durable. A call that fails with `JOB_UNREACHABLE` may have taken
// effect, so each call can be repeated without harm. Values are bytes here.

import type { AgentId } from '@myelin/identity'
import type { JobError } from './errors.ts'
import type {
  Expected,
  JournalEntry,
  JournalPage,
  JournalQuery,
  JournalView,
  NewEntry,
  SenderFacts,
  SenderStanding,
  SentAnswer,
  SentMessage,
  Sleep,
  StepServices,
} from './journal.ts'

export const jobStates = ['waiting', 'delayed', 'running', 'done', 'dead', 'cancelled'] as const

/** `delayed` is a wait for a time, also that between attempts. The last three states are ends. */
export type JobState = (typeof jobStates)[number]

export function isEnd(state: JobState): boolean {
  return state === 'done' || state === 'dead' || state === 'cancelled'
}

/** At most so many runs of a queue start in any period of this length. */
export interface RateLimit {
  readonly starts: number
  readonly periodMs: number
}

/** A job with a schedule never runs itself. It stays `delayed`, and starts a copy as its child at each time. */
export interface Schedule {
  readonly cron: string
  readonly timeZone: string
}

/** A job as it is submitted. */
export interface JobOrder {
  /** With an idempotency key, it is `keyedJobId`, and the backend may choose another. */
  readonly id: string
  readonly queue: string
  readonly input: Uint8Array
  readonly priority: number
  readonly delayMs: number
  readonly attempts: number
  /** Whether the program has set `attempts` to the value that is also the default. */
  readonly isAttemptsSet?: boolean | undefined
  readonly backoffMs: number
  readonly timeLimitMs: number | undefined
  readonly keepMs: number
  /** 0 without affinity. */
  readonly lane: number
  readonly idempotencyKey: string | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  readonly orderingKey?: string | undefined
  readonly schedule?: Schedule | undefined
  readonly trace: string | undefined
}

/** What the keeper of a job says about it. Times are Unix time in ms, by the keeper's clock. */
export interface JobStatus {
  readonly id: string
  readonly queue: string
  readonly state: JobState
  readonly submitter: AgentId
  /** The agent of the last attempt. */
  readonly worker: AgentId | undefined
  /** How many workers of the queue can run the job now. With 0, a waiting job waits for the first. */
  readonly workers: number
  readonly priority: number
  /** How many attempts have begun. It can exceed `attempts`, because not every attempt counts. */
  readonly attempt: number
  /** The option `attempts` of the job. */
  readonly attempts: number
  /** How many failures of the handler count against `attempts`. */
  readonly failures: number
  /** How many attempts have ended because their worker was killed, hung or was cut off. */
  readonly losses: number
  /** How many attempts a worker has given back in good order, as in a deploy. */
  readonly handovers: number
  /** Whether the queue of the job is paused. */
  readonly isPaused: boolean
  /** The number of stored steps and of waits that have ended. */
  readonly steps: number
  /** What a job that has gone to sleep waits for, apart from `dueMs`. Its state is `delayed`. */
  readonly sleep: Expected | undefined
  /** The id of the job that has started this one as its child. */
  readonly parent: string | undefined
  /** Whether an earlier job with its `orderingKey` has not ended. Its state is `delayed` then. */
  readonly isBlocked: boolean
  /** With a schedule, `dueMs` is its next time. */
  readonly schedule: Schedule | undefined
  /** The number of stored parts. */
  readonly parts: number
  /** Why the last attempt has failed, with the messages of its causes unless you are an outsider. */
  readonly error: string | undefined
  /** The stack trace of that error and of its causes, unless you are an outsider. Lists leave it out. */
  readonly stack: string | undefined
  readonly createdMs: number
  /** When the last attempt began. */
  readonly startedMs: number | undefined
  /** When a delayed job may run. */
  readonly dueMs: number | undefined
  readonly endedMs: number | undefined
  /** When a job that has ended is deleted. */
  readonly expiresMs: number | undefined
  /** The trace of the job, as the header `traceparent` has it. */
  readonly trace: string | undefined
  /** The options of its submit. */
  readonly idempotencyKey?: string | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  /** The version of the workers that it needs, once it has stored a step or a wait. */
  readonly version?: number | undefined
}

/** The jobs of a queue by their states, and who serves it. */
export interface QueueStatus extends Readonly<Record<JobState, number>> {
  readonly queue: string
  /** A paused queue accepts jobs and starts none. */
  readonly isPaused: boolean
  readonly rateLimit?: RateLimit | undefined
  readonly workers: readonly {
    readonly agent: AgentId
    readonly concurrency: number
    readonly running: number
    /** Whether it has failed three or more different jobs since its last success. */
    readonly isFailing: boolean
    /** Whether it only finishes its running jobs. */
    readonly isDraining: boolean
    /** That of its workflow, unless it is the first. */
    readonly version?: number | undefined
  }[]
}

export type JobInState = Pick<JobStatus, 'id' | 'state'>

export interface JobFilter {
  readonly queue: string | undefined
  readonly state: JobState | undefined
  /** Only jobs that were submitted before this one. */
  readonly before: string | undefined
  readonly limit: number
}

/** How far a reader has come: the number of parts, as they were when the attempt with this fence wrote last. */
export interface Position {
  readonly fence: number
  readonly index: number
}

export interface PageQuery {
  readonly id: string
  /** Undefined to get no parts, and to wait for the end. */
  readonly from: Position | undefined
}

export interface InputQuery {
  readonly id: string
  readonly isWhole: boolean
}

export interface Page {
  /** The position of the first part. Its index is below that of the query if parts were replaced. */
  readonly from: Position
  readonly parts: readonly Uint8Array[]
  /** Only there if the job has ended, and no part follows. */
  readonly end: JobEnd | undefined
}

export interface JobEnd {
  readonly state: 'done' | 'dead' | 'cancelled'
  readonly error: string | undefined
  readonly result: Uint8Array | undefined
  readonly proof: Uint8Array | undefined
}

/** One attempt, as its worker gets it. */
export interface Assignment {
  readonly id: string
  readonly submitter: AgentId
  readonly input: Uint8Array
  readonly attempt: number
  /** Larger than that of every earlier attempt of the job. */
  readonly fence: number
  readonly timeLimitMs: number | undefined
  readonly trace: string | undefined
  readonly checkpoint: Checkpoint | undefined
  /** The number of parts that earlier attempts have stored. */
  readonly parts: number
  /** With `attempts: 1`, no other worker can get the job, so it need not stop when its lease ends. */
  readonly isOnlyAttempt: boolean
  readonly isolation: Isolation | undefined
  /** Undefined if the keeper has a version without steps. */
  readonly journal?: JournalView | undefined
  /** Undefined if the keeper cannot skip the time of a tree of jobs. */
  readonly hasParent?: boolean | undefined
  readonly labels?: JobOrder['labels']
}

/**
 * How a job that has lost a worker is kept apart from others. Its attempt counts from its first
 * report, so the worker sends an empty one before it calls the handler.
 */
export interface Isolation {
  /** The share of the slots that such jobs may fill is halved this many times. */
  readonly halvings: number
  /** Whether no other job may run in the process. */
  readonly isAlone: boolean
  /** The isolation ends this long after the assignment, so that no job waits for ever. */
  readonly durationMs: number
}

export interface Checkpoint {
  readonly value: Uint8Array
  /** The number of parts before it. The next attempt goes on there. */
  readonly index: number
}

/**
 * `failed` is tried again after a delay, `lost` and `handover` at once, and `refused` never.
 * `returned` gives back an attempt that has not begun. The order is that of the wire.
 */
export const outcomes = [
  'running',
  'done',
  'failed',
  'lost',
  'refused',
  'returned',
  'handover',
  'asleep',
] as const
export type Outcome = (typeof outcomes)[number]

/** What an attempt has done since its last report. Only a pipeline has several in progress. */
export interface Report {
  /** Counts the reports of an attempt from 1. One that comes again is confirmed, and changes nothing. */
  readonly serial: number
  /** Where `parts` begin. If there are any, or the job is done, stored parts from here on are replaced. */
  readonly index: number
  readonly parts: readonly Uint8Array[]
  readonly checkpoint: Checkpoint | undefined
  /** Only with the outcome `running`. */
  readonly entries?: readonly NewEntry[] | undefined
  readonly outcome: Outcome
  /** With the outcome `failed`, a step has failed that has attempts left, and the job pays nothing. */
  readonly sleep?: Sleep | undefined
  readonly error: string | undefined
  readonly stack: string | undefined
  readonly result: Uint8Array | undefined
  readonly proof: Uint8Array | undefined
}

export interface ChildResult {
  readonly name: string
  readonly queue: string
  readonly value: Uint8Array
  readonly proof?: Uint8Array | undefined
}

export interface SenderQuery extends Pick<SenderFacts, 'pass' | 'certificate'> {
  readonly sender: AgentId
  /** Whether the sender is in the option `from` of the wait. */
  readonly isNamed: boolean
  /** Whether an earlier run has taken the message. */
  readonly wasTaken: boolean
}

/** Its calls are repeated after `JOB_UNREACHABLE`, `JOB_STORE` and `JOB_FULL`, until the lease is lost. */
export interface Lease extends Assignment {
  readonly services?: (() => StepServices) | undefined
  /** The agent that has given this worker the job, as proved by its session or its signature. */
  readonly from: AgentId
  /** A batch of stored parts from this index on. */
  stored(index: number): Promise<readonly Uint8Array[]>
  /** A batch of the journal from this index on, without the data of `child` entries. */
  entries(index: number): Promise<readonly JournalEntry[]>
  /** Applies a rule to an agent, with the certificate that the backend has of it. */
  readonly admits?: ((agent: AgentId, isAllowed: () => boolean) => Promise<boolean>) | undefined
  /** False if the backend is at the end of an anonymous path, which no trace context may take. */
  readonly mayTrace?: (() => boolean) | undefined
  /** Set for the replay of an exported job, in which no step may run. */
  readonly isTrial?: boolean | undefined
  /** See `skipTreeTime`. It also works after the attempt. */
  readonly skipTree?: (() => Promise<string | undefined>) | undefined
  /** Ends the sleep of the attempt with this fence. False if the job is not in that sleep. It holds no reference to the attempt. */
  readonly wake?: ((hold: Pick<Assignment, 'id' | 'fence'>) => Promise<boolean>) | undefined
  /** Asks about a sender that this agent does not know. */
  readonly standingOf?: ((sender: AgentId) => Promise<SenderStanding>) | undefined
  /** Set in a trial, where no agent decides if the message of a sender counts. */
  readonly acceptsSender?: ((query: SenderQuery) => Promise<boolean>) | undefined
  /** Where no keeper has checked who has made the result of a child, this does. It rejects with `JOB_FORBIDDEN`. */
  readonly checkChild?: ((child: ChildResult) => Promise<void>) | undefined
  /** Rejects with `JOB_LOST` or `JOB_CANCELLED` if the job is no longer this attempt's. */
  report(report: Report): Promise<void>
  /**
   * Sends a report while earlier ones are in flight, or returns undefined if it cannot now. Unless it
   * resolves with true, the report has to be repeated in its turn.
   */
  pipeline?(report: Report): Promise<boolean> | undefined
}

/** An attempt, as its source sees it. */
export interface LeasedAttempt {
  /** Whether the handler has returned a result. */
  readonly hasResult: boolean
  /** The job is cancelled, or no longer belongs to this attempt. */
  lose(reason: JobError): void
  /** The backend has been silent for a whole lease. The attempt goes on reporting. */
  expire(): void
}

/** A worker, as backends see it. */
export interface Consumer {
  readonly queue: string
  readonly concurrency: number
  /** Tells the workers of one agent apart. After a restart, the same numbers are used again. */
  readonly number: number
  /** That of its workflow. The default is the first. */
  readonly version?: number | undefined
  take(source: JobSource, lease: Lease): LeasedAttempt
  /** Says whether jobs wait at the source that this worker has not asked for. */
  hasMore(source: JobSource, hasMore: boolean): void
}

/** The traffic between a worker and its backend. The counts start over with each connection. */
export interface Transit {
  readonly sentBytes: number
  readonly receivedBytes: number
  /** How long the path may stand still although the other end works, in ms. It is 0 in a local network. */
  readonly outageMs: number
}

/** Reads the pages of one job in their order. */
export type PageReader = Pick<QueueBackend, 'read'> & Disposable

/** The jobs that one backend has for one worker. It keeps leases alive, and connects again by itself. */
export interface JobSource {
  /** Asks for this many further jobs, in place of what was asked for before. */
  want(count: number): void
  /** The worker takes no more jobs, so its affinity keys go to others. */
  drain(): void
  /** After `drain`, resolves when no further job is on its way. It never rejects. */
  drained?(): Promise<unknown>
  /** Resolves when the backend knows the worker, or the first try to tell it has failed. */
  readonly announced?: Promise<void>
  /** Why no jobs can come at the moment. */
  readonly trouble: string | undefined
  readonly transit?: Transit | undefined
  /** The bytes that have come of a job that has not arrived whole. */
  readonly arrivingBytes?: number
  close(): void
}

export interface QueueBackend {
  /** Resolves with the id of the job. One that exists stays as it is. Throws `JOB_CONFLICT` if it has another input. */
  submit(order: JobOrder): Promise<string>
  /** Waits until there is a part, a replacement or an end. Throws `JOB_UNKNOWN`, as do the next three. */
  read(query: PageQuery, signal: AbortSignal | undefined): Promise<Page>
  status(id: string): Promise<JobStatus>
  /** Leaves a job that has ended as it is. One that cleans up ends only after that. */
  cancel(id: string): Promise<JobStatus>
  /** Gives a dead or cancelled job all its attempts again, and leaves any other as it is. */
  retry(id: string, from?: string): Promise<JobStatus>
  /**
   * Without `isWhole`, another machine gives no input that is large. A keeper rejects with `JOB_FORBIDDEN` unless
   * the agent has submitted the job, or may work on its queue.
   */
  input(query: InputQuery): Promise<Uint8Array | undefined>
  /** The `taskDigest` of a job, to which its messages are bound. */
  task(id: string): Promise<Uint8Array>
  /** Throws `JOB_CONFLICT` if the job has ended. Workers ignore a message that is stored twice. */
  send(message: SentMessage): Promise<void>
  /** The same. It stores nothing and resolves with false if a later entry concerns the wait. */
  answer(answer: SentAnswer): Promise<boolean>
  journal(query: JournalQuery): Promise<JournalPage>
  /** Deletes those of the jobs that are still in the given state, and returns their number. */
  delete(jobs: readonly JobInState[]): Promise<number>
  serve(consumer: Consumer): JobSource
  /** For a backend that can fetch pages before they are asked for. */
  openReader?(): PageReader
  /** Returns a count of bytes that rises while the calls that are open now, or their answers, move. */
  meter?(): (() => number) | undefined
  /** Calls that wait reject with `JOB_CLOSED`. */
  close(): Promise<void>
}
