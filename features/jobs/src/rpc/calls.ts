import { type JobInState, jobStates, type PageQuery, type Report } from '../backend.ts'
import {
  type JournalPage,
  type JournalQuery,
  journalDetails,
  type SentAnswer,
  type SentMessage,
  type StepTerms,
  senderStandings,
} from '../journal.ts'
import * as limits from '../limits.ts'
import {
  bytes,
  type Field,
  flag,
  listOf,
  nothing,
  oneOf,
  optional,
  record,
  whole,
} from './fields.ts'

import {
  type ChainedQuery,
  type Fault,
  faultField,
  forms,
  type Hold,
  nameField,
  orderField,
  partsField,
} from './records.ts'

const { id, agent, queue, count, time, span, position, hold, plainOrder, view, journalView } = forms
const { entries, message, status, page, report, leaseTerms, assignment, greeting } = forms
const reported = record<Hold & { report: Report }>({ ...hold, report })

/** Without a `result`, it is a notice, which gets no answer. */
export interface Call<Params, Result = never> {
  /** Numbers stay as they are. A peer answers one that it does not know with `JOB_PROTOCOL`. */
  readonly number: number
  readonly params: Field<Params>
  readonly result?: Field<Result>
}

export const call = <Params, Result = never>(
  number: number,
  params: Field<Params>,
  result?: Field<Result>,
): Call<Params, Result> => ({ number, params, ...(result && { result }) })

/** On a stream of the type `myelin-job-submit`, as are those of keeper/queue-operations.ts. */
export const submitterCalls = {
  read: call(2, record<PageQuery>({ id, from: optional(position) }), page),
  status: call(195, id, status),
  cancel: call(196, id, status),
  retry: call(197, id, status),
  delete: call(
    8,
    listOf(record<JobInState>({ id, state: oneOf(jobStates) }), limits.listedMax),
    count,
  ),
  task: call(10, id, bytes(32)),
  send: call(11, record<SentMessage>(message), nothing),
  readNext: call(14, record<ChainedQuery>({ id, from: optional(position), chain: count }), page),
  journal: call(
    35,
    record<JournalQuery>({ id, index: count, detail: oneOf(journalDetails) }),
    record<JournalPage>({ ...view, entries }),
  ),
  answer: call(
    100,
    record<SentAnswer>({
      ...message,
      wait: nameField,
      since: count,
      untilMs: time,
      by: optional(nameField),
    }),
    flag,
  ),
  retryFrom: call(101, record({ id, from: nameField }), status),
  submit: call(39, forms.labelledOrder, nothing),
  /** For an order with a key. It answers with the id of the job, which may be that of the queue or of another submitter. */
  submitKeyed: call(41, forms.labelledOrder, id),
  input: call(38, record({ id, isWhole: flag }), optional(bytes(limits.valueBytesMax))),
} as const

/** Submitters of 0.4.0 use these for an order without labels. */
export const shortSubmitCalls = {
  plain: call(1, plainOrder, nothing),
  /** For an order with an ordering key or a schedule. */
  extended: call(12, orderField, nothing),
  /** For an order with `isAttemptsSet`. */
  counted: call(15, orderField, nothing),
} as const

/** On a stream of the type `myelin-job-work`, from the worker. */
export const workerCalls = {
  /** Answers with nothing if the agent keeps no jobs. */
  serve: call(208, greeting, optional(leaseTerms)),
  /** How many jobs the stream may have brought in all. */
  limit: call(17, count),
  report: call(211, reported, nothing),
  stored: call(20, record<Hold & { index: number }>({ ...hold, index: count }), partsField),
  /** The worker takes no more jobs. */
  drain: call(21, nothing),
  entries: call(22, record<Hold & { index: number }>({ ...hold, index: count }), entries),
  /** A report that is refused unless the one before it is stored. Without one, it is only a round trip. */
  reportNext: call(23, optional(reported), nothing),
  news: call(24, record({ ...hold, after: optional(count) }), journalView),
  stepTerms: call(
    25,
    record<Hold>(hold),
    record<StepTerms>({ attempts: optional(whole(1, limits.attemptsMax)), backoffMs: span }),
  ),
  takeStart: call(26, record({ ...hold, limit: queue }), optional(span)),
  /** What the keeper thinks of an agent that has sent a message to a job of the worker's queue. */
  standing: call(27, agent, oneOf(senderStandings)),
  /** For a job that the worker has run. It answers with the root of its tree. */
  skipTree: call(28, id, optional(id)),
  /** Ends the sleep with which that attempt has ended. */
  wake: call(29, record<Hold>(hold), flag),
} as const

/** Both ends of that stream show that they are alive. Any other bytes do so too. */
export const beat = call(18, nothing)

/** On the same stream, from the keeper. */
export const keeperNotices = {
  give: call(224, assignment),
  revoke: call(33, record<Hold & { fault: Fault }>({ ...hold, fault: faultField })),
  more: call(34, flag),
  /** The labels of the next `give`, if it has any. A worker of 0.4.0 refuses this notice, and goes on. */
  labels: call(42, forms.labels),
} as const
