// What the entries in the journal of a job contain (design/decisions/0034-jobs.md). Pure.

import { emptyBytes } from '@myelin/base'
import type { JobOrder } from '../backend.ts'
import type { NewEntry } from '../journal.ts'
import * as limits from '../limits.ts'
import { proofBytesMax } from '../result-proof.ts'
import {
  bytes,
  decodeField,
  encodeField,
  type Field,
  flag,
  listOf,
  oneOf,
  optional,
  record,
  trailing,
  whole,
} from '../rpc/fields.ts'
import { type Fault, faultField, orderField } from '../rpc/records.ts'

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
  /** For a failed step, what `describeCause` keeps of its error. */
  readonly value: Uint8Array
  readonly fault: Fault | undefined
  /** Whether the step has thrown a `Refusal`. */
  readonly isRefusal: boolean
  /** The index of the message, or of the child's end, that has the value. For a step, how long it ran in ms. */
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

export const blankOutcome = {
  value: emptyBytes,
  fault: undefined,
  isRefusal: false,
  source: undefined,
  output: undefined,
} as const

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

/** A child has no idempotency key. That field stands for `isAttemptsSet`, and earlier versions ignore it. */
const childOrderField: Field<JobOrder> = {
  write: (writer, order) =>
    orderField.write(writer, { ...order, idempotencyKey: order.isAttemptsSet ? 'set' : undefined }),
  read: (reader) => {
    const order = orderField.read(reader)
    return { ...order, idempotencyKey: undefined, isAttemptsSet: order.idempotencyKey === 'set' }
  },
}

export const childStartField: Field<ChildStart> = record<ChildStart>({
  order: childOrderField,
  proof: optional(bytes(proofBytesMax)),
})

export const childEndField: Field<ChildEnd> = record<ChildEnd>({
  ...end,
  proof: trailing(bytes(proofBytesMax)),
})

/** An outcome or the end of a child without its result. One whose data was not read becomes a success. */
export function outlineOf<Entry extends NewEntry>(entry: Entry): Entry {
  const { kind, data } = entry
  const bare = { value: emptyBytes, output: undefined, proof: undefined }
  if (kind === 'child-end') {
    const end = data.length === 0 ? blankOutcome : decodeField(childEndField, data)
    return end ? { ...entry, data: encodeField(childEndField, { ...end, ...bare }) } : entry
  }
  const unread = { ...blankOutcome, call: 'step', order: 0 } as const
  const outcome =
    kind === 'outcome' && (data.length === 0 ? unread : decodeField(outcomeField, data))
  return outcome ? { ...entry, data: encodeField(outcomeField, { ...outcome, ...bare }) } : entry
}
