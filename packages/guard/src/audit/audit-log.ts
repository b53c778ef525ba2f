// The audit log of one process. Records wait in a queue, are written in batches, and get their
// index when they are durable. While one batch is being written the next one is collected, so the
// speed of the disk determines the size of batches. After a failed write the log stops until its
// store can be opened again. So everything that was confirmed is on disk, and there are no gaps.

import {
  ByteWriter,
  type Clock,
  describeError,
  type Random,
  type Timer,
  utf8Encode,
} from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import type { TreeHead } from '@myelin/crypto'
import { GuardError } from '../errors.ts'
import { type AuditRecord, auditRecordText } from './audit-record.ts'
import { Checkpoints, type CheckpointsOptions } from './checkpoints.ts'
import { conceal, type Opening } from './commitment.ts'
import {
  auditBatchBytesMax,
  auditBatchEntriesMax,
  auditEntryBytesMax,
  auditQueueBytesMax,
  auditQueueEntriesMax,
  auditReopenMs,
} from './limits.ts'
import type { LogProof } from './log-proof.ts'
import type { AuditStore } from './ports.ts'

/** Options of an audit log. */
export interface AuditLogOptions extends Omit<CheckpointsOptions, 'stopped'> {
  readonly random: Random
  /** The fields with personal data. The log contains only commitments to them (commitment.ts). */
  readonly personalFields?: readonly string[] | undefined
  /** Called when the log stops, and again if it stays stopped for another reason. */
  readonly stopped?: ((reason: GuardError) => void) | undefined
  /** Called when the log continues after that. */
  readonly resumed?: (() => void) | undefined
}

interface Waiting {
  readonly entry: Uint8Array
  readonly openings: readonly Opening[]
  readonly resolve: (index: number) => void
  readonly reject: (reason: GuardError) => void
}

const auditLogRules: OptionRules<AuditLogOptions> = {
  random: is.object,
  personalFields: is.list,
  stopped: is.callback,
  resumed: is.callback,
  store: is.object,
  clock: is.object,
  signer: is.object,
  logger: is.object,
  checkpointEntries: is.number,
  checkpointIntervalMs: is.number,
  witnesses: is.list,
  quorum: is.number,
}

/** Appends records to a Merkle tree whose checkpoints are signed. */
export class AuditLog implements AsyncDisposable {
  readonly #store: AuditStore
  readonly #clock: Clock
  readonly #random: Random
  readonly #personalFields: readonly string[]
  readonly #checkpoints: Checkpoints
  readonly #onStop: ((reason: GuardError) => void) | undefined
  readonly #onResume: (() => void) | undefined
  #queue: Waiting[] = []
  #queueBytes = 0
  #head: TreeHead
  #writing: Promise<void> | undefined
  #stopped: GuardError | undefined
  #again: Timer | undefined
  #isClosed = false

  /** The caller closes the store after the log. */
  constructor(options: AuditLogOptions) {
    checkOptions('AuditLog', options, auditLogRules)
    this.#store = options.store
    this.#clock = options.clock
    this.#random = options.random
    this.#personalFields = options.personalFields ?? []
    this.#onStop = options.stopped
    this.#onResume = options.resumed
    this.#head = options.store.head
    this.#checkpoints = new Checkpoints({ ...options, stopped: (reason) => this.#stop(reason) })
  }

  /** The tree over all durable entries. */
  get head(): TreeHead {
    return this.#head
  }

  /** Why the log has stopped; undefined while it works. */
  get stoppedBecause(): GuardError | undefined {
    return this.#stopped
  }

