// What queues need of a broker: one sealed record for each job, which is replaced only by somebody who
// has seen the last one, and lists in which the records are filed. The broker decides nothing else.
//
// Jobs and workers have names here that tell nothing. All calls throw the errors of jobs.

import type { JobFilter, JobState } from '../backend.ts'

/**
 * Waiting jobs are listed by source and lane. All begin in this source. A worker moves a job that it
 * will not take to a source for its submitter, which it then leaves out.
 */
export const commonSource = '0'.repeat(16)

export interface Stored {
  readonly name: string
  /** Rises with each change, and is never used again for this name. */
  readonly revision: number
  readonly sealed: Uint8Array
  /** The format version and what format 2 adds (record-extension.ts). News of a change lacks it. */
  readonly extension?: Uint8Array | undefined
}

/** What the broker knows of a job. */
export interface Filing {
  readonly queue: string
  readonly state: JobState
  /** Orders jobs by age: about the time of the submit, in microseconds. */
  readonly seq: number
  readonly priority: number
  /** From `journalLane` on, the job and its time are filed where earlier versions do not look. */
  readonly lane: number
  readonly dueMs: number | undefined
  /** Whether `dueMs` is that of a follow-up (broker-family.ts), and not the job's own. */
  readonly needsFollowUp?: boolean
  readonly fence: number
  /** The worker of a running job. */
  readonly registration: string | undefined
}

export interface Change extends Stored {
  readonly filing: Filing
  /** Undefined for a new job, whose `revision` is 0. Otherwise that is the one to replace. */
  readonly before: Filing | undefined
  /** Tells the values of this job from those of an earlier one with its name. */
  readonly group: string
  /** Each key only ever gets one value. */
  readonly values: ReadonlyMap<string, Uint8Array>
  readonly drops: readonly string[]
  /** A worker that is told to look at the job. */
  readonly revokes: string | undefined
  /** It begins a job that was offered, and is refused unless a pick would give that job now. */
  readonly offer?: OfferTerms | undefined
}

export interface OfferTerms {
  /** Whether the worker can take another job, and so is idle again. */
  readonly hasRoom: boolean
}

export interface PickRequest {
  readonly count: number
  /** Has a 1 at the index of each lane to pick from. */
  readonly lanes: string
  /** Sources not to pick from. */
  readonly excluded: readonly string[]
  /** Nothing is picked while this flag is set. */
  readonly pauseFlag: string
  /** Whether to look for jobs of which no notification has told. */
  readonly isThorough: boolean
}

export interface Picked {
  /** The next waiting jobs, and running ones whose registration is unknown. Each comes again unless it is changed. */
  readonly jobs: readonly Stored[]
  /** If not, the worker counts as idle until it is woken. */
  readonly hasMore: boolean
  /** Whether a job is hidden for a moment, and will come back without a notification. */
  readonly hasDeferred?: boolean
}

/**
 * Whom a new job concerns: every worker, this one among the idle ones, another idle one, or the owner of
 * the lane with this number.
 */
export type Wake = 'all' | 'chosen' | 'other' | number

export interface FeedOwner {
  readonly queue: string
  readonly registration: string
  woken(wake: Wake): void
  /** This worker is chosen for a new job, which it may begin without a pick. */
  offered(job: Stored): void
}

/** The waiting jobs of a queue, for one worker. */
export interface Feed extends Listening {
  pick(request: PickRequest): Promise<Picked>
  /** The worker is no longer idle. Another one is woken, in case that this one was chosen for a job. */
  passOn(): Promise<void>
}

export interface RegistryState {
  readonly names: readonly string[]
  /** A set of names that all agents share (flags.ts). */
  readonly flags: readonly string[]
}

export interface RegistrationState {
  readonly sealed: Uint8Array | undefined
  readonly isConnected: boolean
  /** The names of the jobs that it may be running. */
  held(): Promise<readonly string[]>
  /** Forgets the registration, unless it has taken jobs since. */
  drop(queue: string | undefined): Promise<void>
}

