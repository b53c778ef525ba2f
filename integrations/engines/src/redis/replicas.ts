// The replicas of one primary that keep up with it, by its answers to `INFO replication`. Pure.

import { fieldOf } from './connection.ts'

export class Replicas {
  /** How many replicas a confirmation waits for. */
  count = 0
  /** Whether the primary has, or lately had, a replica. It keeps a backlog for them. */
  areExpected = false
  #countMax = 0
  #offset = 0

  /** A replica that has gone may be the new primary. */
  get hasLostOne(): boolean {
    return this.count < this.#countMax
  }

  /**
   * A replica begins to count when it has all that the primary had at the last call. Only `reduce`
   * lowers the count, so that no write is confirmed before the primary has proved to be the right one.
   * Returns how many are connected and answering.
   */
  read(info: Buffer | undefined): number {
    const online = [...`${info}`.matchAll(/^slave\d+:.*state=online,offset=(\d+),lag=(\d+)/gm)]
    // Replicas report once a second.
    const alive = online.filter(([, , lagSeconds]) => Number(lagSeconds) <= 2)
    const current = alive.filter(([, offset]) => Number(offset) >= this.#offset)
    this.count = Math.max(this.count, current.length)
    this.#countMax = Math.max(this.#countMax, this.count)
    this.#offset = Number(fieldOf(info, 'master_repl_offset') ?? 0)
    this.areExpected = this.#countMax > 0 || fieldOf(info, 'repl_backlog_active') === '1'
    return alive.length
  }

  reduce(count: number): void {
    this.count = Math.min(this.count, count)
  }
}
