// Reads and changes the sealed records of jobs. A step is taken again if another agent was faster.

import { hexEncode, type Logger } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { waitingLane } from '../attempt-rules.ts'
import { isEnd, type JobInState, type JobOrder, type JobState } from '../backend.ts'
import { type JobError, jobError } from '../errors.ts'
import { hasNames, type Labels } from '../job-names.ts'
import { entryKinds, type JournalEntry } from '../journal.ts'
import { filedLane, newEntry } from '../keeper/job-entry.ts'
import { retryLane } from '../limits.ts'
import { decodeField, encodeField } from '../rpc/fields.ts'
import { namesField } from '../rpc/records.ts'
import type { Filing, OfferTerms, Stored } from './broker.ts'
import type { BrokerLink } from './broker-link.ts'
import { type DraftParts, JobDraft, keep } from './job-draft.ts'
import {
  isPending,
  type JobRecord,
  type Kept,
  namedInputKey,
  namesKey,
  recordField,
} from './job-record.ts'
import { damagedMs, followUpMs } from './limits.ts'
import { formatOf, formatVersion, openHistory, sealExtension } from './record-extension.ts'
import { emptyTail, type ReadEntry, readJournal } from './stored-journal.ts'
import { StoredParts } from './stored-parts.ts'

export interface Found extends Stored {
  readonly record: JobRecord
}

export interface RecordStoreParts extends Omit<DraftParts, 'clock'> {
  readonly link: BrokerLink
  readonly logger: Logger
  /** Called when this agent has given a job a time, at which its delay ends or it expires. */
  scheduled(dueMs: number, state: JobState): void
  /** Does what a job has left to do for its parent and its children, and resolves with it after that. */
  followUp(found: Found): Promise<Found | undefined>
}

interface Writing extends Pick<JobDraft, 'record' | 'values' | 'drops'> {
  readonly name: string
  readonly before: Found | undefined
  /** Whether the worker of the job takes this step itself. */
  readonly isOwn?: boolean
  readonly offer?: OfferTerms | undefined
}

const wantedKinds: Readonly<
  Record<'children' | 'others' | 'brief' | 'none', readonly JournalEntry['kind'][]>
> = {
  children: ['child'],
  others: entryKinds.filter((kind) => kind !== 'child'),
  brief: ['message', 'failure'],
  none: [],
}

export class RecordStore {
  readonly link: BrokerLink
  readonly #parts: RecordStoreParts
  readonly #storedParts = new StoredParts()
  #seq = 0

  constructor(parts: RecordStoreParts) {
    this.link = parts.link
    this.#parts = parts
  }

  nameOf(id: string): string {
    return this.link.key.nameOf(`job ${id}`)
  }

  sourceOf(submitter: AgentId, kind: 'submitter' | 'retries'): string {
    return this.link.key.nameOf(`${kind} ${submitter}`).slice(0, 16)
  }

  /** Undefined for a record that was changed in the broker, or has a later format. */
  open(stored: Stored): Found | undefined {
    const plain = this.link.key.open(`record ${stored.name}`, stored.sealed)
    const record = plain && decodeField(recordField, plain)
    if (record === undefined || formatOf(stored) > formatVersion) return undefined
    record.entry.history = openHistory(this.link.key, stored)
    return { ...stored, record }
  }

  /** Leaves a job of `pick` or `due` alone if it cannot be opened. It goes on if its record is repaired. */
  async openOrDefer(stored: Stored): Promise<Found | undefined> {
    const found = this.open(stored)
    if (found !== undefined) return found
    this.#parts.logger.log('warn', 'job-damaged', { record: stored.name, format: formatOf(stored) })
    await this.link.use((broker) => broker.putBack(stored.name, damagedMs))
    return undefined
  }

  /** Throws `JOB_PROTOCOL` for a record that was changed. */
  async get(name: string): Promise<Found | undefined> {
    const stored = await this.link.use((broker) => broker.get(name))
    const found = stored && this.open(stored)
    if (stored === undefined || found !== undefined) return found
    if (formatOf(stored) <= formatVersion) throw this.damaged('the record of the job')
    const message = `the job has the format ${formatOf(stored)} of a newer Myelin; upgrade this agent`
    throw jobError('JOB_PROTOCOL', message)
  }

