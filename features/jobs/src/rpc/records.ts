// The forms of what calls carry. Some of them are also stored.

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

const status = record<JobStatus>({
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
  failures: count,
  losses: count,
  handovers: count,
  isPaused: flag,
  stack: stackField,
  steps: count,
  sleep: expectedField,
  isBlocked: flag,
  schedule: scheduleField,
  parent: optional(id),
  idempotencyKey: key,
  labels: labels,
  version: optional(versionField),
})

const queueStatus = record<QueueStatus>({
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
      isFailing: flag,
      isDraining: flag,
      version: optional(versionField),
    }),
    100_000,
  ),
  isPaused: flag,
  rateLimit: optional(rateLimitField),
})

const end = record<JobEnd>({
  state: oneOf(['done', 'dead', 'cancelled']),
  error: optional(reason),
  result: optional(value),
  proof,
})

const page = record<Page>({ from: position, parts: partsField, end: optional(end) })

const report = record<Report>({
  serial: whole(1),
  index: count,
  parts: partsField,
  checkpoint,
  outcome: oneOf(outcomes),
  error: optional(reason),
  result: optional(value),
  proof,
  stack: stackField,
  entries: optional(listOf(record<NewEntry>(newEntry), limits.reportedEntriesMax)),
  sleep: optional(sleep),
})

const isolation = record<Isolation>({
  halvings: count,
  isAlone: flag,
  durationMs: whole(0, limits.isolationMs.max),
})

const leaseTerms = record<LeaseTerms>({
  leaseMs: whole(100, limits.spanMsMax),
  isDurable: flag,
})

const assignment = record<Assignment>({
  id,
  submitter: agent,
  input: value,
  attempt: count,
  fence: count,
  timeLimitMs: optional(span),
  trace,
  checkpoint,
  parts: count,
  isOnlyAttempt: flag,
  isolation: optional(isolation),
  journal: optional(journalView),
  hasParent: optional(flag),
  labels: absent<Labels | undefined>(undefined),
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

const greeting = record<Greeting>({
  queue,
  concurrency: whole(1, limits.concurrencyMax),
  number: count,
  insists: flag,
  holds: listOf(record<Hold>(hold), 10 * limits.concurrencyMax),
  version: versionField,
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
  labels,
  filter,
  search,
  greeting,
} as const
