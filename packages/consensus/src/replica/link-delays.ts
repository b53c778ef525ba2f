// On a slow link, what is in flight of a large message holds up heartbeats and their answers, which is
// no reason for an election. So a member is excused from the beginning of such a message, and for as
// long as its messages come in bursts. On a fast link, the next heartbeat ends that.
//
// Members with a large state pause for their garbage and their tables, so they always get longer. Pure.

import { burstTicks, delayTicks, largeMessageTicks, stateBytesPerTick } from '../limits.ts'
import type { NodeId } from '../raft/membership.ts'
import type { Message } from '../raft/messages.ts'
import type { MemberLinks } from './ports.ts'

/** All are ticks. */
interface Link {
  heardAt: number
  excusedUntil: number
  /** Until then, a pause is put down to a large message. */
  loadedUntil: number
  slowUntil: number
}

export class LinkDelays {
  readonly #links = new Map<NodeId, Link>()
  /** Until when members with a large state may be pausing. */
  readonly #pauses = new Map<NodeId, number>()
  readonly #heardAt = new Map<NodeId, number>()
  #ticks = 0

  /** A large message to or from the member begins. */
  expect(member: NodeId): void {
    const now = this.#ticks
    const { heardAt = now, slowUntil = 0 } = this.#links.get(member) ?? {}
    const until = { excusedUntil: now + delayTicks, loadedUntil: now + largeMessageTicks }
    this.#links.set(member, { heardAt, slowUntil, ...until })
  }

  heard({ from, kind }: Message, stateBytes: number): void {
    this.#heardAt.set(from, this.#ticks)
    const pauseTicks = Math.min(Math.floor(stateBytes / stateBytesPerTick), delayTicks)
    if (pauseTicks > 0) this.#pauses.set(from, this.#ticks + pauseTicks)
    const link = this.#links.get(from)
    if (link === undefined) return
    const now = this.#ticks
    if (now - link.heardAt >= burstTicks) {
      link.slowUntil = now + delayTicks
      link.loadedUntil = now + largeMessageTicks
    }
    link.heardAt = now
    if (now < link.slowUntil) link.excusedUntil = now + delayTicks
    else if (kind === 'heartbeat') link.excusedUntil = now
  }

  /** There is nothing to wait for: its messages come through, or its connection has ended. */
  forget(member: NodeId): void {
    this.#links.delete(member)
    this.#pauses.delete(member)
    this.#heardAt.delete(member)
  }

  isExcused(member: NodeId | undefined): boolean {
    return this.#ticks < (this.#links.get(member ?? '')?.excusedUntil ?? 0)
  }

  /** Calls `excuse` for the members that count as there, although nothing may come from them. */
  tick(excuse: (member: NodeId) => void, links?: MemberLinks): void {
    this.#ticks += 1
    // The agent of a replica that has stopped may go on sending, so other data excuses only for a while.
    for (const [member, heardAt] of this.#heardAt)
      if (this.#ticks - heardAt > delayTicks) this.#heardAt.delete(member)
      else if (links?.isLoaded?.(member)) excuse(member)
    for (const [member, untilTick] of this.#pauses)
      if (this.#ticks <= untilTick) excuse(member)
      else this.#pauses.delete(member)
    for (const [member, { loadedUntil }] of this.#links)
      if (this.#ticks > loadedUntil) this.#links.delete(member)
      else if (this.isExcused(member)) excuse(member)
  }
}
