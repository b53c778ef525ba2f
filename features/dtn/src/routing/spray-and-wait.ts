// Binary spray and wait (Spyropoulos, Psounis and Raghavendra, 2005). The number of copies is
// limited. A node with more than one gives half of them to the next node it meets, and a node with
// one waits for the destination.

import { assert } from '@myelin/base'
import { bundleCopiesMax } from '../limits.ts'
import { type Router, shareWithDestination } from './router.ts'

/** Makes a router for spray and wait. */
export function sprayAndWaitRouter({ copies = 8 }: { readonly copies?: number } = {}): Router {
  assert(copies >= 1 && copies <= bundleCopiesMax, `copies must be 1 to ${bundleCopiesMax}`)
  return {
    name: 'spray',
    copies,
    isTalkative: true,
    met: () => {},
    learn: () => {},
    tell: () => [],
    share(bundle, neighbour) {
      const direct = shareWithDestination(bundle, neighbour)
      if (direct !== undefined) return direct
      const give = Math.floor(bundle.copies / 2)
      return give === 0 ? undefined : { give, keep: bundle.copies - give }
    },
  }
}
