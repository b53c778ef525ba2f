// The forms of what calls carry, in each version of the protocol. Some of them are also stored.

import type { AgentId } from '@myelin/identity'
import {
  type Assignment,
  type Checkpoint,
  type Isolation,
  type JobEnd,
  type JobFilter,
  type JobOrder,
  type JobStatus,
  jobStates,
  type Outcome,
  outcomes,
  type Page,
  type PageQuery,
  type Position,
  type QueueStatus,
  type RateLimit,
  type Report,
  type Schedule,
} from '../backend.ts'
import type { JobErrorCode } from '../errors.ts'
import type { JobNames, JobSearch, Labels } from '../job-names.ts'
import { jobIdPattern } from '../job-rules.ts'
import {
  entryKinds,
  type JournalEntry,
  type JournalView,
  type NewEntry,
  type Sleep,
} from '../journal.ts'
import * as limits from '../limits.ts'
import {
  agentPattern,
  cronPattern,
  labelNamePattern,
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
  oneOf,
  optional,
  record,
  text,
  whole,
} from './fields.ts'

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
  /** That of its workflow. */
  readonly version: number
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

const label = record({
  name: text(limits.labelNameBytesMax, labelNamePattern),
  value: text(limits.labelBytesMax, namePattern),
})
const labelList = listOf(label, limits.labelsMax)
const labels = optional<Labels>({
  write: (writer, all) =>
    labelList.write(
      writer,
      Object.entries(all).map(([name, value]) => ({ name, value })),
    ),
  read: (reader) => Object.fromEntries(labelList.read(reader).map((one) => [one.name, one.value])),
})
const key = optional(text(limits.keyBytesMax))
export const namesField = record<JobNames>({ idempotencyKey: key, labels })
export const versionField = whole(limits.firstVersion, limits.versionMax)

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
  idempotencyKey: key,
  labels: absent<Labels | undefined>(undefined),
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
  orderingKey: key,
  schedule: scheduleField,
})
const labelledOrder = record<JobOrder>({
  ...order,
  labels,
  isAttemptsSet: optional(flag),
  orderingKey: key,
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

export type Version = 1 | 2 | 3 | 4
export const latestVersion: Version = 4

/** A field that version 2 has added, and what it is in version 1. */
const added = <Value>(version: Version, field: Field<Value>, before: Value): Field<Value> =>
  version === 1 ? absent(before) : field

/** The same for version 3, which has steps. */
const addedIn3 = <Value>(version: Version, field: Field<Value>, before: Value): Field<Value> =>
  version < 3 ? absent(before) : field

/** The same for version 4, which has labels and the versions of workflows. */
export const addedIn4 = <Value>(
  version: Version,
  field: Field<Value>,
  before: Value,
): Field<Value> => (version < 4 ? absent(before) : field)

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
    idempotencyKey: addedIn4(version, key, undefined),
    labels: addedIn4(version, labels, undefined),
    version: addedIn4(version, optional(versionField), undefined),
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
      record<QueueStatus['workers'][number]>({
        agent,
        concurrency: count,
        running: count,
        isFailing: added(version, flag, false),
        isDraining: added(version, flag, false),
        version: addedIn4(version, optional(versionField), undefined),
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
    hasParent: addedIn4(version, optional(flag), undefined),
  })

const filtered = {
  queue: optional(queue),
  state: optional(oneOf(jobStates)),
  before: optional(id),
  limit: whole(1, limits.listedMax),
}
const filter = record<JobFilter>(filtered)
const search = record<JobSearch>({
  ...filtered,
  idempotencyKey: key,
  labels,
  search: key,
  version: optional(versionField),
})

const greeting = (version: Version) =>
  record<Greeting>({
    queue,
    concurrency: whole(1, limits.concurrencyMax),
    number: count,
    insists: flag,
    holds: listOf(record<Hold>(hold), 10 * limits.concurrencyMax),
    version: addedIn4(version, versionField, limits.firstVersion),
  })

/** What calls are made of, beside the fields that are also stored. */
export const forms = {
  id,
  agent,
  queue,
  count,
  time,
  span,
  position,
  hold,
  plainOrder,
  labelledOrder,
  view,
  journalView,
  entries,
  message,
  status,
  queueStatus,
  page,
  report,
  leaseTerms,
  assignment,
  filter,
  search,
  greeting,
} as const
