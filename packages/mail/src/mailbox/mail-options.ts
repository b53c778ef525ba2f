// The options for one mail, and their checks.

import { is, type OptionRules } from '@myelin/base/options'
import { FabricError } from '@myelin/connections'
import type { Priority } from '@myelin/session'
import * as limits from './limits.ts'
import type { PathRequest } from './path-choice.ts'
import { mailPathNames, mailPriorities, receiptLevels, type WantedReceipt } from './ports.ts'

/** Options for one mail. */
export interface MailOptions {
  /** How far the mail has to come before the promise resolves. */
  readonly receipt?: WantedReceipt | undefined
  /**
   * The path that the mail takes, and waits for if necessary. By default it is the best one that
   * reaches the recipient.
   */
  readonly path?: PathRequest | undefined
  readonly priority?: Priority | undefined
  /** After this time the mail expires, in ms: 30 days at most. By default it never does. */
  readonly ttlMs?: number | undefined
  /**
   * How often sending may fail before the mail is given up. By default there is no limit.
   */
  readonly retries?: number | undefined
  /**
   * All mails to one agent with the same key are one mail, no matter how often and from which
   * process they are sent. Another type or payload under that key fails with `FABRIC_KEY_REUSED`.
   */
  readonly idempotencyKey?: string | undefined
  /** Gives up the mail when aborted. It may have been handled already. */
  readonly signal?: AbortSignal | undefined
  /** The `traceparent` of the span that leads to the mail. The default is the active span (docs/guides/messages/traces.md). */
  readonly trace?: string | undefined
}

export const mailRules: OptionRules<MailOptions & { readonly delivery?: unknown }> = {
  receipt: { ...is.oneOf(...receiptLevels), refusesNull: true },
  path: is.oneOf('auto', ...mailPathNames),
  priority: { ...is.oneOf(...mailPriorities), refusesNull: true },
  ttlMs: is.number,
  retries: is.number,
  idempotencyKey: is.text,
  signal: is.signal,
  trace: is.text,
  // Mail gives this guarantee whether it is asked for or not.
  delivery: is.oneOf('at-least-once'),
}

export function requireOptions(
  ttlMs: number | undefined,
  retries: number | undefined,
  payload: Uint8Array,
): void {
  const isTtl = ttlMs === undefined || (ttlMs > 0 && ttlMs <= limits.mailTtlMsMax)
  const isRetries = retries === undefined || (Number.isSafeInteger(retries) && retries >= 0)
  const isPayload = payload.length <= limits.mailPayloadBytesMax
  if (isTtl && isRetries && isPayload) return
  const message = !isTtl
    ? `ttlMs must be more than 0 and at most ${limits.mailTtlMsMax}, not ${ttlMs}`
    : isRetries
      ? `a mail can have at most ${limits.mailPayloadBytesMax} bytes, not ${payload.length}; send it as a stream`
      : `retries must be a whole number of at least 0, not ${retries}`
  throw new FabricError('FABRIC_OPTION', message, { kind: 'usage' })
}
