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
  addedIn4,
  type ChainedQuery,
  type Fault,
  faultField,
  forms,
  type Hold,
  nameField,
  orderField,
  partsField,
  type Version,
} from './records.ts'

const { id, agent, queue, count, time, span, position, hold, plainOrder, view, journalView } = forms
const { entries, message, status, page, report, leaseTerms, assignment, greeting } = forms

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

export const call = <Params, Result = never>(
  number: number,
  params: Field<Params>,
  result?: Field<Result>,
): Call<Params, Result> => ({ number, params, ...(result && { result }) })

/** A call whose fields differ between the versions. Its number rises by 64 with each. */
export function versioned<Params, Result>(
  formIn: (version: Version) => Call<Params, Result>,
): Call<Params, Result> {
  const after = (legacy: Call<Params, Result>, version: Version): Call<Params, Result> => ({
    ...formIn(version),
    number: legacy.number + 64,
    version,
    legacy,
  })
  return after(after(after({ ...formIn(1), version: 1 }, 2), 3), 4)
}

/** The same for a call that version 3 has added. */
function changedIn4<Params, Result>(
  formIn: (version: Version) => Call<Params, Result>,
): Call<Params, Result> {
  const legacy: Call<Params, Result> = { ...formIn(3), version: 3 }
  return { ...formIn(4), number: legacy.number + 64, version: 4, legacy }
}

/** On a stream of the type `myelin-job-submit`, as are those of keeper/queue-operations.ts. */
export const submitterCalls = {
  submit: call(1, plainOrder, nothing),
  read: call(2, record<PageQuery>({ id, from: optional(position) }), page),
  status: versioned((version) => call(3, id, status(version))),
  cancel: versioned((version) => call(4, id, status(version))),
  retry: versioned((version) => call(5, id, status(version))),
  delete: call(
    8,
    listOf(record<JobInState>({ id, state: oneOf(jobStates) }), limits.listedMax),
    count,
  ),
  task: call(10, id, bytes(32)),
  send: call(11, record<SentMessage>(message), nothing),
  /** For an order that `submit` cannot express, so that an earlier keeper refuses it. */
  submitExtended: call(12, orderField, nothing),
  readNext: call(14, record<ChainedQuery>({ id, from: optional(position), chain: count }), page),
  /** For an order with `isAttemptsSet`. To an earlier keeper, that makes no difference. */
  submitCounted: call(15, orderField, nothing),
  journal: call(
    35,
    record<JournalQuery>({ id, index: count, detail: oneOf(journalDetails) }),
    record<JournalPage>({ ...view, entries }),
  ),
  answer: changedIn4((version) =>
    call(
      36,
      record<SentAnswer>({
        ...message,
        wait: nameField,
        since: count,
        untilMs: time,
        by: addedIn4(version, optional(nameField), undefined),
      }),
      flag,
    ),
  ),
  retryFrom: changedIn4((version) => call(37, record({ id, from: nameField }), status(version))),
  /** For an order with labels, so that an earlier keeper refuses it. */
  submitLabelled: call(39, forms.labelledOrder, nothing),
  /** For an order with a key. It answers with the id of the job, which may be that of the queue or of another submitter. */
  submitKeyed: call(41, forms.labelledOrder, id),
  input: call(38, record({ id, isWhole: flag }), optional(bytes(limits.valueBytesMax))),
} as const

/** On a stream of the type `myelin-job-work`, from the worker. */
export const workerCalls = {
  /** Answers with nothing if the agent keeps no jobs. */
  serve: versioned((version) => call(16, greeting(version), optional(leaseTerms(version)))),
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
  give: versioned((version) => call(32, assignment(version))),
  revoke: call(33, record<Hold & { fault: Fault }>({ ...hold, fault: faultField })),
  more: call(34, flag),
} as const
