// Derives the first secrets of lanes for one direction of a session (spec/session-protocol.md §14). Lanes
// arrive in any order, so the secret from which a lane's secret is derived has to stay until that
// lane has arrived. A secret for several lanes is split and wiped as soon as one of them is needed.
// So the secret of a lane that has begun cannot be derived again, even with a copy of the session's
// memory.
//
// If a peer names a stream that is 2,048 ahead, this takes 64 steps of the chain instead of 2,048.

import { concatBytes, utf8Encode } from '@myelin/base'
import { hkdfExpand, keepSecret, wipe } from '@myelin/crypto'
import { streamGapsMax } from '../limits.ts'

const secretBytes = 32
/** Streams in a block. It has to be a power of two. */
const blockStreams = 32
/** Each skipped stream, and the rest of each block, may need one. */
const nodesMax = streamGapsMax + 2 * blockStreams
const rootLabel = utf8Encode('myelin lanes')
const chainLabel = utf8Encode('myelin lane chain')
const splitLabel = utf8Encode('myelin lane split')

/** The source of the secrets for the lanes of one direction. */
export interface LaneSecrets extends Disposable {
  /**
   * The caller wipes the result. Undefined for a stream whose lane has begun already, or that is
   * too far behind.
   */
  take(streamId: number): Uint8Array | undefined
}

/** A secret for `count` streams, starting with `first`. */
interface Node {
  readonly first: number
  readonly count: number
  readonly secret: Uint8Array
}

/** `secret` is the first one of the direction. It still belongs to the caller. */
export function laneSecrets(secret: Uint8Array): LaneSecrets {
  const root = hkdfExpand('sha256', secret, rootLabel, secretBytes)
  const chains = [0, 1].map((opener) => {
    const info = concatBytes(chainLabel, Uint8Array.of(opener))
    return new Chain(hkdfExpand('sha256', root, info, secretBytes))
  })
  wipe(root)
  return {
    take: (streamId) => chains[streamId % 2]?.take(Math.floor(streamId / 2)),
    [Symbol.dispose]() {
      for (const chain of chains) chain[Symbol.dispose]()
    },
  }
}

class Chain implements Disposable {
  /** Sorted by stream. The last node is the chain itself. */
  #nodes: Node[]

  constructor(secret: Uint8Array) {
    this.#nodes = [{ first: 0, count: Number.POSITIVE_INFINITY, secret: keepSecret(secret) }]
  }

  take(stream: number): Uint8Array | undefined {
    const at = this.#nodes.findIndex(
      ({ first, count }) => stream >= first && stream < first + count,
    )
    let node = this.#nodes[at]
    if (node === undefined) return undefined
    const [before, after]: [Node[], Node[]] = [[], []]
    while (node.count > 1) {
      const [left, right] = split(node)
      if (stream < right.first) after.unshift(right)
      else before.push(left)
      node = stream < right.first ? left : right
    }
    this.#nodes.splice(at, 1, ...before, ...after)
    // Streams that are this far behind never had a lane.
    while (this.#nodes.length > nodesMax) wipe((this.#nodes.shift() as Node).secret)
    return node.secret
  }

  [Symbol.dispose](): void {
    for (const { secret } of this.#nodes) wipe(secret)
    this.#nodes = []
  }
}

/** Wipes the secret that it splits. */
function split({ first, count, secret }: Node): readonly [Node, Node] {
  const both = hkdfExpand('sha256', secret, splitLabel, 2 * secretBytes)
  wipe(secret)
  const half = Number.isFinite(count) ? count / 2 : blockStreams
  const left = keepSecret(both.subarray(0, secretBytes))
  const right = keepSecret(both.subarray(secretBytes))
  return [
    { first, count: half, secret: left },
    { first: first + half, count: count - half, secret: right },
  ]
}
