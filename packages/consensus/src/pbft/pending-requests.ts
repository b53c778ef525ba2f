// Requests that have not taken effect yet, the oldest first. The primary takes its batches from them, and
// the others watch how long they wait.

import { equalBytes } from '@myelin/base'
import { largeProposalBytes } from '../limits.ts'
import type { NodeId } from '../raft/membership.ts'
import {
  postponeFactor,
  requestsPerClientMax,
  travelBytesPerTick,
  travelTicksMax,
} from './limits.ts'
import type { Batch, Request } from './messages.ts'
import type { PbftOptions } from './options.ts'

interface Pending {
  readonly request: Request
  since: number
  isProposed: boolean
  /** When the others get it again. The time between doubles. */
  repeatAt: number
  /** Ticks that have not counted, because data was in flight. */
  postponed: number
}

type Name = Pick<Request, 'client' | 'number'>

export class PendingRequests {
  readonly #pending = new Map<string, Pending>()
  /** The numbers that wait of each client. */
  readonly #numbers = new Map<NodeId, Set<number>>()
  #bytes = 0
  /** Whether the last tick has not counted for the oldest request. */
  isPostponed = false

  /** How long the requests may need to reach all members over a slow link. */
  get travelTicks(): number {
    return this.#bytes > largeProposalBytes ? travelTicksOf(this.#bytes) : 0
  }

  get size(): number {
    return this.#pending.size
  }

  /** The tick since which the oldest request waits. */
  get oldest(): number | undefined {
    const [first] = this.#pending.values()
    return first?.since
  }

  get hasUnproposed(): boolean {
    for (const { isProposed } of this.#pending.values()) if (!isProposed) return true
    return false
  }

  /** Whether this very request waits, so its signature is known to be good. */
  has(request: Request): boolean {
    const known = this.#pending.get(nameOf(request))?.request
    return (
      known !== undefined &&
      equalBytes(known.signature, request.signature) &&
      equalBytes(known.command, request.command)
    )
  }

  /** A client that has too many requests in flight loses its oldest. */
  add(request: Request, tick: number, repeatTicks: number): void {
    const name = nameOf(request)
    if (this.#pending.has(name)) return
    const { client, number } = request
    const numbers = this.#numbers.get(client) ?? new Set()
    this.#numbers.set(client, numbers.add(number))
    this.#bytes += request.command.length
    this.#pending.set(name, {
      request,
      since: tick,
      isProposed: false,
      postponed: 0,
      repeatAt: tick + repeatTicks + travelTicksOf(request.command.length),
    })
    if (numbers.size > requestsPerClientMax) this.remove({ client, number: Math.min(...numbers) })
  }

  remove({ client, number }: Name): void {
    const name = nameOf({ client, number })
    this.#bytes -= this.#pending.get(name)?.request.command.length ?? 0
    this.#pending.delete(name)
    this.#numbers.get(client)?.delete(number)
  }

  /** Removes what takes no effect any more. */
  retain(isNew: (name: Name) => boolean): void {
    for (const { request } of [...this.#pending.values()]) if (!isNew(request)) this.remove(request)
  }

  /**
   * Stops the time of the requests for one tick. A member may lie about a transfer, so their size bounds that,
   * with the bytes that have to travel before them.
   */
  postpone(isTransferring: boolean, aheadBytes: number): void {
    const [oldest] = this.#pending.values()
    const ticksMax = isTransferring ? postponedTicksMax(this.#bytes + aheadBytes) : 0
    this.isPostponed = oldest !== undefined && oldest.postponed < ticksMax
    if (!this.isPostponed) return
    for (const pending of this.#pending.values()) {
      pending.postponed += 1
      pending.since += 1
      pending.repeatAt += 1
    }
  }

  /** A new primary gets the whole timeout for each request. */
  restart(tick: number): void {
    for (const pending of this.#pending.values()) {
      pending.since = tick
      pending.postponed = 0
      pending.isProposed = false
    }
  }

  /** Marks what is in progress in a batch. */
  propose(batch: Batch): void {
    for (const request of batch) {
      const pending = this.#pending.get(nameOf(request))
      if (pending !== undefined) pending.isProposed = true
    }
  }

  /** The next batch of a primary. */
  take({ batchRequestsMax, batchBytesMax }: PbftOptions): Batch {
    const batch: Request[] = []
    let bytes = 0
    for (const { request, isProposed } of this.#pending.values()) {
      if (isProposed) continue
      bytes += request.command.length
      if (batch.length === batchRequestsMax || bytes > batchBytesMax) break
      batch.push(request)
    }
    this.propose(batch)
    return batch
  }

  get requests(): readonly Request[] {
    return [...this.#pending.values()].map(({ request }) => request)
  }

  /** Requests that others may lack, because they wait for long. */
  takeRepeated(tick: number, max: number): readonly Request[] {
    const repeated: Request[] = []
    for (const pending of this.#pending.values()) {
      if (repeated.length === max) break
      if (pending.repeatAt > tick) continue
      pending.repeatAt = tick + Math.max(1, tick - pending.since)
      repeated.push(pending.request)
    }
    return repeated
  }
}

/** For how many ticks a transfer of so many bytes may stop a timer. */
export function postponedTicksMax(bytes: number): number {
  return postponeFactor * travelTicksOf(bytes)
}

function travelTicksOf(bytes: number): number {
  return Math.min(Math.floor(bytes / travelBytesPerTick), travelTicksMax)
}

function nameOf({ client, number }: Name): string {
  return `${number}/${client}`
}
