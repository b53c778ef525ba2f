// The reports of an attempt in an attached program. Entries and checkpoints go to the agent at once,
// so that they are stored even if the program ends. The agent batches and repeats them.

import type { Ending, Reports, ReportsParts } from '../../attempt-reports.ts'
import { jobError } from '../../errors.ts'
import { batchLength, bytesOf } from '../../job-rules.ts'
import type { NewEntry } from '../../journal.ts'
import { unsentBytesMax, unsentPartsMax } from '../../limits.ts'
import type { RelayReport } from '../relay-protocol.ts'

type Content = Omit<RelayReport, 'run' | 'serial'>

export interface RelayedReportsParts extends Pick<ReportsParts, 'lease' | 'refused'> {
  send(report: Omit<RelayReport, 'run'>): Promise<unknown>
  isHandlerRunning(): boolean
}

export class RelayedReports implements Reports {
  checkpointAt: number
  nextIndex: number
  readonly #parts: RelayedReportsParts
  /** Parts that wait for the agent to confirm earlier ones. */
  readonly #unsent: Uint8Array[] = []
  /** The parts that the agent has not confirmed, sent or not. */
  readonly #unconfirmed = { parts: 0, bytes: 0 }
  #lastParts: Promise<unknown> = Promise.resolve()
  #serial = 0
  #hasEnded = false
  #hasLeft = false
  #failure: { readonly reason: unknown } | undefined

  constructor(parts: RelayedReportsParts) {
    this.#parts = parts
    this.nextIndex = parts.lease.checkpoint?.index ?? 0
    this.checkpointAt = this.nextIndex
  }

  get isFull(): boolean {
    const { parts, bytes } = this.#unconfirmed
    return parts >= unsentPartsMax || bytes >= unsentBytesMax
  }

  continueAt(index: number): void {
    this.nextIndex = index
    this.#store({ continueAt: index }).catch(() => {})
  }

  add(part: Uint8Array): void {
    if (this.#hasEnded || this.#failure !== undefined) return
    this.nextIndex += 1
    this.#unsent.push(part)
    this.#unconfirmed.bytes += part.length
    if (++this.#unconfirmed.parts === 1) this.#sendParts()
  }

  async room(): Promise<void> {
    while (this.isFull && this.#failure === undefined) await this.#lastParts
    if (this.#failure !== undefined) throw this.#failure.reason
  }

  async save(checkpoint: Uint8Array): Promise<void> {
    this.checkpointAt = this.nextIndex
    this.#sendParts()
    await this.#store({ checkpoint })
  }

  async append(entries: readonly NewEntry[]): Promise<void> {
    this.#sendParts()
    const storing: Promise<void>[] = []
    for (const left = [...entries]; left.length > 0; ) {
      const batch = left.splice(0, batchLength(left.map(({ data }) => data)))
      storing.push(this.#store({ entries: batch as Content['entries'] }))
    }
    await Promise.all(storing)
  }

  async end({ outcome, error, stack, sleep, result }: Ending): Promise<void> {
    this.#sendParts()
    this.#hasEnded = true
    if (this.#failure !== undefined) throw this.#failure.reason
    if (this.#parts.isHandlerRunning()) {
      const interruption = {
        outcome: outcome === 'returned' ? 'handover' : outcome,
        error: error ?? 'its worker has stopped',
      }
      await this.#send({ interruption } as Content)
    } else {
      this.#hasLeft = true
      const end = outcome === 'done' ? { result } : { ending: { outcome, error, stack, sleep } }
      await this.#send({ end } as Content)
    }
  }

  /** Frees the slot at the agent, unless `end` has. */
  leave(): void {
    if (!this.#hasLeft) this.#send({ end: {} }).catch(() => {})
    this.#hasLeft = true
  }

  stop(reason: unknown): void {
    this.#failure ??= { reason }
    this.#unsent.length = 0
  }

  /** The agent repeats a call of the lease while the backend is away. */
  insist<Value>(call: () => Promise<Value>): Promise<Value> {
    return call()
  }

  #sendParts(): void {
    while (this.#unsent.length > 0) {
      const parts = this.#unsent.splice(0, batchLength(this.#unsent))
      const confirmed = (): void => {
        this.#unconfirmed.parts -= parts.length
        this.#unconfirmed.bytes -= bytesOf(parts)
        this.#sendParts()
      }
      this.#lastParts = this.#store({ parts }).then(confirmed, confirmed)
    }
  }

  async #store(content: Content): Promise<void> {
    if (this.#hasEnded) throw jobError('JOB_LOST', 'the attempt has ended')
    if (this.#failure !== undefined) throw this.#failure.reason
    try {
      await this.#send(content)
    } catch (error) {
      if (this.#failure === undefined) this.#parts.refused(error)
      throw error
    }
  }

  #send(content: Content): Promise<unknown> {
    this.#serial += 1
    return this.#parts.send({ ...content, serial: this.#serial })
  }
}
