// Nodes in memory, and contacts between them that last as long as a test wants.

import { type Clock, utf8Encode } from '@myelin/base'
import { SeededRandom } from '@myelin/testkit'
import {
  BundleNode,
  type BundleNodeOptions,
  type Endpoint,
  epidemicRouter,
  type LinkOutcome,
  MemoryBundleStore,
} from '../src/index.ts'

export function nodeOn(
  clock: Clock,
  name: string,
  options: Partial<BundleNodeOptions> = {},
): BundleNode {
  return new BundleNode({
    node: `dtn://${name}/`,
    clock,
    random: new SeededRandom(BigInt(name.charCodeAt(0))),
    store: new MemoryBundleStore(),
    router: epidemicRouter(),
    ...options,
  })
}

export interface ContactOptions {
  readonly bundleBytesMax?: number
  /** Changes what is on its way, or loses it. */
  readonly tamper?: (bytes: Uint8Array) => Uint8Array | undefined
}

/** Contact between two nodes, both ways, until disposed. */
export function contact(a: BundleNode, b: BundleNode, options: ContactOptions = {}): Disposable {
  let isOpen = true
  const { bundleBytesMax = 2 ** 20, tamper = (bytes) => bytes } = options
  const link = (from: BundleNode, to: BundleNode) =>
    from.attach({
      neighbour: to.node,
      bundleBytesMax,
      async send(bytes): Promise<LinkOutcome> {
        const arrived = tamper(bytes)
        if (!isOpen) throw new Error('the contact is over')
        if (arrived === undefined) return 'sent'
        const taken = await to.take(arrived, from.node)
        return taken.ok ? 'taken' : 'refused'
      },
    })
  const links = [link(a, b), link(b, a)]
  return {
    [Symbol.dispose]: () => {
      isOpen = false
      for (const one of links) one[Symbol.dispose]()
    },
  }
}

export const note = (text: string, destination: Endpoint) => ({
  destination,
  payload: utf8Encode(text),
  lifetimeMs: 3_600_000,
})
