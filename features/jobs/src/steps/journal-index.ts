// The journal of a job by the names of its steps and waits. It grows as more entries are read.

import { hexEncode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type JobError, jobError } from '../errors.ts'
import type { JournalEntry, SenderFacts } from '../journal.ts'
import { journalBytesMax } from '../limits.ts'
import { decodeField, type Field } from '../rpc/fields.ts'
import {
  type ChildEnd,
  childEndField,
  failureField,
  outcomeField,
  type StoredOutcome,
  timerField,
} from './entries.ts'
import { type Ask, type FailedAttempt, type Note, noteOf, type Start } from './notes.ts'

/** What the journal has about one step or wait. Times are by the clock of the backend. */
export interface CallRecord {
  readonly firstIndex: number
  readonly firstMs: number
  outcome?: StoredOutcome | undefined
  endedMs?: number
  outcomeIndex?: number
  deadlineMs?: number | undefined
  ask?: Ask & { readonly index: number; readonly choices: readonly string[] | undefined }
  nextChoices?: readonly string[] | undefined
  /** The indexes of the messages that the wait has not accepted. */
  aside?: Set<number>
  failures?: (FailedAttempt & { readonly atMs: number })[]
  /** How many of them count against the attempts of the step. */
  countedFailures?: number
  start?: Start
  /** Whether the only attempt of the step has begun, and has no end. */
  isCutOff?: boolean
  isChild?: boolean
  /** Set while the last start of the child counts. It has the index of its end, once there is one. */
  child?: { readonly end: number | undefined }
}

export interface IndexTerms {
  /** The length of the journal at the last `retry` of the job. */
  readonly retriedAt: number
  readonly attempt: number
}

export class JournalIndex {
  readonly entries: JournalEntry[] = []
  readonly calls: Map<string, CallRecord> = new Map()
  /** The failures of this attempt that are not final. */
  readonly unawaited: Map<string, StoredOutcome> = new Map()
  /** The indexes of all messages, and the wait that has got each. It has no name if it was rewound. */
  readonly messages: number[] = []
  readonly takers: Map<number, string> = new Map()
  /** The steps with `isCleanUp` that have begun. */
  readonly cleanUps: Set<string> = new Set()
  /** The calls that the code of the handler has left out. */
  readonly unused: Set<string> = new Set()
  /** The calls before the last checkpoint. Undefined if the worker has not noted that. */
  beforeCheckpoint: ReadonlySet<string> | undefined
  lastOrder = 0
  bytes = 0
  skippedMs = 0
  cleansUp = false
  isCancelled = false
  /** The calls that a cancellation of the job has ended. */
  readonly #cancelled = new Set<CallRecord>()
  #hasCancellation = false
  /** A child that starts anew after a retry from a step needs a new id, and so a new name in the journal. */
  readonly #aliases = new Map<string, string>()
  readonly #names = new Map<string, string>()

  /** Reads up to this length. Loads may overlap. Throws `JOB_PROTOCOL` for a journal that is malformed. */
  async load(
    terms: IndexTerms & { readonly length: number },
    read: (index: number) => Promise<readonly JournalEntry[]>,
  ): Promise<void> {
    for (let from = this.entries.length; from < terms.length; from = this.entries.length) {
      const page = (await read(from)).slice(0, terms.length - from)
      for (const entry of page.slice(this.entries.length - from)) this.#add(entry, terms)
      if (page.length === 0 || this.bytes > 2 * journalBytesMax) throw malformed()
    }
  }

  outcomeOf(name: string): StoredOutcome | undefined {
    return this.calls.get(name)?.outcome ?? this.unawaited.get(name)
  }

  childEnd(index: number): ChildEnd {
    return dataOf(childEndField, this.entries[index])
  }

  /** Of the message at this index. */
  senderFacts(index: number): SenderFacts {
    const before = this.entries[index - 1]
    const note = before && noteOf(before)
    return note?.tag === 'sender' ? note.content : {}
  }

  /** The name of the entries that start and end this child. */
  childName(name: string): string {
    return this.#aliases.get(name) ?? name
  }

