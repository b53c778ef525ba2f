// The journal of a job as people and programs read it. Pure.

import { hexEncode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { isEnd, type JobStatus } from '../backend.ts'
import { childJobId } from '../job-rules.ts'
import type { JournalEntry } from '../journal.ts'
import { awaitedTypesMax } from '../limits.ts'
import type { decodeValue } from '../values.ts'
import type { Inbox } from './inbox.ts'
import type { CallRecord, JournalIndex } from './journal-index.ts'

/** A step, wait or child of a job, or a message that no wait has taken. Times are Unix time in ms, by the keeper's clock. */
export interface HistoryEntry {
  readonly kind: 'step' | 'sleep' | 'wait' | 'child' | 'message'
  /** For a message, its type. */
  readonly name: string
  /** `unfinished` is what was open when the job ended. */
  readonly state: 'open' | 'done' | 'failed' | 'timed-out' | 'cancelled' | 'unfinished' | 'unread'
  readonly startedMs: number
  readonly endedMs?: number | undefined
  /** The deadline of an open wait, or the next attempt of a step. */
  readonly dueMs?: number | undefined
  readonly error?: string | undefined
  /** The failed attempts of a step. */
  readonly failures?: readonly { readonly atMs: number; readonly error: string }[] | undefined
  /** The value of a message. That of a step or child is there with `withResults`. */
  readonly value?: unknown
  /** The agent whose signature the message has. */
  readonly from?: AgentId | undefined
  /** The person whom that agent has named with its answer. */
  readonly by?: string | undefined
  /** The type of message that a wait takes, what it asks, and what names this asking for `answer`. */
  readonly type?: string | undefined
  readonly question?: unknown
  readonly digest?: string | undefined
  /** The only values that it takes. */
  readonly choices?: readonly string[] | undefined
  /** The id of a child. */
  readonly child?: string | undefined
}

export interface ReadJournal {
  readonly status: JobStatus
  readonly index: JournalIndex
  readonly inbox: Inbox
  readonly decode: typeof decodeValue
}

/** In the order in which they have begun. */
export function historyOf(journal: ReadJournal, withResults: boolean): readonly HistoryEntry[] {
  const { index } = journal
  const calls = Array.from(index.calls, ([name, call]) => ({
    at: call.firstIndex,
    entry: entryOf(journal, { name, call, withResults }),
  }))
  const messages = index.messages
    .filter((at) => !index.takers.has(at))
    .map((at): { at: number; entry: HistoryEntry } => {
      const { name, atMs: startedMs } = index.entries[at] as JournalEntry
      const signed = signedPart(journal, at)
      return { at, entry: { kind: 'message', name, state: 'unread', startedMs, ...signed } }
    })
  return [...calls, ...messages].sort((a, b) => a.at - b.at).map(({ entry }) => entry)
}

/** It also differs between two askings of the same text, as before and after a retry from a step. */
export function askDigest({ index, question }: NonNullable<CallRecord['ask']>): string {
  return hexEncode(sha256(utf8Encode(`${index} `), question).subarray(0, 16))
}

/** Whether the job still listens for an answer to this wait. Its code may have changed since it asked. */
export function isAsking({ state, sleep }: JobStatus, { ask, outcome }: CallRecord): boolean {
  if (ask === undefined || outcome !== undefined || isEnd(state)) return false
  const types = sleep?.messages ?? []
  // A sleep after `retryAfter` names no type, and a long list is cut.
  return types.length % awaitedTypesMax === 0 || types.includes(ask.type)
}

function entryOf(
  journal: ReadJournal,
  { name, call, withResults }: { name: string; call: CallRecord; withResults: boolean },
): HistoryEntry {
  const { status, index, decode } = journal
  const { outcome, ask, deadlineMs, firstMs, failures } = call
  const kind = kindOf(call)
  const end = call.child?.end === undefined ? undefined : index.childEnd(call.child.end)
  const last = failures?.at(-1)
  const gaveUp = last !== undefined && last.delayMs === undefined && call.countedFailures
  const error =
    outcome || end ? (outcome ?? end)?.fault?.message : gaveUp ? last.message : undefined
  const hasEnded = (outcome ?? end ?? error) !== undefined
  const isSilent = kind === 'wait' && outcome?.source === undefined
  const ending =
    outcome?.fault?.code === 'JOB_CANCELLED'
      ? 'cancelled'
      : error !== undefined
        ? 'failed'
        : isSilent
          ? 'timed-out'
          : 'done'
  const durationMs =
    kind === 'step' && !call.start ? (failures?.[0]?.durationMs ?? outcome?.source ?? 0) : 0
  const endMs =
    index.entries[call.child?.end ?? -1]?.atMs ??
    (error === undefined ? undefined : last?.atMs) ??
    call.endedMs
  const result = withResults && error === undefined ? (end ?? outcome)?.value : undefined
  return {
    kind,
    name,
    state: hasEnded ? ending : isEnd(status.state) ? 'unfinished' : 'open',
    startedMs: firstMs - durationMs,
    ...(hasEnded ? { endedMs: endMs } : deadlineMs !== undefined && { dueMs: deadlineMs }),
    ...(error !== undefined && { error }),
    ...(failures && { failures: failures.map(({ atMs, message }) => ({ atMs, error: message })) }),
    ...(result?.length && { value: decode('step result', result) }),
    ...(ask && { type: ask.type, digest: askDigest(ask) }),
    ...(ask?.choices && { choices: ask.choices }),
    ...(ask?.question.length && { question: decode('question', ask.question) }),
    ...(kind === 'wait' && !isSilent && signedPart(journal, outcome?.source ?? -1)),
    ...(kind === 'child' && { child: childJobId(status, index.childName(name)) }),
  }
}

/** An open wait of an earlier version has only its deadline, as a sleep has. */
function kindOf({ outcome, ask, isChild, failures, start }: CallRecord): HistoryEntry['kind'] {
  if (outcome !== undefined) return outcome.call === 'receive' ? 'wait' : outcome.call
  return ask ? 'wait' : isChild ? 'child' : (failures ?? start) ? 'step' : 'sleep'
}

export function signedPart(
  { index, inbox, decode }: ReadJournal,
  at: number,
): Pick<HistoryEntry, 'from' | 'by' | 'value' | 'error'> {
  const [message, { by }] = [inbox.at(at), index.senderFacts(at)]
  if (message === undefined) return { error: 'the message lacks a valid signature' }
  return { from: message.from, ...(by && { by }), value: decode('message', message.value) }
}
