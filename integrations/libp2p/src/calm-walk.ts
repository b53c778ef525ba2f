// The search for unknown peers of the network, which relays and AutoNAT need. The search that
// libp2p brings never pauses: where few peers are known, each round ends at once, and it uses a
// whole processor.

import type { AbortOptions, PeerInfo, PeerRouting } from '@libp2p/interface'
import { type Clock, type Random, sleep } from '@myelin/base'
import { walkPauseMs } from './limits.ts'

export interface WalkParts {
  readonly clock: Clock
  readonly random: Random
}

export function calmWalk(
  components: { readonly peerRouting: PeerRouting },
  { clock, random }: WalkParts,
) {
  return {
    async *walk({ signal }: AbortOptions = {}): AsyncGenerator<PeerInfo> {
      const options = signal === undefined ? {} : { signal }
      for (;;) {
        const place = random.fill(new Uint8Array(32))
        try {
          yield* components.peerRouting.getClosestPeers(place, options)
        } catch {
          // Without a network no peer can be found now, but one may be found later.
          signal?.throwIfAborted()
        }
        await sleep(clock, walkPauseMs, signal)
      }
    },
  }
}
