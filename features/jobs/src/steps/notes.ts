// Notes in the journal of a job: what is neither an outcome, a timer, a child nor a message. Pure.
//
// A note is stored as a `failure` of the attempt 0, which no run has. So earlier keepers store it, and
// earlier workers pass over it.

import type { NewEntry, SenderFacts } from '../journal.ts'
import * as limits from '../limits.ts'
import { agentPattern } from '../options.ts'
import {
  bytes,
  decodeField,
  encodeField,
  type Field,
  flag,
  listOf,
  nothing,
  optional,
  record,
  text,
  whole,
} from '../rpc/fields.ts'
import { blankOutcome, failureField } from './entries.ts'

/** A wait for a message has opened, or asks something else than before. */
export interface Ask {
  readonly type: string
  /** No bytes if the wait has none. */
  readonly question: Uint8Array
  readonly from: readonly string[] | undefined
}

export interface FailedAttempt {
  readonly message: string
  /** Of `describeCause`. */
  readonly cause: Uint8Array
  readonly durationMs: number
  /** Set if the step runs again by itself. */
  readonly delayMs: number | undefined
  /** Whether only a `retry` of the job lets it run again. */
  readonly isLast: boolean
  readonly isRefusal: boolean
}

/** A step is about to run. */
export interface Start {
  readonly isCleanUp: boolean
  /** Whether it must not run again if it is cut off. */
  readonly isOnce: boolean
}

interface Contents {
  ask: Ask
  /** The wait has not accepted the message with this index. */
  aside: number
  attempt: FailedAttempt
  /** The job is retried from the call with this name. */
  rewind: undefined
  /** A worker of the job cleans up after a cancellation. */
  'cleans-up': undefined
  cancel: undefined
  /** So many ms pass at once for all deadlines before it. */
  skip: number
  start: Start
  /** It stands right before the message of that sender. */
  sender: SenderFacts
  /** Those of the next `ask` of the wait. */
  choices: readonly string[]
  /** The handler no longer comes to these calls, and a person has let the job continue. */
  unused: readonly string[]
  /** The handler saves a checkpoint, and may leave out all calls before it from then on. */
  checkpoint: undefined
}

export type Note = { [Tag in keyof Contents]: { tag: Tag; content: Contents[Tag] } }[keyof Contents]

const span = whole(0, limits.spanMsMax)

/** The order is that of the stored tags. */
const forms: { readonly [Tag in keyof Contents]: Field<Contents[Tag]> } = {
  ask: record<Ask>({
    type: text(limits.stepNameBytesMax),
    question: bytes(limits.questionBytesMax),
    from: optional(listOf(text(52, agentPattern), Number.MAX_SAFE_INTEGER)),
  }),
  aside: whole(),
  attempt: record<FailedAttempt>({
    message: text(4 * limits.reasonLengthMax),
    cause: bytes(limits.causeBytesMax),
    durationMs: whole(),
    delayMs: optional(span),
    isLast: flag,
    isRefusal: flag,
  }),
  rewind: nothing as Field<undefined>,
  'cleans-up': nothing as Field<undefined>,
  cancel: nothing as Field<undefined>,
  skip: span,
  start: record<Start>({ isCleanUp: flag, isOnce: flag }),
  sender: record<SenderFacts>({
    pass: optional(bytes(limits.credentialBytesMax)),
    certificate: optional(bytes(limits.credentialBytesMax)),
    by: optional(text(limits.stepNameBytesMax)),
  }),
  choices: listOf(text(limits.stepNameBytesMax), limits.choicesMax),
  unused: listOf(text(limits.stepNameBytesMax), limits.journalLengthMax),
  checkpoint: nothing as Field<undefined>,
}
const tags = Object.keys(forms) as readonly (keyof Contents)[]

const noteField: Field<Note | undefined> = {
  write: (writer, note) => {
    const { tag, content } = note as Note
    ;(forms[tag] as Field<unknown>).write(writer.u8(tags.indexOf(tag)), content)
  },
  read: (reader) => {
    const tag = tags[reader.u8()]
    return tag && ({ tag, content: forms[tag].read(reader) } as Note)
  },
}

export function noteEntry<Tag extends keyof Contents>(
  tag: Tag,
  name: string,
  content: Contents[Tag],
): NewEntry {
  const value = encodeField(noteField, { tag, content } as Note)
  const outcome = { ...blankOutcome, call: 'step', order: 0, value } as const
  return { kind: 'failure', name, data: encodeField(failureField, { attempt: 0, outcome }) }
}

/** It is stored even if it is empty, because `versionOf` counts on that. */
export function senderNote({ pass, by, ...shown }: SenderFacts): NewEntry {
  const isSmall = (shown.certificate?.length ?? 0) <= limits.credentialBytesMax
  const certificate = isSmall ? shown.certificate : undefined
  return noteEntry('sender', 'myelin: sender', { pass, certificate, by })
}

/** Undefined for any other entry, and for a note of a later version. */
export function noteOf({ kind, data }: NewEntry): Note | undefined {
  const { attempt, outcome } = (kind === 'failure' && decodeField(failureField, data)) || {}
  return attempt === 0 && outcome ? decodeField(noteField, outcome.value) : undefined
}

/** Whether somebody other than the job's worker has added the entry, so that a run has to learn of it. */
export function isNews(entry: NewEntry): boolean {
  return entry.kind === 'message' || entry.kind === 'child-end' || noteOf(entry)?.tag === 'cancel'
}
