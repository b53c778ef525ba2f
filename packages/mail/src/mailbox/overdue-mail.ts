// An intermediary may lose mail, so it is sent again unless the recipient's receipts arrive in time.

import type { Clock } from '@myelin/base'
import type { Flight } from './flights.ts'
import { mailAgainMs, mailHandoverMs } from './limits.ts'
import type { MailStore } from './ports.ts'
import { laneOf, type Recipient } from './recipient.ts'

export interface OverdueParts {
  readonly clock: Clock
  readonly store: MailStore
  /** Runs `rewind`, and sends the mail that is due after it. */
  resend(rewind: () => void): void
}

/** Call this when an intermediary has taken a batch. */
export function expectReceipts(
  recipient: Recipient,
  { path, mails }: Flight,
  parts: OverdueParts,
): void {
  const waitMs = path.receiptMs?.() ?? mailAgainMs + mailHandoverMs(recipient.bytes)
  const dueMs = parts.clock.monotonicMs() + waitMs
  for (const { priority, sequence } of mails) {
    const mark = laneOf(recipient, priority).marks.get(sequence)
    if (mark !== undefined) mark.dueMs = dueMs
  }
  checkAfter(waitMs, recipient, parts)
}

function checkAfter(delayMs: number, recipient: Recipient, parts: OverdueParts): void {
  recipient.again ??= parts.clock.setTimer(Math.min(delayMs, mailAgainMs), () => {
    recipient.again = undefined
    parts.resend(() => rewindOverdue(recipient, parts))
  })
}

/** Mail is delivered in order, so the oldest one decides for its lane. */
function rewindOverdue(recipient: Recipient, parts: OverdueParts): void {
  const nowMs = parts.clock.monotonicMs()
  let nextMs = Number.POSITIVE_INFINITY
  for (const lane of recipient.lanes) {
    const floor = parts.store.outboxFloor(lane)
    const dueMs = lane.marks.get(floor)?.dueMs ?? nowMs
    if (dueMs > nowMs) nextMs = Math.min(nextMs, dueMs)
    else lane.cursor = Math.min(lane.cursor, floor)
  }
  if (Number.isFinite(nextMs)) checkAfter(nextMs - nowMs, recipient, parts)
}
