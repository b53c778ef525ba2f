// How many onion routes each of many parties may have at this agent, and how fast it may get new ones.

import type { Clock, Rate } from '@myelin/base'
import { PeerAllowance } from './peer-allowance.ts'

export interface RouteShare {
  readonly routesMax: number
  readonly rate: Rate
}

export class RouteShares {
  readonly #routesMax: number
  readonly #allowance: PeerAllowance
  readonly #routes = new Map<string, number>()

  constructor(clock: Clock, { routesMax, rate }: RouteShare) {
    this.#routesMax = routesMax
    this.#allowance = new PeerAllowance(clock, rate)
  }

  routesOf(party: string): number {
    return this.#routes.get(party) ?? 0
  }

  /** Counts a route until disposed. Returns undefined if the party has had its share. */
  take(party: string): Disposable | undefined {
    const isFull = this.routesOf(party) >= this.#routesMax
    if (isFull || !this.#allowance.take(party)) return undefined
    this.#count(party, 1)
    return { [Symbol.dispose]: () => this.#count(party, -1) }
  }

  #count(party: string, change: number): void {
    const routes = this.routesOf(party) + change
    if (routes > 0) this.#routes.set(party, routes)
    else this.#routes.delete(party)
  }
}
