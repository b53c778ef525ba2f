// The methods of jobs, which commands and programs share (docs/reference/jobs.md). Pure.

import {
  about,
  anyText,
  anything,
  type Check,
  count,
  flag,
  listOf,
  oneOf,
  optional,
  type RecordOf,
  record,
  recordFor,
  whole,
} from '@myelin/base/check'
import {
  agentId,
  anyBytes,
  deferred,
  internal,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  option,
  shortText,
} from '@myelin/feature/methods'
import { type JobStatus, jobStates, type QueueStatus, type RateLimit } from '../backend.ts'
import type { JobEvent } from '../job.ts'
import type { Labels } from '../job-names.ts'
import { priorityMax } from '../limits.ts'
import {
  callRules,
  type DeleteOptions,
  deleteRules,
  idRule,
  type ListOptions,
  listRules,
  type PlaceOptions,
  queueRule,
  rateRules,
  type SubmitOptions,
  submitRules,
  type WaitOptions,
} from '../options.ts'
import type { HistoryEntry } from '../steps/history.ts'
import { isExact, optionsOf, workerMethods } from './worker-protocol.ts'

const asking = optionsOf<PlaceOptions & WaitOptions>(callRules)
const { queue, id } = deferred({ queue: queueRule, id: idRule })
const { text: someText, value } = deferred({ text: optional(shortText), value: optional(anything) })
const aboutQueue = { queue, ...asking }
const aboutJob = { id, ...asking }
const parent = about(
  'The job whose handler waits, so that the agent notices a queue that waits for itself.',
  someText,
)

/** Counts that fit 32 bits. */
const small = whole(0, 2 ** 31 - 1)
const time = optional(count)
const maybeText = optional(anyText)

const status = recordFor<JobStatus>(
  {
    id,
    queue,
    state: oneOf(...jobStates),
    submitter: agentId,
    worker: about('The agent of the last attempt.', optional(agentId)),
    workers: about('How many workers of the queue can run it now.', small),
    priority: whole(-priorityMax, priorityMax),
    attempt: about('How many attempts have begun.', small),
    attempts: small,
    failures: small,
    losses: small,
    handovers: small,
    isPaused: flag,
    steps: small,
    sleep: about(
      'What a sleeping job waits for.',
      optional(record({ messages: listOf(anyText), children: small }, 'JobSleep')),
    ),
    parent: maybeText,
    isBlocked: flag,
    schedule: optional(record({ cron: anyText, timeZone: anyText }, 'JobSchedule')),
    parts: count,
    error: about('Why the last attempt has failed.', maybeText),
    stack: maybeText,
    createdMs: count,
    startedMs: time,
    dueMs: time,
    endedMs: time,
    expiresMs: time,
    trace: maybeText,
    idempotencyKey: maybeText,
    labels: optional(objectOf<Labels>()),
    version: about('The version of the workers that it needs.', optional(small)),
  },
  'JobStatus',
)
const rateLimit = recordFor<RateLimit>(rateRules, 'JobRateLimit')
const queueWorker = {
  agent: agentId,
  concurrency: small,
  running: small,
  isFailing: flag,
  isDraining: flag,
  version: optional(small),
}
const queueStatus = recordFor<QueueStatus>(
  {
    queue,
    waiting: count,
    delayed: count,
    running: count,
    done: count,
    dead: count,
    cancelled: count,
    isPaused: flag,
    rateLimit: optional(rateLimit),
    workers: listOf(record(queueWorker, 'JobQueueWorker')),
  },
  'JobQueue',
)
const entries = listOf(
  recordFor<HistoryEntry>(
    {
      kind: oneOf('step', 'sleep', 'wait', 'child', 'message'),
      name: anyText,
      state: oneOf('open', 'done', 'failed', 'timed-out', 'cancelled', 'unfinished', 'unread'),
      startedMs: count,
      endedMs: time,
      dueMs: time,
      error: maybeText,
      failures: optional(listOf(record({ atMs: count, error: anyText }, 'JobFailure'))),
      value,
      from: optional(agentId),
      by: maybeText,
      type: maybeText,
      question: value,
      digest: maybeText,
      choices: optional(listOf(anyText)),
      child: maybeText,
    },
    'JobHistoryEntry',
  ),
)
const event = record(
  { kind: oneOf('part', 'rewind'), index: count, value, cursor: anyText },
  'JobEvent',
)

