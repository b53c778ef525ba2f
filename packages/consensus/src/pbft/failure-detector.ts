// Notes which members have spoken, and judges whether the primary lets a request wait for too long.

import type { NodeId } from '../raft/membership.ts'
import { busyTimeoutFactor, heardTicks } from './limits.ts'
import type { PendingRequests } from './pending-requests.ts'

export interface ViewProgress {
  /** Undefined while the members replace the primary. */
  readonly primary: NodeId | undefined
  readonly executed: number
  readonly viewTimeoutTicks: number
}

export class FailureDetector {
  readonly #id: NodeId
  readonly #pending: PendingRequests
  readonly #heardTicks = new Map<NodeId, number>()
  readonly #transferTicks = new Map<NodeId, number>()
  /** The last batch that has taken effect, and when it did. */
  #progress = { executed: 0, tick: 0 }

  constructor(id: NodeId, pending: PendingRequests) {
    this.#id = id
    this.#pending = pending
  }

  heard(member: NodeId, tick: number): void {
    this.#heardTicks.set(member, tick)
  }

  /** A transfer may delay the reports of a primary. It is no word of its replica, which may have ended. */
  transferring(members: readonly NodeId[], tick: number): void {
    for (const member of members) this.#transferTicks.set(member, tick)
  }

  hears(member: NodeId, tick: number): boolean {
    return member === this.#id || isRecent(this.#heardTicks.get(member), tick)
  }

  /**
   * A busy primary that goes on deciding gets longer for each request, since another one would only have more to
   * do. It does not get forever, as it may pass over the requests of one client.
   */
  isLate(tick: number, { primary, executed, viewTimeoutTicks }: ViewProgress): boolean {
    const { oldest, travelTicks } = this.#pending
    if (oldest === undefined) return false
    if (executed > this.#progress.executed) this.#progress = { executed, tick }
    const isBusy = tick - this.#progress.tick <= viewTimeoutTicks
    const isThere =
      primary !== undefined &&
      (this.hears(primary, tick) || isRecent(this.#transferTicks.get(primary), tick))
    return (
      tick - oldest >
      viewTimeoutTicks * (isBusy ? busyTimeoutFactor : 1) + (isThere ? travelTicks : 0)
    )
  }
}

function isRecent(last: number | undefined, tick: number): boolean {
  return last !== undefined && tick - last < heardTicks
}
