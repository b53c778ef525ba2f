// What the entries in the journal of a job contain (docs/decisions/0034-jobs.md). Pure.

import type { JobOrder } from '../backend.ts'
import * as limits from '../limits.ts'
import { proofBytesMax } from '../result-proof.ts'
import { type Fault, faultField, orderField } from '../rpc/calls.ts'
import {
  bytes,
  type Field,
  flag,
  listOf,
  oneOf,
  optional,
  record,
  trailing,
  whole,
} from '../rpc/fields.ts'

/** The calls of a handler that have a name. */
const callKinds = ['step', 'sleep', 'receive', 'child'] as const
export type CallKind = (typeof callKinds)[number]

/** The parts that a step has yielded, each with the index that it got among those of the job. */
export interface Output {
  readonly fence: number
  /** The index of the job's checkpoint when the step ended. */
  readonly checkpointAt: number
  readonly parts: readonly { readonly index: number; readonly value: Uint8Array }[]
}

/** How a step or a wait has ended, for good. */
export interface StoredOutcome {
  readonly call: CallKind
  /** The handler gets outcomes in this order in every run, so a race has one winner. */
  readonly order: number
  readonly value: Uint8Array
  readonly fault: Fault | undefined
  /** Whether the step has thrown a `Refusal`. */
  readonly isRefusal: boolean
  /** The index of the message, or of the child's end, that has the value. */
  readonly source: number | undefined
  readonly output: Output | undefined
}

/** A failure that the handler had not awaited when it went to sleep. It holds only for its attempt. */
export interface UnawaitedFailure {
  readonly attempt: number
  /** Undefined if a `retryAfter` of the handler has withdrawn it. */
  readonly outcome: StoredOutcome | undefined
}

export interface ChildStart {
  /** The backend sets its `id` and `keepMs`. */
  readonly order: JobOrder
  /** In a broker, the signature of the parent's worker. */
  readonly proof: Uint8Array | undefined
}

export interface ChildEnd extends Pick<StoredOutcome, 'value' | 'fault'> {
  /** In a broker, the signature of the child's worker. */
  readonly proof?: Uint8Array | undefined
}

const count = whole()
const end = { value: bytes(limits.valueBytesMax), fault: optional(faultField) }
const part = record<Output['parts'][number]>({ index: count, value: bytes(limits.partBytesMax) })

export const outcomeField: Field<StoredOutcome> = record<StoredOutcome>({
  call: oneOf(callKinds),
  order: count,
  ...end,
  isRefusal: flag,
  source: optional(count),
  output: optional(
    record<Output>({ fence: count, checkpointAt: count, parts: listOf(part, limits.partsMax) }),
  ),
})

export const failureField: Field<UnawaitedFailure> = record<UnawaitedFailure>({
  attempt: count,
  outcome: optional(outcomeField),
})

/** The time from the entry to the deadline of its wait, in ms. */
export const timerField: Field<number> = whole(0, limits.spanMsMax)

export const childStartField: Field<ChildStart> = record<ChildStart>({
  order: orderField,
  proof: optional(bytes(proofBytesMax)),
})

export const childEndField: Field<ChildEnd> = record<ChildEnd>({
  ...end,
  proof: trailing(bytes(proofBytesMax)),
})
