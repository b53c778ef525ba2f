// What submitters, workers and keepers say to each other (docs/reference/jobs.md).

import type { AgentId } from '@myelin/identity'
import {
  type Assignment,
  type Checkpoint,
  entryKinds,
  type Isolation,
  type JobEnd,
  type JobFilter,
  type JobInState,
  type JobOrder,
  type JobStatus,
  type JournalEntry,
  type JournalPage,
  type JournalQuery,
  type JournalView,
  jobStates,
  journalDetails,
  type NewEntry,
  type Outcome,
  outcomes,
  type Page,
  type PageQuery,
  type Position,
  type QueueStatus,
  type RateLimit,
  type Report,
  type Schedule,
  type SentAnswer,
  type SentMessage,
  type Sleep,
  type StepTerms,
} from '../backend.ts'
import type { JobErrorCode } from '../errors.ts'
import { jobIdPattern } from '../job-rules.ts'
import * as limits from '../limits.ts'
import {
  agentPattern,
  cronPattern,
  namePattern,
  queuePattern,
  tracePattern,
  zonePattern,
} from '../options.ts'
import { proofBytesMax } from '../result-proof.ts'
import {
  absent,
  bytes,
  type Field,
  flag,
  listOf,
  nothing,
  oneOf,
  optional,
  record,
  text,
  whole,
} from './fields.ts'

/** Without a `result`, it is a notice, which gets no answer. */
export interface Call<Params, Result = never> {
  /** Numbers stay as they are. A peer answers one that it does not know with `JOB_PROTOCOL`. */
  readonly number: number
  readonly params: Field<Params>
  readonly result?: Field<Result>
  /** For a call whose fields differ between versions of the protocol: its version, and the form before. */
  readonly version?: Version
  readonly legacy?: Call<Params, Result>
}

/** Names one attempt. */
export interface Hold {
  readonly id: string
  readonly fence: number
}

export interface Greeting {
  readonly queue: string
  readonly concurrency: number
  readonly number: number
  /** False if the worker only asks whether this agent keeps jobs. */
  readonly insists: boolean
  /** The attempts that it still runs. */
  readonly holds: readonly Hold[]
}

export interface LeaseTerms {
  readonly leaseMs: number
  /** Whether the jobs survive a restart of the keeper. */
  readonly isDurable: boolean
}

/** With `from`, it begins a chain. Without, it asks for the page after the chain's last one. */
export interface ChainedQuery extends PageQuery {
  readonly chain: number
}

export interface Fault {
  readonly code: JobErrorCode
  readonly message: string
}

const id = text(32, jobIdPattern)
const queue = text(limits.queueBytesMax, queuePattern)
const agent = text<AgentId>(52, agentPattern)
const count = whole()
const time = optional(whole(0, 8.64e15))
const span = whole(0, limits.spanMsMax)
const priority = whole(-limits.priorityMax, limits.priorityMax)
const reason = text(4 * limits.reasonLengthMax)
export const stackField = optional(text(4 * limits.stackLengthMax))
const trace = optional(text(55, tracePattern))
const value = bytes(limits.valueBytesMax)
const proof = optional(bytes(proofBytesMax))
const position = record<Position>({ fence: count, index: count })
const checkpoint = optional(
  record<Checkpoint>({ value: bytes(limits.checkpointBytesMax), index: count }),
)
const hold = { id, fence: count }

export const partsField = listOf(bytes(limits.partBytesMax), limits.batchPartsMax)
export const faultField = record<Fault>({
  code: text<JobErrorCode>(32, /^JOB_[A-Z_]+$/),
  message: reason,
})

const order = {
  id,
  queue,
  input: value,
  priority,
  delayMs: span,
  attempts: whole(1, limits.attemptsMax),
  backoffMs: span,
  timeLimitMs: optional(whole(1, limits.spanMsMax)),
  keepMs: whole(limits.keepMsMin, limits.spanMsMax),
  lane: whole(0, limits.lanesCount),
  idempotencyKey: optional(text(limits.keyBytesMax)),
  isAttemptsSet: absent<boolean | undefined>(undefined),
  trace,
}
export const scheduleField = optional(
  record<Schedule>({
    cron: text(limits.cronBytesMax, cronPattern),
    timeZone: text(limits.cronBytesMax, zonePattern),
  }),
)
const plainOrder = record<JobOrder>({
  ...order,
  orderingKey: absent<string | undefined>(undefined),
  schedule: absent<Schedule | undefined>(undefined),
})
export const orderField = record<JobOrder>({
  ...order,
  orderingKey: optional(text(limits.keyBytesMax)),
  schedule: scheduleField,
})

