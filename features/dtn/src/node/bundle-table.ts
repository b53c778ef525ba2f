// The bundles of a node without their bytes: those that it stores, and the ids of deleted ones. One
// neighbour can only fill a part of the store.

import type { Endpoint } from '../bundle/endpoint.ts'
import { fragmentsMax, knownBundlesMax, type storeDefaults } from '../limits.ts'
import { type HeldBundle, wholeIdOf } from './held-bundle.ts'
import type { BundleId, KnownBundle } from './ports.ts'

/** The limits of the store. */
export type StoreLimits = { readonly [Name in keyof typeof storeDefaults]: number }

export type RoomFault = 'store_full' | 'neighbour_quota'

interface Usage {
  bundles: number
  bytes: number
}

export class BundleTable {
  readonly #limits: StoreLimits
  readonly #held = new Map<BundleId, HeldBundle>()
  readonly #known = new Map<BundleId, number>()
  readonly #total: Usage = { bundles: 0, bytes: 0 }
  readonly #byNeighbour = new Map<Endpoint, Usage>()
  /** Fragments by the id of their whole bundle. */
  readonly #fragments = new Map<BundleId, Set<HeldBundle>>()

  constructor(limits: StoreLimits) {
    this.#limits = limits
  }

  get usage(): Readonly<Usage> {
    return this.#total
  }

  get(id: BundleId): HeldBundle | undefined {
    return this.#held.get(id)
  }

  /** In the order of their arrival. */
  held(): Iterable<HeldBundle> {
    return this.#held.values()
  }

  /** Whether it is or was here. For a fragment this includes its whole bundle. */
  knows(id: BundleId, wholeId: BundleId): boolean {
    const has = (one: BundleId) => this.#held.has(one) || this.#known.has(one)
    return has(id) || (wholeId !== id && has(wholeId))
  }

  /** Returns the ids of present and past bundles, the newest at the end. */
  *ids(): Generator<BundleId> {
    yield* this.#known.keys()
    yield* this.#held.keys()
  }

  /** Returns why there is no room for a bundle from this neighbour. */
  roomFault(from: Endpoint, bytes: number): RoomFault | undefined {
    const { bundlesMax, bytesMax, neighbourShareMax } = this.#limits
    const { bundles, bytes: stored } = this.#total
    if (bundles >= bundlesMax || stored + bytes > bytesMax) return 'store_full'
    const share = this.#byNeighbour.get(from) ?? { bundles: 0, bytes: 0 }
    const isOver =
      share.bundles >= bundlesMax * neighbourShareMax ||
      share.bytes + bytes > bytesMax * neighbourShareMax
    return isOver ? 'neighbour_quota' : undefined
  }

  /** Whether there are too many fragments of the same bundle. */
  isCrowded(bundle: HeldBundle): boolean {
    const { fragment } = bundle.primary
    return fragment !== undefined && this.siblings(bundle).length >= fragmentsMax
  }

  add(bundle: HeldBundle): void {
    this.#held.set(bundle.id, bundle)
    this.#count(bundle, 1)
    if (bundle.primary.fragment === undefined) return
    const wholeId = wholeIdOf(bundle.primary)
    const fragments = this.#fragments.get(wholeId)
    if (fragments === undefined) this.#fragments.set(wholeId, new Set([bundle]))
    else fragments.add(bundle)
  }

  fragmentsOf(wholeId: BundleId): readonly HeldBundle[] {
    return [...(this.#fragments.get(wholeId) ?? [])]
  }

  /**
   * Returns the fragments that agree about their whole bundle. One with a false length is not among
   * them.
   */
  siblings({ primary }: HeldBundle): readonly HeldBundle[] {
    const totalBytes = primary.fragment?.totalBytes
    return this.fragmentsOf(wholeIdOf(primary)).filter((one) => {
      return one.primary.fragment?.totalBytes === totalBytes
    })
  }

  /** Removes a bundle and remembers its id. Returns ids that were forgotten to make room. */
  drop(bundle: HeldBundle): readonly BundleId[] {
    if (!this.remove(bundle)) return []
    return this.remember({ id: bundle.id, untilMs: bundle.expiresMs })
  }

  /** Removes a bundle as if it had never arrived. Returns false if it does not exist. */
  remove(bundle: HeldBundle): boolean {
    if (!this.#held.delete(bundle.id)) return false
    this.#count(bundle, -1)
    const wholeId = wholeIdOf(bundle.primary)
    const fragments = this.#fragments.get(wholeId)
    fragments?.delete(bundle)
    if (fragments?.size === 0) this.#fragments.delete(wholeId)
    return true
  }

  remember({ id, untilMs }: KnownBundle): readonly BundleId[] {
    this.#known.set(id, untilMs)
    if (this.#known.size <= knownBundlesMax) return []
    const oldest = this.#known.keys().next().value as BundleId
    this.#known.delete(oldest)
    return [oldest]
  }

  /** Forgets ids of bundles that have expired everywhere. */
  forgetExpired(nowMs: number): readonly BundleId[] {
    const expired = [...this.#known].filter(([, untilMs]) => untilMs <= nowMs).map(([id]) => id)
    for (const id of expired) this.#known.delete(id)
    return expired
  }

  #count({ from, bytes }: HeldBundle, sign: 1 | -1): void {
    const share = this.#byNeighbour.get(from) ?? { bundles: 0, bytes: 0 }
    for (const usage of [this.#total, share]) {
      usage.bundles += sign
      usage.bytes += sign * bytes
    }
    if (share.bundles === 0) this.#byNeighbour.delete(from)
    else this.#byNeighbour.set(from, share)
  }
}
