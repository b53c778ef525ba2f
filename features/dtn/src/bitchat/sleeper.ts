// A node that saves energy. It finds a neighbour that keeps messages for it, turns its receivers
// off, and wakes now and then to ask that friend. Without a friend it stays awake.

import { type Clock, emptyBytes, type Timer } from '@myelin/base'
import type { Exchange } from './exchange.ts'
import type { Flood } from './flood.ts'
import { awakeMs } from './limits.ts'

export interface SleeperParts {
  readonly sleepMs: number
  readonly clock: Clock
  readonly flood: Pick<Flood, 'listen' | 'sleep'>
  readonly exchange: Pick<Exchange, 'transfer' | 'isWaiting'>
  /** Called when the node has found a friend, or lost it. */
  readonly changed: () => void
}

export class Sleeper {
  readonly #parts: SleeperParts
  #friend: Uint8Array | undefined
  #isPolling = false
  #idle: Timer | undefined
  #poll: Timer | undefined
  #isClosed = false

  constructor(parts: SleeperParts) {
    this.#parts = parts
  }

  /** The key of the friend. */
  get friend(): Uint8Array | undefined {
    return this.#friend
  }

  /** Call this when a neighbour offers to be a friend. */
  offered(key: Uint8Array): void {
    if (this.#friend === undefined && !this.#isPolling) void this.#ask(key)
  }

  /** Listens until nothing has happened for a while. */
  stayAwake(): void {
    const { flood, clock, exchange } = this.#parts
    flood.listen()
    this.#idle?.cancel()
    if (this.#isClosed) return
    this.#idle = clock.setTimer(awakeMs, () => {
      if (exchange.isWaiting) this.stayAwake()
      else if (this.#friend !== undefined) flood.sleep()
    })
  }

  close(): void {
    this.#isClosed = true
    this.#idle?.cancel()
    this.#poll?.cancel()
  }

  async #ask(key: Uint8Array): Promise<void> {
    const { exchange, clock, sleepMs, changed } = this.#parts
    this.#isPolling = true
    this.stayAwake()
    const asked = await exchange.transfer('poll', { key, hops: 1 }, emptyBytes).catch(() => {})
    this.#isPolling = false
    if (this.#isClosed) return
    const before = this.#friend
    this.#friend = asked?.answer === 'taken' ? key : undefined
    this.stayAwake()
    if (this.#friend !== undefined) this.#poll = clock.setTimer(sleepMs, () => void this.#ask(key))
    if (this.#friend !== before) changed()
  }
}
