// What an agent refuses while its process is short of memory. Messages of low priority are refused
// at once, and those of normal priority when the shortage is severe and they would have to wait.
// Whatever the agent has accepted already goes on, and urgent messages always pass. Mail passes
// too, because it waits on the disk.

import { FabricError } from '@myelin/connections'
import type { Priority } from '@myelin/session'

/** How short of memory an agent is, from not at all to its limit. */
export type MemoryPressure = 'none' | 'moderate' | 'severe'

/** Counts what was refused because of memory. */
export interface SheddingCounts {
  /** Messages, requests and streams of peers. */
  received: number
  /** Messages and requests of this agent. */
  sent: number
  /** Sessions of agents that this one did not know yet. */
  strangers: number
}

/** Sheds load while the process is short of memory. */
export class Shedding {
  readonly counts: SheddingCounts = { received: 0, sent: 0, strangers: 0 }
  readonly #endIdle: () => void
  #pressure: MemoryPressure = 'none'

  /** `endIdle` ends the sessions that nothing uses. */
  constructor(endIdle: () => void) {
    this.#endIdle = endIdle
  }

  get pressure(): MemoryPressure {
    return this.#pressure
  }

  /** Tells how short the memory is. Call it again while that lasts, to end more idle sessions. */
  relieve(pressure: MemoryPressure): void {
    this.#pressure = pressure
    if (pressure !== 'none') this.#endIdle()
  }

  /**
   * Throws `FABRIC_OVERLOADED` if a message may not be sent. `waits` tells whether it would have to
   * wait in memory.
   */
  requireRoom(priority: Priority | undefined, waits: () => boolean): void {
    if (this.#pressure === 'none' || !this.#refuses(priority, waits)) return
    this.counts.sent += 1
    const message =
      'this agent is short of memory and takes no message of this priority; try again later'
    throw new FabricError('FABRIC_OVERLOADED', message, { kind: 'recoverable' })
  }

  /** Whether to refuse a message of a peer. */
  refusesIncoming(priority: Priority, waits: () => boolean): boolean {
    if (this.#pressure === 'none' || !this.#refuses(priority, waits)) return false
    this.counts.received += 1
    return true
  }

  /** Whether to refuse a session of an agent that this one does not know. */
  refusesStranger(): boolean {
    if (this.#pressure === 'none') return false
    this.counts.strangers += 1
    return true
  }

  #refuses(priority: Priority = 'normal', waits: () => boolean): boolean {
    return priority === 'low' || (priority === 'normal' && this.#pressure === 'severe' && waits())
  }
}
