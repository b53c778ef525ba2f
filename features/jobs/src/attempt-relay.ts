// An attempt whose handler and replay run in an attached program. The agent keeps the lease, the
// time limit and the slot, stores what the program reports, and signs the result.

import type { Ending } from './attempt-reports.ts'
import type { Outcome, SenderQuery } from './backend.ts'
import type { RunHost } from './steps/run-journal.ts'

/** A result that has to be signed, or a failure or sleep that is reported as it is. */
export type RelayedEnd = { readonly result: Uint8Array } | { readonly ending: Ending }

export interface RelayHost extends Pick<RunHost, 'lease' | 'reports' | 'startMs' | 'trace'> {
  /** Whether the causes and stacks of its errors are stored. */
  readonly sharesStacks: boolean
  acceptsSender(query: SenderQuery): Promise<boolean>
  /** Ends the attempt while its handler is running. It does nothing after an abort. */
  interrupt(outcome: Interruption, reason: Error): void
  /** Frees the slot. Pass undefined only after an abort or `interrupt`. */
  ended(end: RelayedEnd | undefined): void
}

/** The outcomes with which a worker can end an attempt whose handler is running. */
export const interruptions = ['failed', 'refused', 'lost', 'handover'] as const satisfies Outcome[]
export type Interruption = (typeof interruptions)[number]

export interface AttemptRelay {
  /** Its worker is closing, so no further step may begin. */
  withdraw(): void
  /** `outcome` is what the attempt reports. It is undefined if the job is no longer this attempt's. */
  abort(reason: unknown, outcome: Outcome | undefined): void
  /** Called once, when nothing is left to report. With a `failure`, the attempt was lost or cancelled. */
  settle(failure: { readonly reason: unknown } | undefined): void
}
