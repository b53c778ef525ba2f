// A job as it is sealed in a broker, and the signature of its submitter.

import { utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { jobStates, type Position } from '../backend.ts'
import { jobIdPattern } from '../job-rules.ts'
import { type JobEntry, orderingTask } from '../keeper/job-entry.ts'
import { needsFollowUp } from '../keeper/job-family.ts'
import { lanesCount, marksMax, priorityMax, queueBytesMax, reasonLengthMax } from '../limits.ts'
import { queuePattern, tracePattern } from '../options.ts'
import { checkResult, proofBytesMax, resultLeaf } from '../result-proof.ts'
import {
  absent,
  bytes,
  encodeField,
  type Field,
  type Fields,
  listOf,
  oneOf,
  optional,
  record,
  text,
  trailing,
  whole,
} from '../rpc/fields.ts'
import { versionField } from '../rpc/records.ts'
import { inlineBytesMax } from './limits.ts'
import { emptyTail, type JournalTail, journalField, tailField } from './stored-journal.ts'

/** A value that is in the record, or else stored under the key. */
export interface Kept {
  readonly key: string
  readonly inline: Uint8Array | undefined
}

/**
 * The idempotency key and the labels are a value beside the record, so that earlier agents can open that
 * and keep them. A job that has this value says so by the key of its input.
 */
export const [namesKey, namedInputKey] = ['names', 'input-named']

/** The parts that one attempt has stored, from `index` up to where the next stretch begins. */
export interface Stretch extends Position {
  readonly batches: number
}

export interface JobRecord {
  readonly entry: JobEntry
  readonly group: string
  /** The digest of queue and input, and the submitter's signature under that and its terms. */
  readonly task: Uint8Array
  readonly order: Uint8Array
  readonly input: Kept
  checkpoint: Kept | undefined
  result: Kept | undefined
  proof: Uint8Array | undefined
  stretches: readonly Stretch[]
  /** That of the last attempt. */
  registration: string | undefined
  tail: JournalTail
}

type Terms = Pick<
  JobEntry,
  'queue' | 'priority' | 'attempts' | 'backoffMs' | 'timeLimitMs' | 'keepMs' | 'lane' | 'trace'
>

const count = whole()
const time = optional(count)
const word = text(64, /^[0-9a-z.-]+$/)
export const agentField: Field<AgentId> = text<AgentId>(52, /^[1-9A-Za-z]+$/)
export const queueField: Field<string> = text(queueBytesMax, queuePattern)
const kept = record<Kept>({ key: word, inline: optional(bytes(inlineBytesMax)) })
const terms: Fields<Terms> = {
  queue: queueField,
  priority: whole(-priorityMax, priorityMax),
  attempts: count,
  backoffMs: count,
  timeLimitMs: time,
  keepMs: count,
  lane: whole(0, lanesCount),
  trace: optional(text(55, tracePattern)),
}
const termsField = record<Terms>(terms)

const plainField = record<JobRecord>({
  entry: record<JobEntry>({
    id: text(32, jobIdPattern),
    ...terms,
    seq: count,
    submitter: agentField,
    createdMs: count,
    state: oneOf(jobStates),
    dueMs: time,
    attempt: count,
    fence: count,
    serial: count,
    worker: optional(agentField),
    startedMs: time,
    endedMs: time,
    error: optional(text(4 * reasonLengthMax)),
    parts: count,
    partBytes: count,
    marks: listOf(record<Position>({ fence: count, index: count }), marksMax),
    checkpointAt: time,
    history: absent<JobEntry['history']>(undefined),
    journal: absent<JobEntry['journal']>(undefined),
  }),
  group: word,
  task: bytes(32),
  order: bytes(proofBytesMax),
  input: kept,
  checkpoint: optional(kept),
  result: optional(kept),
  proof: optional(bytes(proofBytesMax)),
  stretches: listOf(record<Stretch>({ fence: count, index: count, batches: count }), 2 ** 20),
  registration: optional(word),
  tail: absent(emptyTail),
})
const journaledField = trailing(
  record({ journal: journalField, tail: tailField, version: trailing(versionField) }),
)

/** A journal makes the record longer, and so does a version. Earlier agents then cannot open it, and so cannot drop them. */
export const recordField: Field<JobRecord> = {
  write: (writer, job) => {
    const { journal } = job.entry
    plainField.write(writer, job)
    journaledField.write(writer, journal && { journal, tail: job.tail, version: journal.version })
  },
  read: (reader) => {
    const job = plainField.read(reader)
    const journaled = journaledField.read(reader)
    const { journal, version } = journaled ?? {}
    job.entry.journal = journal && version ? { ...journal, version } : journal
    job.tail = journaled?.tail ?? emptyTail
    return job
  },
}

/** Whether a job that is not running has yet to change other jobs (broker-family.ts). */
export function isPending({ entry, tail }: JobRecord): boolean {
  const scheduled = entry.journal?.schedule && entry.journal.children[0]
  if (scheduled !== undefined && scheduled.index >= tail.startedLength) return true
  return needsFollowUp(entry) || orderingTask(entry) !== undefined
}

/** No queue has this name, and no attempt the fence 0, so an order never passes for a result. */
const orderContext = utf8Encode('myelin job order\0')

/** What the submitter signs, in the form of a result, so that the orders of a turn share a signature. */
export function orderLeaf(order: Terms & { readonly id: string }, task: Uint8Array): Uint8Array {
  return resultLeaf(order.id, 0, sha256(orderContext, task), encodeField(termsField, order))
}

/** What stands for the task in the order of a child, which the worker of its parent signs. */
export function childTask(task: Uint8Array, submitter: AgentId): Uint8Array {
  return sha256(utf8Encode(`myelin child of ${submitter}\0`), task)
}

/** The same for a schedule, whose signature counts for all its children. */
export function scheduleTask(task: Uint8Array): Uint8Array {
  return sha256(utf8Encode('myelin job schedule\0'), task)
}

/** The submitter, or for a child the worker that has started it. Undefined without its valid signature. */
export function signerOf({ entry, task, order }: JobRecord): AgentId | undefined {
  const parent = entry.journal?.parent
  const isChild = parent !== undefined && parent.depth > 0
  const subject = isChild ? childTask(task, entry.submitter) : parent ? scheduleTask(task) : task
  const proven = checkResult(order, {
    id: isChild ? entry.id : (parent ?? entry).id,
    task: sha256(orderContext, subject),
    result: encodeField(termsField, entry),
  })
  return proven.ok && (isChild || proven.value.worker === entry.submitter)
    ? proven.value.worker
    : undefined
}