  #add(entry: JournalEntry, terms: IndexTerms): void {
    const { kind, name, atMs } = entry
    const index = this.entries.push(entry) - 1
    // After a `retry` of the job, each step and child that has not succeeded begins again.
    const counts = index >= terms.retriedAt
    const note = noteOf(entry)
    this.bytes += entry.data.length
    if (note !== undefined) this.#addNote(name, note, counts)
    else if (kind === 'message') this.messages.push(index)
    else if (kind === 'timer') this.#call(name).deadlineMs = atMs + dataOf(timerField, entry)
    else if (kind === 'outcome') this.#addOutcome(entry)
    else if (kind === 'failure') counts && this.#addFailure(entry, terms.attempt)
    else {
      const call = this.#call(this.#names.get(name) ?? name)
      call.isChild = true
      if (kind === 'child' && counts) call.child = { end: undefined }
      if (kind === 'child-end' && (counts || this.childEnd(index).fault === undefined))
        call.child = { end: index }
    }
  }

  #addOutcome(entry: JournalEntry): void {
    const call = this.#call(entry.name)
    if (call.outcome !== undefined) return
    const outcome = dataOf(outcomeField, entry)
    call.outcome = outcome
    call.endedMs = entry.atMs
    call.outcomeIndex = this.entries.length - 1
    if (this.#hasCancellation && outcome.fault?.code === 'JOB_CANCELLED') this.#cancelled.add(call)
    this.unawaited.delete(entry.name)
    this.lastOrder = Math.max(this.lastOrder, outcome.order)
    if (outcome.call === 'receive' && outcome.source !== undefined)
      this.takers.set(outcome.source, this.takers.get(outcome.source) ?? entry.name)
  }

  #addFailure(entry: JournalEntry, current: number): void {
    const { attempt, outcome } = dataOf(failureField, entry)
    const call = this.calls.get(entry.name)
    if (outcome === undefined && attempt > 0 && call !== undefined) call.countedFailures = 0
    if (attempt !== current || call?.outcome !== undefined) return
    if (outcome === undefined) return void this.unawaited.delete(entry.name)
    this.unawaited.set(entry.name, outcome)
    this.lastOrder = Math.max(this.lastOrder, outcome.order)
  }

  #addNote(name: string, { tag, content }: Note, counts: boolean): void {
    const index = this.entries.length - 1
    if (tag === 'ask') {
      const call = this.#call(name)
      call.ask = { ...content, index, choices: call.nextChoices }
      call.nextChoices = undefined
    } else if (tag === 'choices') this.#call(name).nextChoices = content
    else if (tag === 'unused') for (const one of content) this.unused.add(one)
    else if (tag === 'checkpoint') this.beforeCheckpoint = new Set(this.calls.keys())
    else if (tag === 'aside') this.#call(name).aside = new Set(this.#call(name).aside).add(content)
    else if (tag === 'attempt') this.#addAttempt(this.#call(name), content, counts)
    else if (tag === 'rewind') this.#rewind(this.#call(name).firstIndex)
    else if (tag === 'cleans-up') this.cleansUp ||= counts
    else if (tag === 'start') this.#addStart(name, content, counts)
    else if (tag === 'cancel') {
      this.isCancelled ||= counts
      this.#hasCancellation = true
    } else if (tag === 'skip') {
      this.skippedMs += content
      for (const call of this.calls.values())
        if (call.deadlineMs !== undefined && call.outcome === undefined) call.deadlineMs -= content
    }
  }

  #addStart(name: string, start: Start, counts: boolean): void {
    Object.assign(this.#call(name), { start, isCutOff: start.isOnce && counts })
    if (start.isCleanUp) this.cleanUps.add(name)
  }

  #addAttempt(call: CallRecord, failure: FailedAttempt, counts: boolean): void {
    const { atMs } = this.entries.at(-1) as JournalEntry
    call.isCutOff = false
    call.failures ??= []
    call.failures.push({ ...failure, atMs })
    if (!counts) return
    call.countedFailures = (call.countedFailures ?? 0) + 1
    call.deadlineMs = failure.delayMs === undefined ? undefined : atMs + failure.delayMs
  }

  /** Forgets the calls that have begun at this index or later. Their messages stay taken. Cancelled calls open again. */
  #rewind(from: number): void {
    for (const call of this.#cancelled) call.outcome = undefined
    this.#cancelled.clear()
    this.#hasCancellation = false
    for (const [name, { firstIndex, isChild, outcome }] of this.calls) {
      if (firstIndex < from) continue
      this.calls.delete(name)
      this.cleanUps.delete(name)
      this.unused.delete(name)
      if (outcome?.call === 'receive' && outcome.source !== undefined)
        this.takers.set(outcome.source, '')
      if (!isChild) continue
      const digest = hexEncode(sha256(utf8Encode(`${this.entries.length} ${name}`)).subarray(0, 8))
      const alias = `${[...name].slice(0, 24).join('')} ${digest}`
      this.#aliases.set(name, alias)
      this.#names.set(alias, name)
    }
  }

  #call(name: string): CallRecord {
    const firstIndex = this.entries.length - 1
    const call = this.calls.get(name) ?? {
      firstIndex,
      firstMs: (this.entries[firstIndex] as JournalEntry).atMs,
    }
    this.calls.set(name, call)
    return call
  }
}

function dataOf<Value>(field: Field<Value>, entry: JournalEntry | undefined): Value {
  const value = entry && decodeField(field, entry.data)
  if (value === undefined) throw malformed()
  return value
}

function malformed(): JobError {
  return jobError('JOB_PROTOCOL', 'the stored steps of the job are malformed')
}
