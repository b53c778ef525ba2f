// The three calls that end a taken message, for every kind of reader. The first call decides. A later
// one succeeds only if it asks for the same.

import { FabricError } from '@myelin/connections'

/** How a message has ended. */
export type MessageOutcome = 'acknowledged' | 'refused'

/** End a message with one of these calls. The first one decides. */
export interface MessageEnds {
  /**
   * Acknowledges the message. Once this resolves, it is never delivered again, even after a
   * crash. Rejects with `FABRIC_MAIL_ENDED` if you have released it or it is a dead letter,
   * and with `FABRIC_CLOSED` if the agent has closed.
   */
  ack(): Promise<void>
  /**
   * Lets the message be delivered again after `delayMs`. Returns false and changes nothing if you do
   * not hold it any more.
   */
  release(delayMs?: number): boolean
  /**
   * Refuses the message: it becomes a dead letter. The sender of a mail is notified. Rejects with
   * `FABRIC_MAIL_ENDED` if you have released it or it was acknowledged.
   */
  refuse(): Promise<void>
}

/** The ends as the door uses them, for handlers that fail while their reader stays open. */
export interface CountedEnds extends MessageEnds {
  /** With `failed`, the delivery counts as an attempt. */
  release(delayMs?: number, attempt?: 'failed'): boolean
}

export interface MessageEndsParts {
  /** Resolves when the outcome is durable. It is called again only after it has rejected. */
  finish(outcome: MessageOutcome): Promise<void>
  /** Returns whether the reader still held the message. */
  release(delayMs: number, isFailed: boolean): boolean
}

export function messageEnds(parts: MessageEndsParts): CountedEnds {
  let state: MessageOutcome | 'released' | undefined
  let finishing: Promise<void> | undefined
  const finish = (outcome: MessageOutcome): Promise<void> => {
    if ((state ?? outcome) !== outcome)
      return Promise.reject(messageEnded(`was ${state} by an earlier call`, outcome))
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
    release: (delayMs = 0, attempt = undefined) => {
      if (state === undefined) {
        state = 'released'
        return parts.release(delayMs, attempt === 'failed')
      }
      // Programs release in `finally`, where an exception would hide their result.
      return false
    },
  }
}

export function messageEnded(what: string, wanted: MessageOutcome): FabricError {
  const message = `this message ${what}, so it cannot be ${wanted}; end each message once, and a mail within mailbox.handlerMs`
  return new FabricError('FABRIC_MAIL_ENDED', message, { kind: 'usage' })
}

/** A loop acknowledges only what has not ended otherwise, and ends quietly with its agent. */
export function ignoreEnded(error: unknown): void {
  const { code } = error as { readonly code?: unknown }
  if (code !== 'FABRIC_MAIL_ENDED' && !String(code).endsWith('_CLOSED')) throw error
}