export interface Backlog {
  readonly waiting: number
  /** When the oldest waiting job was submitted. */
  readonly oldestMs: number | undefined
}

export type Counts = Readonly<Record<JobState, number>> & Backlog

export interface Listening extends Disposable {
  /** From then on, nothing is missed without a call of `reset`. */
  readonly ready: Promise<void>
}

export interface Greeting {
  /** The stored mark of the key, or undefined if the broker does not return it. */
  readonly mark: string | undefined
  /** Changes when the broker has lost its data. */
  readonly storeId: string | undefined
  /** Rises when the broker lacks changes that it has confirmed to this agent. */
  readonly rollbacks?: number
}

export interface Broker extends AsyncDisposable {
  /** For messages: its kind and hosts. */
  readonly title: string
  /** What is unsafe about the server, although it can be used. */
  readonly warnings: readonly { readonly says: string; readonly mend: string }[]
  /** Connects, checks the server, and stores the mark of the key if there is none. */
  greet(mark: string): Promise<Greeting>
  time(): Promise<number>

  get(name: string): Promise<Stored | undefined>
  /** Resolves with the new revision, or with undefined if the record is another one by now. */
  commit(change: Change): Promise<number | undefined>
  values(name: string, group: string, keys: readonly string[]): Promise<(Uint8Array | undefined)[]>
  /** Deletes this revision, and the values if there is a group. False if the record is another one, or gone. */
  remove(stored: Stored, group: string | undefined): Promise<boolean>
  /** Call it after jobs were removed before their expiry, so that all agents list and count anew. */
  announceDeletion?(): Promise<void>

  feed(owner: FeedOwner): Feed
  /** Jobs that may be due, and when to ask again. Each comes again unless it is changed. */
  due(
    nowMs: number,
  ): Promise<{ readonly jobs: readonly Stored[]; readonly nextMs: number | undefined }>
  /** Gives back an unchanged job of `pick` or `due`. */
  putBack(name: string, delayMs: number): Promise<void>
  /** Gives back a picked job, which waits in this source from now on. */
  move(name: string, source: string): Promise<void>

  /** The newest first. */
  list(filter: Omit<JobFilter, 'before'>, beforeSeq: number | undefined): Promise<readonly Stored[]>
  counts(): Promise<ReadonlyMap<string, Counts>>
  /** Estimates only the waiting jobs, if `counts` is too costly to call regularly. Otherwise undefined. */
  estimate?(): Promise<ReadonlyMap<string, Backlog> | undefined>

  /** A registration is one worker from its start to its close. `held` has the fences of its jobs by their names. */
  beat(registration: string, sealed: Uint8Array, held: ReadonlyMap<string, number>): Promise<void>
  registry(): Promise<RegistryState>
  registrations(names: readonly string[]): Promise<readonly RegistrationState[]>
  areConnected(registrations: readonly string[]): Promise<readonly boolean[]>
  setFlag(flag: string, isSet: boolean): Promise<void>

  /** A small value that belongs to no job (registers.ts). */
  register(name: string): Promise<Stored | undefined>
  /** Replaces or deletes this revision, which is 0 for a new one. False if it is another by now. */
  swapRegister(name: string, revision: number, sealed: Uint8Array | undefined): Promise<boolean>

  /** Certificates and revocation lists (credential-exchange.ts). The broker may delete one after its time. */
  document(name: string): Promise<Uint8Array | undefined>
  putDocument(name: string, sealed: Uint8Array, untilMs: number): Promise<void>

  onChange(name: string, changed: (stored: Stored) => void): Listening
  /** Tells all agents that are connected, this one too. It may get lost. */
  announce(text: string): void
  onAnnounced(heard: (text: string) => void): Listening
  /** The registration is connected for as long as this lasts. */
  onRevoked(registration: string, revoked: (name: string) => void): Listening
}
