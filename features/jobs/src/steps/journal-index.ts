// The journal of a job as a run reads it at its start, by the names of its steps and waits.

import type { JournalEntry, JournalView } from '../backend.ts'
import { type JobError, jobError } from '../errors.ts'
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

export class JournalIndex {
  readonly entries: JournalEntry[] = []
  readonly #outcomes: Map<string, StoredOutcome> = new Map()
  /** The failures of this attempt that are not final. */
  readonly unawaited: Map<string, StoredOutcome> = new Map()
  /** By the clock of the backend. */
  readonly deadlines: Map<string, number> = new Map()
  /** The index of the end of each child, or undefined while it runs. */
  readonly children: Map<string, number | undefined> = new Map()
  /** The index of the message that each wait has got. */
  readonly received: Map<string, number> = new Map()
  lastOrder = 0

  /** Throws `JOB_PROTOCOL` for a journal that is malformed. */
  async load(
    { length, retriedAt, attempt }: JournalView & { readonly attempt: number },
    read: (index: number) => Promise<readonly JournalEntry[]>,
  ): Promise<void> {
    for (let bytes = 0; this.entries.length < length; ) {
      const page = (await read(this.entries.length)).slice(0, length - this.entries.length)
      for (const entry of page) {
        bytes += entry.data.length
        this.#add(entry, retriedAt, attempt)
      }
      if (page.length === 0 || bytes > 2 * journalBytesMax) throw malformed()
    }
  }

  outcomeOf(name: string): StoredOutcome | undefined {
    return this.#outcomes.get(name) ?? this.unawaited.get(name)
  }

  childEnd(index: number): ChildEnd {
    return dataOf(childEndField, this.entries[index])
  }

  #add(entry: JournalEntry, retriedAt: number, attempt: number): void {
    const { kind, name, atMs } = entry
    const index = this.entries.push(entry) - 1
    // After a `retry` of the job, each child that has not succeeded is started again.
    const counts = index >= retriedAt
    if (kind === 'child' && counts) this.children.set(name, undefined)
    if (kind === 'child-end' && (counts || this.childEnd(index).fault === undefined))
      this.children.set(name, index)
    if (kind === 'timer') this.deadlines.set(name, atMs + dataOf(timerField, entry))
    if (kind === 'failure' && counts) this.#addFailure(entry, attempt)
    if (kind !== 'outcome' || this.#outcomes.has(name)) return
    const outcome = dataOf(outcomeField, entry)
    this.#outcomes.set(name, outcome)
    this.unawaited.delete(name)
    this.lastOrder = Math.max(this.lastOrder, outcome.order)
    if (outcome.call === 'receive' && outcome.source !== undefined)
      this.received.set(name, outcome.source)
  }

  #addFailure(entry: JournalEntry, current: number): void {
    const { attempt, outcome } = dataOf(failureField, entry)
    if (attempt !== current || this.#outcomes.has(entry.name)) return
    if (outcome === undefined) return void this.unawaited.delete(entry.name)
    this.unawaited.set(entry.name, outcome)
    this.lastOrder = Math.max(this.lastOrder, outcome.order)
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
