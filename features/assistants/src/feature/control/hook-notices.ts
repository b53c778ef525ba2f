// The notices of new letters that the hooks of one session have taken, and not yet passed to their
// client. Until a hook says that it has, other hooks leave its letters alone. If it fails or dies,
// they are announced again.

import type { Clock, Timer } from '@myelin/base'
import { isProcessRunning, processStart } from '@myelin/base/system'
import type { Assistant, LetterLine } from '../../assistant.ts'

interface Notice {
  /** Of the process of the hook. */
  readonly start: string
  readonly cursors: readonly number[]
  readonly untilMs: number
}

const lookMs = 500
/** Longer than a hook gives a command of its client. */
const deliveryMsMax = 45_000

export class HookNotices implements Disposable {
  readonly #assistant: Pick<Assistant, 'announceAgain'>
  readonly #clock: Clock
  /** By the process of the hook. */
  readonly #notices = new Map<number, Notice>()
  #timer: Timer | undefined

  constructor(assistant: Pick<Assistant, 'announceAgain'>, clock: Clock) {
    this.#assistant = assistant
    this.#clock = clock
  }

  add(hook: number, letters: readonly LetterLine[]): void {
    if (letters.length === 0) return
    this.settle(hook, { isDelivered: false })
    const cursors = letters.map(({ cursor }) => cursor)
    this.#notices.set(hook, {
      cursors,
      start: processStart(hook),
      untilMs: this.#clock.monotonicMs() + deliveryMsMax,
    })
    this.#lookSoon()
  }

  settle(hook: number, { isDelivered }: { readonly isDelivered: boolean }): void {
    const notice = this.#notices.get(hook)
    this.#notices.delete(hook)
    if (notice === undefined || isDelivered) return
    // An assistant that has left is told of all unread letters when it is back.
    this.#assistant.announceAgain(notice.cursors).catch(() => {})
  }

  /** Takes back the notices of hooks that have died or hang. */
  sweep(): void {
    const nowMs = this.#clock.monotonicMs()
    for (const [hook, { untilMs, start }] of this.#notices)
      if (nowMs >= untilMs || !isProcessRunning(hook, start))
        this.settle(hook, { isDelivered: false })
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
    this.#notices.clear()
  }

  #lookSoon(): void {
    if (this.#notices.size === 0) return
    this.#timer ??= this.#clock.setTimer(lookMs, () => {
      this.#timer = undefined
      this.sweep()
      this.#lookSoon()
    })
  }
}
