// Epidemic routing (Vahdat and Becker, 2000): when two nodes meet, each gets all bundles that it
// lacks. Bundles arrive as early as possible, but fill every store on the way.

import { type Router, shareWithDestination } from './router.ts'

/** Makes a router for epidemic routing. */
export function epidemicRouter(): Router {
  return {
    name: 'epidemic',
    copies: 1,
    isTalkative: true,
    met: () => {},
    learn: () => {},
    tell: () => [],
    share: (bundle, neighbour) => shareWithDestination(bundle, neighbour) ?? { give: 1, keep: 1 },
  }
}
