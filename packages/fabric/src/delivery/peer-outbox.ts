// What the sender of acknowledged messages keeps for one peer.

import { hexEncode, type Timer } from '@myelin/base'
import { progressBytesPerSecondMin } from '@myelin/base/progress'
import type { Link } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'

/** One message until its end. */
export interface Pending {
  readonly type: string
  readonly trace: string | undefined
  /** Empty once the message has been given up. */
  frame: Uint8Array
  deadlineMs: number
  /** Up to this time, a queue that moves extends the deadline. */
  readonly deadlineMsMax: number
  /** Undefined before the message has left for the first time. */
  sequence: number | undefined
  settle: ((error?: unknown) => void) | undefined
  /** The peer has reported the outcome. */
  isDone: boolean
}

export interface Outbox {
  /** The next number, and the bytes that the session had delivered, at the last `checkPath`. */
  checked?: { readonly next: number; readonly deliveredBytes: number }
  readonly agent: AgentId
  readonly incarnation: Uint8Array
  readonly incarnationText: string
  /** Messages that have no number yet. */
  readonly queue: Set<Pending>
  /** Messages by number, from the lowest unacknowledged one to the last that has left. */
  readonly flight: Map<number, Pending>
  /** Messages in flight that were not sent in the present session yet. */
  again: IterableIterator<Pending> | undefined
  next: number
  bytes: number
  /** Messages whose callers still wait. */
  live: number
  link: Link | undefined
  isBlocked: boolean
  kept: Disposable | undefined
  timer: { readonly atMs: number; readonly timer: Timer } | undefined
  isPumping: boolean
}

export function emptyOutbox(agent: AgentId, incarnation: Uint8Array): Outbox {
  return {
    agent,
    incarnation,
    incarnationText: hexEncode(incarnation),
    queue: new Set(),
    flight: new Map(),
    again: undefined,
    next: 0,
    bytes: 0,
    live: 0,
    link: undefined,
    isBlocked: false,
    kept: undefined,
    timer: undefined,
    isPumping: false,
  }
}

export function floorOf({ flight, next }: Outbox): number {
  for (const sequence of flight.keys()) return sequence
  return next
}

export function* followingFrom({ flight }: Outbox, from: number): IterableIterator<Pending> {
  for (const [sequence, pending] of flight) if (sequence >= from) yield pending
}

/**
 * Called regularly while messages wait. It pings after new ones, so that the session notices a dead
 * path. Returns the part of `elapsedMs` that does not count against them, because its queue moves.
 */
export function checkPath(outbox: Outbox, elapsedMs: number): number {
  const { link, next, checked } = outbox
  if (link?.session.isOpen !== true) return 0
  const { deliveredBytes, stats } = link.session
  outbox.checked = { next, deliveredBytes }
  if (next !== checked?.next) link.session.ping().catch(() => {})
  const bytes = stats.queuedBytes > 0 ? deliveredBytes - (checked?.deliveredBytes ?? 0) : 0
  return Math.max(0, Math.min(elapsedMs, (1000 * bytes) / progressBytesPerSecondMin))
}
