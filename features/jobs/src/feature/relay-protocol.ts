// The methods by which an attached program uses the lease of an attempt, so that it can replay the
// steps itself. Only the attached client of this package calls them. Pure.

import {
  anyText,
  bytes,
  type Check,
  count,
  custom,
  flag,
  listOf,
  oneOf,
  optional,
  partial,
  type RecordOf,
  record,
  where,
} from '@myelin/base/check'
import { agentId, anyBytes, type MethodDeclarations } from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import { interruptions } from '../attempt-relay.ts'
import type { Assignment } from '../backend.ts'
import { entryKinds } from '../journal.ts'
import * as limits from '../limits.ts'
import { idRule, queueRule, span, stepName } from '../options.ts'

/** An attempt, as the channel of `job-work` gives it to a program that has passed `replays`. */
export interface RelayedLease {
  readonly kind: 'lease'
  readonly run: number
  /** The agent itself applies the time limit and the isolation. */
  readonly assignment: Omit<Assignment, 'timeLimitMs' | 'isolation'>
  readonly from: AgentId
  /** The time since the lease has arrived at the agent. */
  readonly ageMs: number
  readonly mayTrace: boolean
  readonly hasServices: boolean
  readonly checksChildren: boolean
  readonly sharesStacks: boolean
}

function bytesUpTo(lengthMax: number): Check<Uint8Array> {
  return where(bytes(), ({ length }) => length <= lengthMax, `at most ${lengthMax} bytes`)
}

/** In ms. The clock of a backend may have fractions. */
const time = custom<number>('a time', Number.isFinite)

const newEntry = record({
  kind: oneOf('outcome', 'timer', 'child', 'failure'),
  name: anyText,
  data: bytesUpTo(limits.entryBytesMax),
})
const sleep = record({
  delayMs: optional(span),
  messages: listOf(stepName, limits.awaitedTypesMax),
  children: count,
  isRetry: flag,
})
const ending = record({
  outcome: oneOf('failed', 'refused', 'asleep'),
  ...partial({ error: anyText, stack: anyText, sleep }),
})

/** Apart from `run` and `serial`, a call has one of these. */
const report = {
  run: count,
  /** Counts the reports of a run from 1, so that the agent notices one that is missing. */
  serial: count,
  continueAt: optional(count),
  parts: optional(listOf(anyBytes, limits.batchPartsMax)),
  checkpoint: optional(anyBytes),
  entries: optional(listOf(newEntry, limits.batchPartsMax)),
  /** Ends the attempt while its handler is running. */
  interruption: optional(record({ outcome: oneOf(...interruptions), error: anyText })),
  /** The last report, which frees the slot. It is empty if the attempt was aborted. */
  end: optional(record(partial({ result: anyBytes, ending }))),
}

/** Apart from `run`, a call has one of these. */
const query = {
  run: count,
  entriesFrom: optional(count),
  news: optional(record({ after: optional(count) })),
  stepTerms: optional(flag),
  takeStart: optional(queueRule),
  sender: optional(
    record({
      sender: agentId,
      isNamed: flag,
      wasTaken: flag,
      ...partial({ pass: anyBytes, certificate: anyBytes }),
    }),
  ),
  child: optional(
    record({ name: anyText, queue: queueRule, value: anyBytes, proof: optional(anyBytes) }),
  ),
}

const leaseAnswer = record(
  partial({
    entries: listOf(
      record({ kind: oneOf(...entryKinds), name: anyText, data: anyBytes, atMs: time }),
    ),
    view: record({ length: count, retriedAt: count, nowMs: time }),
    terms: record({ attempts: optional(count), backoffMs: count }),
    waitMs: time,
    isAccepted: flag,
  }),
)

export const relayMethods = {
  'job-report': {
    describes: 'Stores parts, a checkpoint, journal entries or the end of a run.',
    isInternal: true,
    caller: 'whole',
    params: report,
  },
  'job-lease': {
    describes: 'Reads the journal of a run, takes a start of a rate limit, or checks a signer.',
    isInternal: true,
    caller: 'whole',
    params: query,
    result: leaseAnswer,
  },
  'job-wake': {
    describes: 'Ends the sleep of a run whose handler has gone on by itself.',
    isInternal: true,
    caller: 'whole',
    params: { worker: count, from: agentId, id: idRule, fence: count },
    result: record({ isWoken: flag }),
  },
} as const satisfies MethodDeclarations

export type RelayReport = RecordOf<typeof report>
export type LeaseQuery = RecordOf<typeof query>
