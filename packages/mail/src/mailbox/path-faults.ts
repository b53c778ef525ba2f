// What the paths have answered for the mail of one recipient: attempts that failed, and mail that is
// too large for a path.

import type { Clock } from '@myelin/base'
import { FabricError } from '@myelin/connections'
import { mailOversizeMs } from './limits.ts'
import type { MailPath } from './ports.ts'

/** Paths with the reason why they do not carry mail. */
export type PathFaults = ReadonlyMap<MailPath, string>

/** The error with which a path says that it cannot carry so much. */
export function tooLargeForPath(reason: string): FabricError {
  const message = `the mail is too large: ${reason}; send it in parts or as a stream`
  return new FabricError('FABRIC_MAIL_FAILED', message, { kind: 'usage' })
}

export function isTooLargeForPath(error: unknown): error is FabricError {
  return error instanceof FabricError && error.code === 'FABRIC_MAIL_FAILED'
}

/** The mails of one lane that a path has found too large. */
export class OversizeMails {
  /** Mails up to this number travel alone, because their batch was too large. */
  aloneUpTo = 0
  readonly #clock: Clock
  readonly #mails = new Map<number, { untilMs: number; faults: Map<MailPath, string> }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns all paths that have refused the mail. */
  add(sequence: number, path: MailPath, reason: string): PathFaults {
    const faults = new Map(this.#mails.get(sequence)?.faults).set(path, reason)
    this.#mails.set(sequence, { untilMs: this.#clock.monotonicMs() + mailOversizeMs, faults })
    return faults
  }

  /** The paths to leave out for a mail. They are tried again after a while, because limits can be raised. */
  faultsOf(sequence: number): PathFaults | undefined {
    const mail = this.#mails.get(sequence)
    if (mail === undefined || mail.untilMs > this.#clock.monotonicMs()) return mail?.faults
    this.#mails.delete(sequence)
    return undefined
  }

  *faults(): Generator<readonly [MailPath, string]> {
    for (const { faults } of this.#mails.values()) yield* faults
  }

  delete(sequence: number): void {
    this.#mails.delete(sequence)
  }
}
