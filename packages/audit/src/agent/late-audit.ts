// A best-effort audit log that could not be opened when the agent started, for example because the
// disk was full. The agent runs without it, and the log starts as soon as possible.

import type { Clock, Logger, Store, Timer } from '@myelin/base'
import { backoffBoundMs, hasReason } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import type { AuditLog, AuditRecord } from '@myelin/guard/audit'
import type { Admission, Candidate } from '@myelin/session'
import type { AnchorState } from './anchor-state.ts'

const againMs = 5000
const againMsMax = 300_000

export interface AuditHost {
  readonly configuration: CoreConfiguration
  /** The store of the home. */
  readonly store: Store
  readonly clock: Clock
  readonly logger: Logger
}

/** What anchors a log while its agent runs. */
export interface AuditAnchors {
  readonly status: {
    readonly state: AnchorState
    /** The size of the log. */
    readonly size: number
    /** What was not checked about the latest anchor. */
    readonly cautions: readonly string[]
    /** Why the last attempt failed. */
    readonly failure: string | undefined
  }
  close(): Promise<void>
}

/** What an agent needs of its audit log, whether it is open yet or not. */
export interface Auditing {
  readonly log: AuditLog | undefined
  readonly anchors: AuditAnchors | undefined
  decided(candidate: Candidate, admission: Admission, areVerified: boolean): Promise<Admission>
  /** A required log resolves when the record is on disk. Any other does so at once, and counts what it loses. */
  record(record: AuditRecord): Promise<void>
  close(): Promise<void>
}

export function isAuditInUse(error: unknown): boolean {
  return hasReason(error, 'in_use') && error.code === 'NODE_AUDIT'
}

export class LateAudit implements Auditing {
  readonly #clock: Clock
  readonly #open: () => Promise<Auditing>
  #audit: Auditing | undefined
  #timer: Timer | undefined
  #opening: Promise<void> | undefined
  #isClosed = false

  /** `open` rejects as long as the log cannot be opened. */
  constructor(clock: Clock, open: () => Promise<Auditing>) {
    this.#clock = clock
    this.#open = open
    this.#plan(1)
  }

  get log(): AuditLog | undefined {
    return this.#audit?.log
  }

  get anchors(): AuditAnchors | undefined {
    return this.#audit?.anchors
  }

  async decided(
    candidate: Candidate,
    admission: Admission,
    areVerified: boolean,
  ): Promise<Admission> {
    return (await this.#audit?.decided(candidate, admission, areVerified)) ?? admission
  }

  async record(record: AuditRecord): Promise<void> {
    await this.#audit?.record(record)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    await this.#opening
    await this.#audit?.close()
  }

  #plan(attempt: number): void {
    const delayMs = backoffBoundMs(attempt, { firstMs: againMs, maxMs: againMsMax })
    this.#timer = this.#clock.setTimer(delayMs, () => {
      this.#opening = this.#open().then(
        (audit) => {
          this.#audit = audit
        },
        () => {
          if (!this.#isClosed) this.#plan(attempt + 1)
        },
      )
    })
  }
}
