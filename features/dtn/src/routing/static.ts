// Fixed routes: a bundle moves to the neighbour in its route.

import type { Endpoint } from '../bundle/endpoint.ts'
import { type Router, shareWithDestination } from './router.ts'

/** The routes. */
export interface StaticOptions {
  /** The next node for each destination node, as `nodeOf` returns them. */
  readonly routes?: ReadonlyMap<Endpoint, Endpoint>
  /** The next node for all other destinations. */
  readonly otherwise?: Endpoint | undefined
}

/** Makes a router with fixed routes. */
export function staticRouter({ routes = new Map(), otherwise }: StaticOptions = {}): Router {
  return {
    name: 'static',
    copies: 1,
    isTalkative: false,
    met: () => {},
    learn: () => {},
    tell: () => [],
    share(bundle, neighbour) {
      const direct = shareWithDestination(bundle, neighbour)
      if (direct !== undefined) return direct
      const next = routes.get(bundle.destination) ?? otherwise
      return next === neighbour ? { give: 1, keep: 0 } : undefined
    },
  }
}
