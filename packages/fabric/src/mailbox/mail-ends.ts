// The three calls that end a taken mail, for every kind of reader. The first call decides. A later
// one succeeds only if it asks for the same.

import { warnOnce } from '@myelin/base/options'
import { FabricError } from '../errors.ts'

/** How a mail has left the inbox. */
export type MailOutcome = 'acknowledged' | 'refused'

/** End a mail with one of these calls. The first one decides. */
export interface MailEnds {
  /**
   * Acknowledges the mail. Once this resolves, the mail is never delivered again, even after a
   * crash. Rejects with `FABRIC_MAIL_ENDED` if you have released the mail or it is a dead letter,
   * and with `FABRIC_CLOSED` if the agent has closed.
   */
  ack(): Promise<void>
  /**
   * Lets the mail be delivered again after `delayMs`. Returns false and changes nothing if you do
   * not hold the mail any more.
   */
  release(delayMs?: number): boolean
  /**
   * Refuses the mail: it becomes a dead letter, and its sender is notified. Rejects with
   * `FABRIC_MAIL_ENDED` if you have released the mail or it was acknowledged.
   */
  refuse(): Promise<void>
}

export interface MailEndsParts {
  /** Resolves when the outcome is durable. It is called again only after it has rejected. */
  finish(outcome: MailOutcome): Promise<void>
  /** Returns whether the reader still held the mail. */
  release(delayMs: number): boolean
}

export function mailEnds(parts: MailEndsParts): MailEnds {
  let state: MailOutcome | 'released' | undefined
  let finishing: Promise<void> | undefined
  const finish = (outcome: MailOutcome): Promise<void> => {
    if ((state ?? outcome) !== outcome)
      return Promise.reject(mailEnded(`was ${state} by an earlier call`, outcome))
    state = outcome
    finishing ??= parts.finish(outcome).catch((error: unknown) => {
      state = finishing = undefined
      throw error
    })
    return finishing
  }
  return {
    ack: () => finish('acknowledged'),
    refuse: () => finish('refused'),
    release: (delayMs = 0) => {
      if (state === undefined) {
        state = 'released'
        return parts.release(delayMs)
      }
      // Programs release in `finally`, where an exception would hide their result.
      if (state !== 'released')
        warnOnce('MAIL_ENDED', `release has no effect on a mail that was ${state}; end it once`)
      return false
    },
  }
}

export function mailEnded(what: string, wanted: MailOutcome): FabricError {
  const message = `this mail ${what}, so it cannot be ${wanted}; end each mail once, and within mailbox.handlerMs`
  return new FabricError('FABRIC_MAIL_ENDED', message, { kind: 'usage' })
}

/** A loop acknowledges only mail that has not ended otherwise, and ends quietly with its agent. */
export function ignoreEnded(error: unknown): void {
  const { code } = error as { readonly code?: unknown }
  if (code !== 'FABRIC_MAIL_ENDED' && !String(code).endsWith('_CLOSED')) throw error
}