export const rateLimitField = record<RateLimit>({
  starts: whole(1, limits.rateStartsMax),
  periodMs: whole(limits.ratePeriodMsMin, limits.ratePeriodMsMax),
})

export const nameField = text(limits.stepNameBytesMax, namePattern)
const newEntry = { kind: oneOf(entryKinds), name: nameField, data: bytes(limits.entryBytesMax) }
const expected = { messages: listOf(nameField, limits.awaitedTypesMax), children: count }
export const expectedField: Field<JobStatus['sleep']> = optional(record(expected))
const sleep = record<Sleep>({ ...expected, delayMs: optional(span), isRetry: flag })
const view = { length: whole(0, 2 * limits.journalLengthMax), retriedAt: count, nowMs: count }
const journalView = record<JournalView>(view)
const entries = listOf(record<JournalEntry>({ ...newEntry, atMs: count }), limits.pageEntriesMax)
const message = { id, name: nameField, data: bytes(limits.messageBytesMax + 2 * proofBytesMax) }

export type Version = 1 | 2 | 3
export const latestVersion: Version = 3

/** A field that version 2 has added, and what it is in version 1. */
const added = <Value>(version: Version, field: Field<Value>, before: Value): Field<Value> =>
  version === 1 ? absent(before) : field

/** The same for version 3, which has steps. */
const addedIn3 = <Value>(version: Version, field: Field<Value>, before: Value): Field<Value> =>
  version < 3 ? absent(before) : field

const status = (version: Version) =>
  record<JobStatus>({
    id,
    queue,
    state: oneOf(jobStates),
    submitter: agent,
    worker: optional(agent),
    workers: count,
    priority,
    attempt: count,
    attempts: count,
    parts: count,
    error: optional(reason),
    createdMs: whole(0, 8.64e15),
    startedMs: time,
    dueMs: time,
    endedMs: time,
    expiresMs: time,
    trace,
    failures: added(version, count, 0),
    losses: added(version, count, 0),
    handovers: added(version, count, 0),
    isPaused: added(version, flag, false),
    stack: added(version, stackField, undefined),
    steps: addedIn3(version, count, 0),
    sleep: addedIn3(version, expectedField, undefined),
    isBlocked: addedIn3(version, flag, false),
    schedule: addedIn3(version, scheduleField, undefined),
    parent: addedIn3(version, optional(id), undefined),
  })

const queueStatus = (version: Version) =>
  record<QueueStatus>({
    queue,
    waiting: count,
    delayed: count,
    running: count,
    done: count,
    dead: count,
    cancelled: count,
    workers: listOf(
      record({
        agent,
        concurrency: count,
        running: count,
        isFailing: added(version, flag, false),
        isDraining: added(version, flag, false),
      }),
      100_000,
    ),
    isPaused: added(version, flag, false),
    rateLimit: addedIn3(version, optional(rateLimitField), undefined),
  })

const end = record<JobEnd>({
  state: oneOf(['done', 'dead', 'cancelled']),
  error: optional(reason),
  result: optional(value),
  proof,
})

const page = record<Page>({ from: position, parts: partsField, end: optional(end) })

const outcome = oneOf(outcomes)
/** Version 1 does not tell a handover from a lost worker. */
const legacyOutcome: Field<Outcome> = {
  write: (writer, one) => outcome.write(writer, one === 'handover' ? 'lost' : one),
  read: outcome.read,
}

const report = (version: Version) =>
  record<Report>({
    serial: whole(1),
    index: count,
    parts: partsField,
    checkpoint,
    outcome: version === 1 ? legacyOutcome : outcome,
    error: optional(reason),
    result: optional(value),
    proof,
    stack: added(version, stackField, undefined),
    entries: addedIn3(
      version,
      optional(listOf(record<NewEntry>(newEntry), limits.reportedEntriesMax)),
      undefined,
    ),
    sleep: addedIn3(version, optional(sleep), undefined),
  })

const isolation = record<Isolation>({
  halvings: count,
  isAlone: flag,
  durationMs: whole(0, limits.isolationMs.max),
})

const leaseTerms = (version: Version) =>
  record<LeaseTerms>({
    leaseMs: whole(100, limits.spanMsMax),
    isDurable: added(version, flag, true),
  })

const assignment = (version: Version) =>
  record<Assignment>({
    id,
    submitter: agent,
    input: value,
    attempt: count,
    fence: count,
    timeLimitMs: optional(span),
    trace,
    checkpoint,
    parts: count,
    isOnlyAttempt: added(version, flag, false),
    isolation: added(version, optional(isolation), undefined),
    journal: addedIn3(version, optional(journalView), undefined),
  })