export const jobMethods = {
  'job-submit': {
    describes: 'Adds a job to a queue, and answers when it is stored.',
    caller: 'whole',
    params: {
      queue,
      input: value,
      ...optionsOf<SubmitOptions>(submitRules),
      isExact,
      /** Clients of 0.4.0 pass it on. It has no effect. */
      keyScope: internal(value),
    },
    result: record({ id, queue }),
    passesOn: 'input',
  },
  'job-status': {
    describes: 'Says where a job stands.',
    caller: 'whole',
    params: aboutJob,
    result: status,
  },
  'job-result': {
    describes:
      'Waits for the result of a job. It fails with `JOB_DEAD` or `JOB_CANCELLED` if there is none.',
    caller: 'whole',
    params: { ...aboutJob, parent, isExact },
    result: record({ value: anything, worker: agentId, proof: anyBytes }, 'JobResult'),
  },
  'job-events': {
    describes:
      'Gives the parts of a job in pages, from the first or behind the cursor `after`. It ends like `job-result`.',
    caller: 'whole',
    params: { id, at: asking.at, after: someText, parent, isExact },
    yields: record({ events: listOf(event as Check<JobEvent>) }),
  },
  'job-cancel': {
    describes: 'Cancels a job, unless it has ended.',
    caller: 'whole',
    params: aboutJob,
    result: status,
  },
  'job-retry': {
    describes:
      'Gives a dead or cancelled job all its attempts again. With `from`, that step and all later ones run again.',
    caller: 'whole',
    params: { ...aboutJob, from: someText },
    result: status,
  },
  'job-send': {
    describes: 'Sends a message to the waits of a job.',
    caller: 'whole',
    params: { ...aboutJob, ...deferred({ type: shortText }), value, isExact },
    passesOn: 'value',
  },
  'job-waits': {
    describes: 'Lists the open waits of a job.',
    caller: 'whole',
    params: { ...aboutJob, isExact },
    result: record({ waits: entries }),
  },
  'job-answer': {
    describes:
      'Answers an open wait of a job. With its `digest`, it answers only the question that you have read.',
    caller: 'whole',
    params: {
      ...aboutJob,
      ...deferred({ wait: shortText }),
      digest: someText,
      by: about('The person who answers.', someText),
      value,
      isExact,
    },
    passesOn: 'value',
  },
  'job-history': {
    describes: 'Gives the steps, waits and children of a job in pages.',
    caller: 'whole',
    params: { ...aboutJob, ...deferred({ withResults: option }), isExact },
    yields: record({ entries }),
  },
  'job-export': {
    describes:
      'Gives a job with its input and its steps as one text in pages, for `replayOf` of `job-work`.',
    caller: 'whole',
    params: aboutJob,
    yields: record({ text: anyText }),
  },
  'job-delete': {
    describes: 'Deletes the job `id`, or else all that fit `queue`, `state` and `olderThanMs`.',
    caller: 'whole',
    params: { id: someText, ...optionsOf<DeleteOptions>(deleteRules) },
    result: record({ deleted: count }),
  },
  'job-list': {
    describes: 'Lists jobs, the newest first. For the next page, pass the last id as `before`.',
    caller: 'whole',
    params: optionsOf<ListOptions>(listRules),
    result: record({ jobs: listOf(status) }),
    member: { name: 'list', returns: 'jobs' },
  },
  'job-queues': {
    describes:
      'Lists the queues, each with the number of its jobs in each state, and with its workers.',
    caller: 'whole',
    params: asking,
    result: record({ queues: listOf(queueStatus) }),
    member: { name: 'queues', returns: 'queues' },
  },
  'job-pause': {
    describes:
      'Pauses a queue for all its workers. It still accepts jobs, and running ones finish.',
    caller: 'whole',
    params: aboutQueue,
    member: { name: 'pause', args: ['queue'] },
  },
  'job-resume': {
    describes: 'Lets a paused queue start jobs again.',
    caller: 'whole',
    params: aboutQueue,
    member: { name: 'resume', args: ['queue'] },
  },
  'job-limit': {
    describes:
      'Limits how many runs of a queue start in any period. Without a `limit`, it removes the limit.',
    caller: 'whole',
    params: { ...aboutQueue, ...deferred({ limit: optional<RateLimit | null>(rateLimit, null) }) },
    member: { name: 'setRateLimit', args: ['queue', 'limit'] },
  },
  ...workerMethods,
  'job-place': {
    describes:
      'Says whether this agent keeps the queues `at`, and whether it runs inside a worker of the command. With `keyFile`, an absolute path, it fails if the agent uses another.',
    params: { at: asking.at, keyFile: someText },
    result: record({ isOwn: flag, isLent: flag }),
  },
  'job-change-all': {
    describes: 'Cancels the jobs that have not ended, or retries the dead ones.',
    params: { ...asking, queue: someText, step: oneOf('cancel', 'retry') },
    result: record({ changed: count }),
  },
} as const satisfies MethodDeclarations

export type JobMethods = MethodsOf<typeof jobMethods>
export type AboutJob = RecordOf<typeof aboutJob>
export type Awaiting = AboutJob & { readonly parent?: string | undefined }