  isExpired({ record }: Found): boolean {
    const { entry } = record
    return (
      isEnd(entry.state) && !isPending(record) && (entry.dueMs ?? 0) <= this.link.clock.wallMs()
    )
  }

  draft({ record }: Found): JobDraft {
    const { random, signsResults } = this.#parts
    return new JobDraft(record, { clock: this.link.clock, random, signsResults })
  }

  /** Resolves with the job after the step, or with undefined if it is gone. */
  async change(
    known: Found,
    step: (draft: JobDraft, found: Found) => void,
    { isOwn = false }: { readonly isOwn?: boolean } = {},
  ): Promise<Found | undefined> {
    const { name } = known
    for (let before: Found | undefined = known; before; before = await this.#after(before)) {
      const draft = this.draft(before)
      step(draft, before)
      if (!draft.isChanged) return before
      const { record, values, drops } = draft
      const after = await this.write({ name, before, record, values, drops, isOwn })
      if (after !== undefined) return after
    }
    return undefined
  }

  /** Undefined if the job is no longer as it was `before`. */
  async write({ name, before, record, drops, ...rest }: Writing): Promise<Found | undefined> {
    const { key } = this.link
    const { group, entry } = record
    const sealed = key.seal(`record ${name}`, encodeField(recordField, record))
    const values = new Map<string, Uint8Array>()
    for (const [at, value] of rest.values)
      values.set(at, key.seal(`value ${name} ${group} ${at}`, value))
    const [filing, old] = [this.#filingOf(record), before && this.#filingOf(before.record)]
    const revokes = rest.isOwn || filing.state === 'running' ? undefined : old?.registration
    const extension = sealExtension(key, sealed, entry)
    const change = { name, sealed, extension, filing, before: old, group, values, drops, revokes }
    const revision = await this.link.use((broker) =>
      broker.commit({ ...change, revision: before?.revision ?? 0, offer: rest.offer }),
    )
    if (revision === undefined) return undefined
    const { state, queue, id: job, error: reason } = entry
    if (filing.dueMs !== undefined) this.#parts.scheduled(filing.dueMs, state)
    if (state === 'dead' && old?.state !== 'dead')
      this.#parts.logger.log('warn', 'job-dead', { queue, job, reason })
    const found = { name, revision, sealed, record }
    // If this fails, the job is due soon.
    if (filing.needsFollowUp) this.followUp(found).catch(() => {})
    return found
  }

  async followUp(found: Found): Promise<Found | undefined> {
    return found.record.entry.journal === undefined ? found : await this.#parts.followUp(found)
  }

  /** What `write` needs for a new job. */
  newJob(
    order: JobOrder,
    submitter: AgentId,
    signed: Pick<JobRecord, 'task' | 'order'>,
  ): Omit<Writing, 'name'> {
    const nowMs = this.link.clock.wallMs()
    const bytes = this.#parts.random.fill(new Uint8Array(9))
    const values = new Map<string, Uint8Array>()
    const { idempotencyKey, labels } = order
    if (hasNames(order)) values.set(namesKey, encodeField(namesField, { idempotencyKey, labels }))
    // Microseconds, with a random start in each ms, so that two submitters rarely have the same.
    this.#seq = Math.max(this.#seq + 1, nowMs * 1000 + 3 * (bytes[8] as number))
    const record: JobRecord = {
      entry: newEntry(order, this.#seq, submitter, nowMs),
      group: hexEncode(bytes.subarray(0, 8)),
      ...signed,
      input: keep(values, hasNames(order) ? namedInputKey : 'input', order.input),
      stretches: [],
      checkpoint: undefined,
      result: undefined,
      proof: undefined,
      registration: undefined,
      tail: emptyTail,
    }
    return { before: undefined, record, values, drops: [] }
  }

  /** Deletes a job that is still in this state. One that has not ended is cancelled first, for its readers. */
  async delete({ id, state }: JobInState): Promise<boolean> {
    const found = await this.get(this.nameOf(id))
    if (found?.record.entry.state !== state) return false
    const changed = await this.change(found, ({ states, entry }) => {
      if (entry.state === state) states.cancel(entry)
    })
    const ended = changed && (await this.followUp(changed))
    if (ended?.record.entry.state !== (isEnd(state) ? state : 'cancelled')) return false
    return await this.remove(ended)
  }

  async remove(found: Found): Promise<boolean> {
    const { group, input, checkpoint, result, stretches } = found.record
    const isApart = (kept: Kept | undefined) => kept !== undefined && kept.inline === undefined
    // An attempt that was cut off may have left values of which the record knows nothing.
    const hasValues =
      stretches.length > 0 ||
      input.key === namedInputKey ||
      found.record.entry.journal !== undefined ||
      [input, checkpoint, result].some(isApart) ||
      found.record.entry.attempt > 1 ||
      found.record.entry.state !== 'done'
    return await this.link.use((broker) => broker.remove(found, hasValues ? group : undefined))
  }

  async value(found: Found, { key, inline }: Kept): Promise<Uint8Array> {
    return inline ?? ((await this.#values(found, [key]))[0] as Uint8Array)
  }

  /** Throws `JOB_PROTOCOL` if they were changed or lost. */
  async labels(found: Found): Promise<Labels | undefined> {
    if (found.record.input.key !== namedInputKey) return undefined
    const bytes = await this.value(found, { key: namesKey, inline: undefined })
    return decodeField(namesField, bytes)?.labels
  }

  parts(found: Found, index: number): Promise<readonly Uint8Array[]> {
    return this.#storedParts.read(found.record, index, (keys) => this.#values(found, keys))
  }

  /** A batch of the journal. Of large entries, only those of these kinds have their data. */
  entries(
    found: Found,
    index: number,
    dataOf: keyof typeof wantedKinds,
  ): Promise<readonly ReadEntry[]> {
    const isWanted = ({ kind }: JournalEntry): boolean => wantedKinds[dataOf].includes(kind)
    return readJournal(found.record.tail, { index, isWanted }, (keys) => this.#values(found, keys))
  }

  /** Whether an entry from this index on passes the test. */
  async hasEntry(
    found: Found,
    { index, dataOf }: { readonly index: number; readonly dataOf: keyof typeof wantedKinds },
    test: (entry: JournalEntry) => boolean,
  ): Promise<boolean> {
    for (let at = index; at < (found.record.entry.journal?.length ?? 0); ) {
      const entries = await this.entries(found, at, dataOf)
      if (entries.length === 0) throw this.damaged('the journal of the job')
      if (entries.some(test)) return true
      at += entries.length
    }
    return false
  }

  undecided(): JobError {
    const message = `${this.link.broker.title} has refused a change, and shows no other`
    return jobError('JOB_UNREACHABLE', message)
  }

  damaged(what: string): JobError {
    return jobError('JOB_PROTOCOL', `${what} was changed or lost in ${this.link.broker.title}`)
  }

  /** The record that has replaced this one. */
  async #after({ name, revision }: Found): Promise<Found | undefined> {
    const found = await this.get(name)
    if (Object.is(found?.revision, revision)) throw this.undecided()
    return found
  }

  async #values({ name, record }: Found, keys: readonly string[]): Promise<Uint8Array[]> {
    const { group, entry } = record
    const sealed = await this.link.use((broker) => broker.values(name, group, keys))
    return keys.map((at, i) => {
      const value = this.link.key.open(`value ${name} ${group} ${at}`, sealed[i])
      if (value !== undefined) return value
      throw this.damaged(`the value "${at.split('-')[0]}" of the job ${entry.id}`)
    })
  }

  #filingOf(record: JobRecord): Filing {
    const { entry, registration } = record
    const { queue, state, seq, priority, dueMs, fence } = entry
    // Workers with format 1 know no retry lane.
    const lane = filedLane(entry, waitingLane(entry) === retryLane ? 0 : entry.lane)
    const filing = { queue, state, seq, priority, lane, dueMs, fence }
    if (isPending(record))
      return {
        ...filing,
        registration: undefined,
        needsFollowUp: true,
        dueMs: (entry.endedMs ?? entry.startedMs ?? entry.createdMs) + followUpMs,
      }
    return { ...filing, registration: state === 'running' ? registration : undefined }
  }
}
