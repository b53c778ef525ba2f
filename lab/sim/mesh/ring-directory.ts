// Who stands beside whom on the rings, for more hosts than can each have a membership of their own in one process: one table
// for all. It changes when the members of a real mesh would have noticed.

import type { AgentId, AgentKeys } from '@myelin/identity'
import { placeOn, ringsFor } from '../../../packages/overlay/src/membership/rings.ts'

interface Place {
  readonly at: number
  readonly agent: AgentId
}

const ringsMax = 8

export class RingDirectory {
  readonly #rings: Place[][] = Array.from({ length: ringsMax }, () => [])

  get size(): number {
    return this.#rings[0]?.length ?? 0
  }

  add({ agent, publicKey }: AgentKeys): void {
    for (const [ring, places] of this.#rings.entries()) {
      const at = placeOn(ring, publicKey)
      places.splice(indexOf(places, at), 0, { at, agent })
    }
  }

  remove({ agent, publicKey }: AgentKeys): void {
    for (const [ring, places] of this.#rings.entries()) {
      const index = indexOf(places, placeOn(ring, publicKey))
      if (places[index]?.agent === agent) places.splice(index, 1)
    }
  }

  neighboursOf({ agent, publicKey }: AgentKeys): AgentId[] {
    const found = new Set<AgentId>()
    for (const [ring, places] of this.#rings.slice(0, ringsFor(this.size)).entries()) {
      const index = indexOf(places, placeOn(ring, publicKey))
      for (const beside of [places.at(index - 1), places[(index + 1) % places.length]])
        if (beside !== undefined) found.add(beside.agent)
    }
    found.delete(agent)
    return [...found]
  }
}

/** Where a place is, or would be. */
function indexOf(places: readonly Place[], at: number): number {
  let [low, high] = [0, places.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((places[middle] as Place).at < at) low = middle + 1
    else high = middle
  }
  return low
}