const filter = record<JobFilter>({
  queue: optional(queue),
  state: optional(oneOf(jobStates)),
  before: optional(id),
  limit: whole(1, limits.listedMax),
})

const greeting = record<Greeting>({
  queue,
  concurrency: whole(1, limits.concurrencyMax),
  number: count,
  insists: flag,
  holds: listOf(record<Hold>(hold), 10 * limits.concurrencyMax),
})

const call = <Params, Result = never>(
  number: number,
  params: Field<Params>,
  result?: Field<Result>,
): Call<Params, Result> => ({ number, params, ...(result && { result }) })

/** A call whose fields differ between the versions. Its number rises by 64 with each. */
function versioned<Params, Result>(
  formIn: (version: Version) => Call<Params, Result>,
): Call<Params, Result> {
  const after = (legacy: Call<Params, Result>, version: Version): Call<Params, Result> => ({
    ...formIn(version),
    number: legacy.number + 64,
    version,
    legacy,
  })
  return after(after({ ...formIn(1), version: 1 }, 2), 3)
}

/** On a stream of the type `myelin-job-submit`. */
export const submitterCalls = {
  submit: call(1, plainOrder, nothing),
  read: call(2, record<PageQuery>({ id, from: optional(position) }), page),
  status: versioned((version) => call(3, id, status(version))),
  cancel: versioned((version) => call(4, id, status(version))),
  retry: versioned((version) => call(5, id, status(version))),
  list: versioned((version) => call(6, filter, listOf(status(version), limits.listedMax))),
  queues: versioned((version) => call(7, nothing, listOf(queueStatus(version), 100_000))),
  delete: call(
    8,
    listOf(record<JobInState>({ id, state: oneOf(jobStates) }), limits.listedMax),
    count,
  ),
  setPaused: call(9, record({ queue, isPaused: flag }), nothing),
  task: call(10, id, bytes(32)),
  send: call(11, record<SentMessage>(message), nothing),
  /** For an order that `submit` cannot express, so that an earlier keeper refuses it. */
  submitExtended: call(12, orderField, nothing),
  setRateLimit: call(13, record({ queue, limit: optional(rateLimitField) }), nothing),
  readNext: call(14, record<ChainedQuery>({ id, from: optional(position), chain: count }), page),
  /** For an order with `isAttemptsSet`. To an earlier keeper, that makes no difference. */
  submitCounted: call(15, orderField, nothing),
  journal: call(
    35,
    record<JournalQuery>({ id, index: count, detail: oneOf(journalDetails) }),
    record<JournalPage>({ ...view, entries }),
  ),
  answer: call(
    36,
    record<SentAnswer>({ ...message, wait: nameField, since: count, untilMs: time }),
    flag,
  ),
  retryFrom: call(37, record({ id, from: nameField }), status(3)),
} as const

/** On a stream of the type `myelin-job-work`, from the worker. */
export const workerCalls = {
  /** Answers with nothing if the agent keeps no jobs. */
  serve: versioned((version) => call(16, greeting, optional(leaseTerms(version)))),
  /** How many jobs the stream may have brought in all. */
  limit: call(17, count),
  report: versioned((version) =>
    call(19, record<Hold & { report: Report }>({ ...hold, report: report(version) }), nothing),
  ),
  stored: call(20, record<Hold & { index: number }>({ ...hold, index: count }), partsField),
  /** The worker takes no more jobs. */
  drain: call(21, nothing),
  entries: call(22, record<Hold & { index: number }>({ ...hold, index: count }), entries),
  /** A report that is refused unless the one before it is stored. Without one, it shows that the call is known. */
  reportNext: call(
    23,
    optional(record<Hold & { report: Report }>({ ...hold, report: report(3) })),
    nothing,
  ),
  news: call(24, record({ ...hold, after: optional(count) }), journalView),
  stepTerms: call(
    25,
    record<Hold>(hold),
    record<StepTerms>({ attempts: optional(whole(1, limits.attemptsMax)), backoffMs: span }),
  ),
  takeStart: call(26, record({ ...hold, limit: queue }), optional(span)),
} as const

/** Both ends of that stream show that they are alive. Any other bytes do so too. */
export const beat = call(18, nothing)

/** On the same stream, from the keeper. */
export const keeperNotices = {
  give: versioned((version) => call(32, assignment(version))),
  revoke: call(33, record<Hold & { fault: Fault }>({ ...hold, fault: faultField })),
  more: call(34, flag),
} as const
