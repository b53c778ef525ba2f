// The interface of routing strategies, which decide which bundles a neighbour gets while there is
// contact. Strategies are pure. They learn from contacts, and from the notices that neighbours
// exchange when they meet (notice.ts).

import type { Endpoint } from '../bundle/endpoint.ts'

/** What a strategy knows about a bundle. Endpoints are those of nodes, without a demux. */
export interface RoutedBundle {
  readonly source: Endpoint
  readonly destination: Endpoint
  /** The copies that this node may still create, including its own. */
  readonly copies: number
}

/** How copies are divided between this node and a neighbour. */
export interface Share {
  /** The copies that the neighbour may create. */
  readonly give: number
  /**
   * The copies that stay here. With 0 the bundle moves, and is deleted here when the neighbour has
   * it.
   */
  readonly keep: number
}

/** How likely a node can be reached. */
export interface Predictability {
  readonly node: Endpoint
  /** From 0 to 1: how likely the sender of the notice can deliver a bundle there. */
  readonly value: number
}

/** A routing strategy. Times are monotonic. */
export interface Router {
  readonly name: 'static' | 'epidemic' | 'spray' | 'prophet'
  /** The copies of a new bundle. */
  readonly copies: number
  /** Whether neighbours first tell each other which bundles they have. */
  readonly isTalkative: boolean
  /** Called when a contact with a neighbour begins. */
  met(neighbour: Endpoint, nowMs: number): void
  /** Called with the notice of a neighbour. */
  learn(neighbour: Endpoint, told: readonly Predictability[], nowMs: number): void
  /** Returns the predictabilities for the notice to neighbours. */
  tell(nowMs: number): readonly Predictability[]
  /** Returns undefined if the neighbour does not get the bundle now. */
  share(bundle: RoutedBundle, neighbour: Endpoint, nowMs: number): Share | undefined
}

/**
 * If the neighbour is the destination, the bundle moves there with all its copies, whatever the
 * strategy.
 */
export function shareWithDestination(bundle: RoutedBundle, neighbour: Endpoint): Share | undefined {
  return bundle.destination === neighbour ? { give: bundle.copies, keep: 0 } : undefined
}
