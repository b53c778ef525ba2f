// One attempt at a broker, from the change that begins it to that which ends it.

import { equalConstantTime } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { assessedOutcome } from '../attempt-rules.ts'
import type { Assignment, Report } from '../backend.ts'
import { cancelledJob, hasCode, JobError, jobError, lostLease } from '../errors.ts'
import { isPassing } from '../holds.ts'
import type { JournalEntry } from '../journal.ts'
import { taskDigest } from '../result-proof.ts'
import { pause } from '../retrier.ts'
import type { OfferTerms } from './broker.ts'
import { signIfChild } from './broker-family.ts'
import { signerOf } from './job-record.ts'
import type { Found, RecordStore } from './record-store.ts'
import { versionIn } from './worker-registry.ts'
import type { WorkerStanding } from './worker-standing.ts'

export interface RunParts {
  readonly records: RecordStore
  readonly self: AgentId
  readonly registration: string
  readonly standing: WorkerStanding
  sign(leaf: Uint8Array): Promise<Uint8Array>
  /** False once the worker has given the attempt up. */
  isRegistered(): boolean
}

const unsigned = 'its submitter has not signed this order'

export class BrokerRun {
  readonly id: string
  /** 0 until the attempt is about to begin, and when it is certain that it has not. */
  fence = 0
  /** The agent that has signed the order, once `begin` has checked that. */
  from: AgentId | undefined
  readonly #parts: RunParts
  #found: Found
  #input: Uint8Array | undefined

  constructor(found: Found, parts: RunParts) {
    this.id = found.record.entry.id
    this.#found = found
    this.#parts = parts
  }

  get name(): string {
    return this.#found.name
  }

  /** The job as this attempt has last read or written it. */
  get found(): Found {
    return this.#found
  }

  /** Reads the job again. Rejects if it is no longer this attempt's. */
  async reread(): Promise<Found> {
    const found = await this.#parts.records.get(this.name)
    const loss = this.#lossIn(found)
    if (loss !== undefined) throw loss
    return this.#adopt(found as Found)
  }

