// Callers that wait for the receipt of a mail. The mail is given up when their signal aborts or its
// time to live ends. `ReceiptIntake` settles their promises.

import type { Clock, Timer } from '@myelin/base'
import { expired } from './batch-choice.ts'
import { MailCancellation } from './cancellation.ts'
import type { MailCarrier } from './carrier.ts'
import type { MailOptions } from './mail-options.ts'
import type { WantedReceipt } from './ports.ts'
import type { Receipt } from './receipt.ts'
import type { Lane, Waiter } from './recipient.ts'
import type { RecipientTable } from './recipient-table.ts'

interface WaitParts {
  readonly clock: Clock
  readonly carrier: Pick<MailCarrier, 'attempt'>
  readonly recipients: Pick<RecipientTable, 'values'>
  /** For mail whose sender names none. */
  readonly ttlMs: number | undefined
  giveUp(lane: Lane, sequence: number, error: Error): void
}

/** Mails that expire shortly after each other are handled together. */
const watchMsMin = 100

export class ReceiptWaits {
  readonly #parts: WaitParts
  #watch: { readonly untilMs: number; readonly timer: Timer } | undefined

  constructor(parts: WaitParts) {
    this.#parts = parts
  }

  wait(
    lane: Lane,
    sequence: number,
    level: WantedReceipt,
    { signal, ttlMs }: MailOptions,
  ): Promise<Receipt> {
    const untilMs = this.#parts.clock.monotonicMs() + (ttlMs ?? this.#parts.ttlMs ?? Infinity)
    if (untilMs < Infinity) this.#watchTime(untilMs)
    const release = signal && this.#giveUpOn(signal, lane, sequence)
    return new Promise((resolve, reject) => {
      const waiter: Waiter = { level, untilMs, resolve, reject, release }
      const waiters = lane.waiters.get(sequence)
      if (waiters === undefined) lane.waiters.set(sequence, [waiter])
      else waiters.push(waiter)
    })
  }

  close(): void {
    this.#watch?.timer.cancel()
  }

  /** Returns a function that ends the observation of the signal. */
  #giveUpOn(signal: AbortSignal, lane: Lane, sequence: number): () => void {
    const onAbort = () =>
      this.#parts.carrier.attempt(() =>
        this.#parts.giveUp(lane, sequence, new MailCancellation(signal.reason)),
      )
    signal.addEventListener('abort', onAbort, { once: true })
    return () => signal.removeEventListener('abort', onAbort)
  }

  /** There is one timer for all waiting callers, because most get their receipt long before. */
  #watchTime(untilMs: number): void {
    const { clock } = this.#parts
    if (this.#watch !== undefined && this.#watch.untilMs <= untilMs) return
    this.#watch?.timer.cancel()
    const delayMs = Math.max(watchMsMin, untilMs - clock.monotonicMs())
    const timer = clock.setTimer(delayMs, () => {
      this.#watch = undefined
      this.#parts.carrier.attempt(() => this.#expireWaiters(clock.monotonicMs()))
    })
    this.#watch = { untilMs, timer }
  }

  #expireWaiters(nowMs: number): void {
    let nextMs = Number.POSITIVE_INFINITY
    for (const { lanes } of this.#parts.recipients.values())
      for (const lane of lanes)
        for (const [sequence, waiters] of lane.waiters)
          for (const waiter of waiters)
            if (waiter.untilMs <= nowMs) this.#parts.giveUp(lane, sequence, expired(lane))
            else nextMs = Math.min(nextMs, waiter.untilMs)
    if (nextMs < Number.POSITIVE_INFINITY) this.#watchTime(nextMs)
  }
}
