// The descriptors that an agent keeps for dark domains. Which agents those are follows from the key of the
// day, as in Kademlia: the ones whose ids are nearest to it.

import { compareBytes, concatBytes, err, hexEncode, ok, type Result } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type DescriptorFault, inspectDescriptor } from './descriptor.ts'
import { descriptorLifetimeMs, descriptorsMax, periodOverlapMs } from './limits.ts'

interface Kept {
  readonly key: Uint8Array
  readonly bytes: Uint8Array
  readonly madeMs: number
}

export type StoreFault = DescriptorFault | 'descriptor_replaced' | 'descriptor_far'

/** Sorts agents, by their public keys, so that those which keep the descriptor come first. */
export function keepersFirst(
  key: Uint8Array,
  agents: readonly Uint8Array[],
): readonly Uint8Array[] {
  const place = sha256(key)
  const placed = agents.map((agent) => ({ agent, distance: distanceOf(place, agent) }))
  return placed.sort((a, b) => compareBytes(a.distance, b.distance)).map(({ agent }) => agent)
}

export class DescriptorStore {
  readonly #agent: Uint8Array
  readonly #kept = new Map<string, Kept>()

  /** `agent` is the public key of the agent that keeps the descriptors. */
  constructor(agent: Uint8Array) {
    this.#agent = agent
  }

  get size(): number {
    return this.#kept.size
  }

  /** Keeps a descriptor if it is genuine and newer than the last one. Copies it. */
  put(bytes: Uint8Array, nowMs: number): Result<undefined, StoreFault> {
    const inspected = inspectDescriptor(bytes, nowMs)
    if (!inspected.ok) return inspected
    const { key, madeMs } = inspected.value
    const name = hexEncode(key)
    const before = this.#kept.get(name)
    if (before !== undefined && isFresh(before, nowMs) && before.madeMs >= madeMs)
      return err('descriptor_replaced')
    if (before === undefined && !this.#makeRoom(key, nowMs)) return err('descriptor_far')
    const own = bytes.slice()
    this.#kept.set(name, { key: own.subarray(1, 1 + key.length), bytes: own, madeMs })
    return ok(undefined)
  }

  /** Returns undefined if there is none, or if it has expired. */
  get(key: Uint8Array, nowMs: number): Uint8Array | undefined {
    const kept = this.#kept.get(hexEncode(key))
    return kept !== undefined && isFresh(kept, nowMs) ? kept.bytes : undefined
  }

  /** If the store is full, the descriptor that belongs to others most has to go, which may be the new one. */
  #makeRoom(key: Uint8Array, nowMs: number): boolean {
    if (this.#kept.size < descriptorsMax) return true
    for (const [name, kept] of this.#kept) if (!isFresh(kept, nowMs)) this.#kept.delete(name)
    if (this.#kept.size < descriptorsMax) return true
    const distance = (one: Uint8Array) => distanceOf(sha256(one), this.#agent)
    let [farthest, most] = ['', distance(key)]
    for (const [name, kept] of this.#kept) {
      const far = distance(kept.key)
      if (compareBytes(far, most) > 0) [farthest, most] = [name, far]
    }
    return this.#kept.delete(farthest)
  }
}

/** After a step back of the clock, a descriptor lies in the future, where no caller takes it. */
function isFresh({ madeMs }: Kept, nowMs: number): boolean {
  return nowMs - madeMs <= descriptorLifetimeMs && madeMs - nowMs <= periodOverlapMs
}

function distanceOf(place: Uint8Array, agent: Uint8Array): Uint8Array {
  return sha256(concatBytes(agent)).map((byte, i) => byte ^ (place[i] as number))
}