  /** Undefined if the job is not this worker's, or cannot run. */
  async begin(offer?: OfferTerms): Promise<Assignment | undefined> {
    const { records, self, registration } = this.#parts
    const before = this.#found
    const draft = records.draft(before)
    const { record, values, drops, entry, states } = draft
    const assignment = states.begin(entry, self)
    record.registration = registration
    if (offer === undefined) {
      this.from = signerOf(before.record)
      if (this.from === undefined) states.fail(entry, { outcome: 'refused', reason: unsigned })
    }
    this.fence = entry.fence
    // A change without an answer may yet take effect, so it is repeated until there is one.
    const writing = { name: before.name, before, record, values, drops, offer }
    const beginning = this.#insist(async (round) => {
      const written = await records.write(writing)
      if (written !== undefined || offer === undefined || round > 1)
        return written ?? (await records.get(before.name))
      // The next attempt of this worker may get the same fence.
      this.fence = 0
      return undefined
    })
    if (offer !== undefined) {
      // The signature is checked while the broker syncs, and `#load` refuses a job without one.
      await requestsSent()
      this.from = signerOf(before.record)
    }
    const found = await beginning
    if (found !== undefined && this.#hasOnlyGrown(found)) {
      this.#found = found
      return await this.begin()
    }
    if (found?.record.registration !== registration || this.#lossIn(found) !== undefined)
      return undefined
    this.#found = found
    return await this.#insist(() => this.#load(assignment))
  }

  /** Why the job is no longer this attempt's. */
  async loss(): Promise<JobError | undefined> {
    try {
      return this.#lossIn(await this.#parts.records.get(this.name))
    } catch (error) {
      if (hasCode(error, 'JOB_PROTOCOL')) return undefined
      throw error
    }
  }

  /** Gives the job back, if it is this attempt's after all. */
  async abandon(): Promise<void> {
    const found = await this.#parts.records.get(this.name)
    if (found?.record.registration !== this.#parts.registration) return
    this.#found = found
    await this.#fail('lost', 'its worker was told that it had lost its lease')
  }

  stored(index: number): Promise<readonly Uint8Array[]> {
    return this.#failIfDamaged(this.#parts.records.parts(this.#found, index))
  }

  entries(index: number): Promise<readonly JournalEntry[]> {
    return this.#failIfDamaged(this.#parts.records.entries(this.#found, index, 'others'))
  }

  async #failIfDamaged<Value>(reading: Promise<Value>): Promise<Value> {
    return await reading.catch(async (error) => {
      if (!hasCode(error, 'JOB_PROTOCOL')) throw passing(error)
      await this.#fail('failed', error.message).catch((cause) => Promise.reject(passing(cause)))
      throw jobError('JOB_LOST', error.message)
    })
  }

  /** With `hasResult`, the report also counts if the job was reclaimed and no other attempt has begun. */
  async report(given: Report, { hasResult }: { readonly hasResult: boolean }): Promise<void> {
    const { records, self, standing, sign, registration } = this.#parts
    const version = versionIn(registration)
    const signing = given.entries?.map((one) => signIfChild(this.#found.record.entry, one, sign))
    const report = signing ? { ...given, entries: await Promise.all(signing) } : given
    const blame = await standing
      .assess(this.id, assessedOutcome(this.#found.record.entry, report))
      .catch((error) => Promise.reject(passing(error)))
    let objection: unknown
    const changing = records.change(
      this.#found,
      (draft) => {
        objection = undefined
        draft.input = this.#input ?? draft.input
        try {
          if (draft.states.isRepeated(this, self, report)) return
          if (hasResult) draft.states.reinstate(this, self)
          draft.states.report(draft.states.held(this, self), report, { ...blame, version })
        } catch (error) {
          objection = error
        }
      },
      { isOwn: true },
    )
    const found = await changing.catch((error) => Promise.reject(passing(error)))
    if (found === undefined) throw lostLease(this.id)
    if (objection !== undefined) throw objection
    this.#adopt(found)
    if (signing) this.#adopt((await this.#failIfDamaged(records.followUp(found))) ?? found)
  }

  /** A report and a look for news may overlap. */
  #adopt(found: Found): Found {
    if (found.revision >= this.#found.revision) this.#found = found
    return this.#found
  }

  /** Whether the job that was picked still waits, and a message or the end of a child has come. */
  #hasOnlyGrown({ record }: Found): boolean {
    const { state, fence, submitter, queue, journal } = record.entry
    const picked = this.#found.record.entry
    const isSame =
      fence === picked.fence && submitter === picked.submitter && queue === picked.queue
    const hasGrown = (journal?.length ?? 0) > (picked.journal?.length ?? 0)
    return state === 'waiting' && isSame && hasGrown && signerOf(record) === this.from
  }

  async #load(assignment: Assignment): Promise<Assignment | undefined> {
    const { records } = this.#parts
    const { entry, task, ...kept } = this.#found.record
    try {
      if (this.from === undefined) return await this.#fail('refused', unsigned)
      const [input, labels] = await Promise.all([
        records.value(this.#found, kept.input),
        records.labels(this.#found),
      ])
      if (!equalConstantTime(taskDigest(entry.queue, input), task))
        return await this.#fail('refused', unsigned)
      const value = kept.checkpoint && (await records.value(this.#found, kept.checkpoint))
      this.#input = input
      if (entry.journal !== undefined) await records.followUp(this.#found)
      return {
        ...assignment,
        input,
        labels,
        checkpoint: value && { value, index: entry.checkpointAt ?? 0 },
      }
    } catch (error) {
      if (!hasCode(error, 'JOB_PROTOCOL')) throw error
      return await this.#fail('failed', error.message)
    }
  }

  async #fail(outcome: 'failed' | 'refused' | 'lost', reason: string): Promise<undefined> {
    await this.#parts.records.change(this.#found, ({ states, entry }, found) => {
      if (this.#lossIn(found) === undefined) states.fail(entry, { outcome, reason })
    })
  }

  #lossIn(found: Found | undefined): JobError | undefined {
    const { fence, state, worker } = found?.record.entry ?? {}
    const isOwn = fence === this.fence && worker === this.#parts.self
    if (isOwn && state === 'running') return undefined
    return isOwn && state === 'cancelled' ? cancelledJob(this.id) : lostLease(this.id)
  }

  async #insist<Value>(call: (round: number) => Promise<Value>): Promise<Value | undefined> {
    for (let round = 1; this.#parts.isRegistered(); round += 1)
      try {
        return await call(round)
      } catch (error) {
        if (!isPassing(passing(error))) return undefined
        await pause(this.#parts.records.link.clock, round)
      }
    return undefined
  }
}

/** The client of Redis sends the requests of one turn with `setImmediate`, and this one comes behind it. */
function requestsSent(): Promise<void> {
  return new Promise((resolve) => process.nextTick(() => setImmediate(resolve)))
}

/** An operator can mend a login or a key, and the job is still this attempt's meanwhile. */
export function passing(error: unknown): unknown {
  const isMendable = error instanceof JobError && error.code === 'JOB_FORBIDDEN'
  return isMendable ? jobError('JOB_STORE', error.message, error) : error
}
