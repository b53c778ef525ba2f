// Mail whose caller waits for the recipient's receipt, and has been promised nothing before that. It
// leaves with a reserved number, and is written only if its receipt is late or the process exits. A
// lane has at most one such mail and no other, so no mail can arrive after the loss of an earlier one.

import type { Mail } from '../mailbox/ports.ts'
import type { Lane } from './lane-rows.ts'

export interface Unwritten {
  readonly mail: Mail
  /** Whether the store has given it to a path. */
  hasLeft: boolean
}

export interface UnwrittenMailParts {
  /** Called when the oldest mail has waited for `unwrittenMsMax`. */
  late(): void
  /** Called when the process exits before the store is closed. */
  exiting(): void
}

/** How long a mail may stay unwritten, in ms. */
export const unwrittenMsMax = 5

/** One listener serves all stores, because a process may have many. */
const exitHooks = new Set<() => void>()

export class UnwrittenMail {
  readonly #parts: UnwrittenMailParts
  #mails = new Map<Lane, Unwritten>()
  #timer: NodeJS.Timeout | undefined

  constructor(parts: UnwrittenMailParts) {
    this.#parts = parts
  }

  get isEmpty(): boolean {
    return this.#mails.size === 0
  }

  of(lane: Lane): Unwritten | undefined {
    return this.#mails.get(lane)
  }

  add(lane: Lane, mail: Mail): void {
    this.#mails.set(lane, { mail, hasLeft: false })
    this.#timer ??= setTimeout(this.#parts.late, unwrittenMsMax)
    if (exitHooks.size === 0) process.on('exit', runExitHooks)
    exitHooks.add(this.#parts.exiting)
  }

  remove(lane: Lane): void {
    this.#mails.delete(lane)
    if (this.isEmpty) this.#stopTimer()
  }

  takeAll(): ReadonlyMap<Lane, Unwritten> {
    const mails = this.#mails
    this.#mails = new Map()
    this.#stopTimer()
    return mails
  }

  close(): void {
    this.takeAll()
    exitHooks.delete(this.#parts.exiting)
    if (exitHooks.size === 0) process.off('exit', runExitHooks)
  }

  #stopTimer(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
  }
}

function runExitHooks(): void {
  for (const hook of exitHooks) hook()
}