  /**
   * Resolves with the index of the entry when it is durable. Rejects with `GUARD_AUDIT_FULL` if the
   * queue is full or the entry is too long, and with `WIRE_CANONICAL_VALUE` for a field that JSON
   * cannot express. Rejects with `GUARD_AUDIT_STOPPED` after the end, and after a failed write
   * until the store works again.
   */
  append(record: AuditRecord): Promise<number> {
    const { promise, resolve, reject } = Promise.withResolvers<number>()
    if (this.#stopped !== undefined) {
      reject(this.#stopped)
      return promise
    }
    let entry: Uint8Array
    let openings: readonly Opening[]
    try {
      const concealed = conceal(record, this.#personalFields, this.#random)
      entry = utf8Encode(auditRecordText(concealed.record))
      openings = concealed.openings
    } catch (error) {
      // JSON cannot express one of the fields. A caller that does not wait must not get a
      // synchronous throw.
      reject(error)
      return promise
    }
    if (entry.length > auditEntryBytesMax) {
      const text = `the audit entry has ${entry.length} bytes, but at most ${auditEntryBytesMax} are allowed; shorten its fields`
      reject(new GuardError('GUARD_AUDIT_FULL', text, { kind: 'usage' }))
      return promise
    }
    const bytes = this.#queueBytes + entry.length
    if (this.#queue.length >= auditQueueEntriesMax || bytes > auditQueueBytesMax) {
      const text = `${this.#queue.length} audit records are waiting for the disk; await some of them before you append more`
      reject(new GuardError('GUARD_AUDIT_FULL', text, { kind: 'recoverable' }))
      return promise
    }
    this.#queue.push({ entry, openings, resolve, reject })
    this.#queueBytes = bytes
    // Everything that is appended in this turn joins the batch.
    if (this.#writing === undefined) this.#writing = Promise.resolve().then(() => this.#write())
    return promise
  }

  /** Returns a checkpoint over all durable entries, which is signed now if necessary. */
  checkpoint(): Promise<string> {
    return this.#checkpoints.now(this.#head)
  }

  /**
   * Returns a proof that can be verified without the log. Throws `GUARD_AUDIT_RANGE` if there is no
   * such entry.
   */
  async prove(index: number): Promise<LogProof> {
    return this.#checkpoints.prove(index, this.#head)
  }

  /** Writes the waiting records, signs a last checkpoint and closes the log. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#again?.cancel()
    while (this.#writing !== undefined) await this.#writing
    if (this.#stopped === undefined) {
      await this.#checkpoints.close(this.#head)
      this.#stopped ??= new GuardError('GUARD_AUDIT_STOPPED', 'the audit log is closed', {
        kind: 'usage',
      })
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #write(): Promise<void> {
    while (this.#queue.length > 0 && this.#stopped === undefined) {
      const batch = this.#takeBatch()
      const first = this.#head.size
      try {
        this.#head = await this.#store.append(bundleOf(batch))
      } catch (cause) {
        const reason = this.#stop(cause)
        for (const { reject } of batch) reject(reason)
        break
      }
      for (const [i, { resolve }] of batch.entries()) resolve(first + i)
      this.#checkpoints.grown(this.#head)
    }
    this.#writing = undefined
  }

  #takeBatch(): readonly Waiting[] {
    let bytes = 0
    let count = 0
    for (const { entry } of this.#queue) {
      bytes += entry.length
      if (count === auditBatchEntriesMax || bytes > auditBatchBytesMax) break
      count += 1
    }
    const batch = this.#queue.slice(0, count)
    this.#queue = this.#queue.slice(count)
    this.#queueBytes -= batch.reduce((sum, { entry }) => sum + entry.length, 0)
    return batch
  }

  #stop(cause: unknown): GuardError {
    if (this.#stopped !== undefined) return this.#stopped
    const reason = this.#refuse(cause)
    this.#checkpoints.stop()
    const waiting = this.#queue
    this.#queue = []
    this.#queueBytes = 0
    for (const { reject } of waiting) reject(reason)
    this.#reopenLater()
    return reason
  }

  /** Returns the error for all further calls. */
  #refuse(cause: unknown): GuardError {
    const hint =
      this.#store.reopen === undefined
        ? 'correct this and open the log again'
        : 'correct this, and the log continues by itself'
    const text = `the audit log has stopped: ${describeError(cause)}; ${hint}`
    const reason = new GuardError('GUARD_AUDIT_STOPPED', text, { kind: 'recoverable', cause })
    const isNews = this.#stopped?.message !== text
    this.#stopped = reason
    if (isNews) this.#onStop?.(reason)
    return reason
  }

  #reopenLater(): void {
    const { reopen } = this.#store
    if (reopen === undefined || this.#isClosed) return
    this.#again = this.#clock.setTimer(auditReopenMs, async () => {
      try {
        const head = await reopen.call(this.#store)
        if (!this.#isClosed) this.#resume(head)
      } catch (error) {
        if (this.#isClosed) return
        this.#refuse(error)
        this.#reopenLater()
      }
    })
  }

  #resume(head: TreeHead): void {
    this.#head = head
    this.#stopped = undefined
    this.#checkpoints.resume(head)
    this.#onResume?.()
  }
}

function bundleOf(batch: readonly Waiting[]) {
  const writer = new ByteWriter(batch.reduce((sum, { entry }) => sum + entry.length + 2, 0))
  const openings: (Opening & { readonly at: number })[] = []
  for (const [at, waiting] of batch.entries()) {
    writer.bytes16(waiting.entry)
    for (const opening of waiting.openings) openings.push({ ...opening, at })
  }
  // The writer has exactly this size, so its buffer can be transferred to another thread.
  return { bundle: writer.view(), count: batch.length, openings }
}
