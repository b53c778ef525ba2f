// Keeps the store of a keeper open. After a failure, as on a full disk, it opens the file again, so that
// all goes on from what the disk has.

import type { Clock, Logger, Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { openRepairing, Reopener } from '@myelin/storage'
import { closed, JobError, jobError } from '../errors.ts'
import { lentMemoryBytesMax } from '../limits.ts'
import { JobRows } from './job-rows.ts'
import { JobStates, type StatesParts } from './job-states.ts'

export interface StoreParts extends Pick<StatesParts, 'changed'> {
  readonly self: AgentId
  /** Undefined for jobs in memory. */
  readonly path: string | undefined
  readonly bytesMax: number
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Called with each later opening. */
  reopened(): void
}

/** How long after a failure the file is opened again, and how often its size is read, in ms. */
const reopenMs = 250
const measureMs = 1000
/** A job takes about this many bytes beside its values. */
export const rowBytes = 300

export const deletionAdvice =
  'delete finished jobs with "myelin job delete --state done" or jobs.delete'

export class ReopeningStore {
  /** The last failure, until a later change is durable. */
  failure: JobError | undefined
  readonly #parts: StoreParts
  #states: JobStates | undefined
  #closing: Promise<void> = Promise.resolve()
  readonly #reopener: Reopener
  #isClosed = false
  #used = { bytes: 0, atMs: Number.NEGATIVE_INFINITY }

  /** Throws `JOB_STORE`. */
  constructor(parts: StoreParts) {
    this.#parts = parts
    this.#reopener = new Reopener({
      clock: parts.clock,
      pauseMs: () => reopenMs,
      open: async () => {
        await this.#closing
        if (!this.#isClosed) this.#states = this.#open()
      },
      failed: (error) => {
        this.failure = error as JobError
      },
      reopened: () => parts.reopened(),
    })
    this.#states = openRepairing(() => this.#open())
  }

  get usedBytes(): number {
    const nowMs = this.#parts.clock.monotonicMs()
    if (nowMs - this.#used.atMs >= measureMs)
      this.#used = { bytes: this.use(({ rows }) => rows.usedBytes), atMs: nowMs }
    return this.#used.bytes
  }

  /** Throws `JOB_STORE` while the file is not open, and if `work` meets a fault of it. */
  use<Value>(work: (states: JobStates) => Value): Value {
    const states = this.#states
    if (states === undefined) throw this.#isClosed ? gone() : this.failure
    try {
      return work(states)
    } catch (error) {
      throw error instanceof JobError ? error : states.rows.fail(error)
    }
  }

  /** The same for work that no caller waits for. It is made up for when the file is opened again. */
  tryTo(work: (states: JobStates) => void): void {
    try {
      if (this.#states !== undefined) this.use(work)
    } catch (error) {
      if (error !== this.failure) throw error
    }
  }

  /** Resolves with the value when everything that `work` has changed or seen is durable. */
  async confirm<Value>(work: (states: JobStates) => Value): Promise<Value> {
    const { rows } = this.use((states) => states)
    try {
      return this.use(work)
    } finally {
      await rows.settled()
    }
  }

  /** Call this when a change has become durable. The store may have failed since. */
  recovered(): void {
    if (this.#states !== undefined && this.#parts.path !== undefined) this.failure = undefined
  }

  /** Throws `JOB_FULL`. With a `share` above 1, running jobs can still end when no new one fits. */
  reserve(author: AgentId, bytes: number, share = 1): void {
    const { self, path, bytesMax: setBytes } = this.#parts
    // Any agent can be made a keeper, and the setting is sized for a disk.
    const isLent = path === undefined && author !== self && setBytes > lentMemoryBytesMax
    const bytesMax = isLent ? lentMemoryBytesMax : setBytes
    if (this.usedBytes + bytes > share * bytesMax) {
      const mend = `${deletionAdvice}, or ${isLent ? 'give it a home' : 'raise jobs.bytesMax'}`
      throw jobError(
        'JOB_FULL',
        `the jobs of the keeper have reached its limit of ${bytesMax} bytes; ${mend}`,
      )
    }
    this.#used.bytes += bytes
  }

  /** Call this when jobs were deleted, so that their room is free at once. */
  shrunk(): void {
    this.#used.atMs = Number.NEGATIVE_INFINITY
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#reopener.stop()
    this.#shut()
    await this.#closing
  }

  #open(): JobStates {
    const rows = JobRows.open(this.#parts.path, (error) => this.#failed(error))
    try {
      return new JobStates({ ...this.#parts, rows })
    } catch (cause) {
      this.#closing = rows.close()
      throw rows.fail(cause)
    }
  }

  #failed(error: JobError): void {
    if (this.failure === undefined)
      this.#parts.logger.log('error', 'jobs-store-failed', { reason: error.message })
    this.failure = error
    // Jobs in memory could not be read again.
    if (this.#states === undefined || this.#parts.path === undefined) return
    this.#shut()
    this.#reopener.start()
  }

  #shut(): void {
    const rows = this.#states?.rows
    this.#states = undefined
    // The transaction that has failed may still be on the stack.
    if (rows !== undefined)
      this.#closing = Promise.resolve().then(() => rows.close().catch(() => {}))
  }
}

/** Its submitters and workers try again, because it may start anew. */
function gone(): JobError {
  return jobError('JOB_UNREACHABLE', closed('keeper of the queue').message)
}
