// How a node of Betanet 1.1 finds its first peers (§6), and how those keep a flood of newcomers out. Pure.

import { ByteWriter, concatBytes, RecentMap, TokenBucket, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { isWorkDone } from '@myelin/crypto/work'
import { betanetPeersMax, bootstrapBitsMax, bootstrapBitsMin } from './limits.ts'

/** In the order in which they are asked. */
export const seedSources = ['rendezvous', 'mdns', 'bluetooth', 'onion', 'dns'] as const
export type SeedSource = (typeof seedSources)[number]

/** Where a request comes from. */
export interface Origin {
  /** Its /24 of IPv4, or its /56 of IPv6. */
  readonly network: string
  readonly autonomousSystem: string
}

export type BootstrapFault = 'bootstrap_work' | 'bootstrap_repeated' | 'bootstrap_rate'

const seedsWanted = 5
const rendezvousCount = 64
const periodMs = 60_000
const targetShare = 0.95
const bucketShare = 0.05

/** A multihash of SHA-256. A block has the same of its content as its id. */
export function betanetPeerId(publicKey: Uint8Array): Uint8Array {
  return concatBytes(Uint8Array.of(0x12, 0x20), sha256(publicKey))
}

/** `beaconSet` is that of the day. The text does not say how the number is written; here it is a u32. */
export function rendezvousIds(beaconSet: Uint8Array): Uint8Array[] {
  return Array.from({ length: rendezvousCount }, (_, number) =>
    sha256(new ByteWriter(48).put(utf8Encode('bn-seed')).put(beaconSet).u32(number).finish()),
  )
}

/** Asks the sources in their order until five peers are known. One that fails counts as empty. */
export async function findSeeds(
  sources: Partial<Record<SeedSource, () => Promise<readonly string[]>>>,
): Promise<string[]> {
  const found = new Set<string>()
  for (const name of seedSources) {
    if (found.size >= seedsWanted) break
    for (const peer of (await sources[name]?.().catch(() => [])) ?? []) found.add(peer)
  }
  return [...found]
}

/** Admits newcomers for work, and asks for more of it while they fill more than 95 % of its capacity. */
export class BootstrapGate {
  readonly #capacity: number
  readonly #buckets = new RecentMap<string, TokenBucket>(betanetPeersMax)
  /** The requests that were admitted in this period. */
  readonly #admitted = new Set<string>()
  readonly #bitsMin: number
  #bits: number
  #period = 0

  /** `capacity` is the number of newcomers in a minute, from 20 on. The text asks for at least 22 bits. */
  constructor(capacity: number, bitsMin: number = bootstrapBitsMin) {
    this.#capacity = capacity
    this.#bitsMin = bitsMin
    this.#bits = bitsMin
  }

  /** The work to ask for. It is good for the minute of `nowMs`. */
  challenge(nowMs: number): { readonly bits: number; readonly period: number } {
    const period = Math.floor(nowMs / periodMs)
    if (period > this.#period) {
      const share = this.#admitted.size / this.#capacity
      // A bit doubles the work, so it falls only if twice as many would still fit.
      const step = share > targetShare ? 1 : share < targetShare / 2 ? -1 : 0
      const idlePeriods = period - this.#period - 1
      this.#bits = Math.max(
        Math.min(this.#bits + step - idlePeriods, bootstrapBitsMax),
        this.#bitsMin,
      )
      this.#admitted.clear()
      this.#period = period
    }
    return { bits: this.#bits, period: this.#period }
  }

  /** `request` names this gate and the newcomer. `work` is for `bootstrapTask` of it. */
  admit(
    request: Uint8Array,
    work: Uint8Array,
    origin: Origin,
    nowMs: number,
  ): BootstrapFault | undefined {
    const { bits, period } = this.challenge(nowMs)
    // Checking takes two hashes, whatever the work is.
    if (!isWorkDone(bootstrapTask(request, period), work, bits)) return 'bootstrap_work'
    const mark = sha256(request).join()
    if (this.#admitted.has(mark)) return 'bootstrap_repeated'
    const burst = this.#capacity * bucketShare
    const buckets = [`network ${origin.network}`, `system ${origin.autonomousSystem}`].map((name) =>
      this.#buckets.take(
        name,
        () => new TokenBucket({ burst, perSecond: burst / (periodMs / 1000) }, nowMs),
      ),
    )
    const isFull = this.#admitted.size >= this.#capacity
    if (isFull || buckets.some((bucket) => bucket.waitMs(1, nowMs) > 0)) return 'bootstrap_rate'
    for (const bucket of buckets) bucket.spend(1, nowMs)
    this.#admitted.add(mark)
    return undefined
  }
}

/** What a newcomer passes to `findWork`. */
export function bootstrapTask(request: Uint8Array, period: number): Uint8Array {
  return new ByteWriter(64).put(utf8Encode('bn-pow')).u64(BigInt(period)).put(request).finish()
}
