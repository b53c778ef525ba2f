// A simulated disk that distinguishes what was written from what is durable. A write becomes
// durable after a while, and only then does `put` resolve. In a crash each write in progress is
// either lost or kept completely, as with an atomic rename.

import type { Store } from '@myelin/base'
import type { SeededRandom } from './seeded-random.ts'
import type { SimulatedMachine, SimulatedWorld } from './world.ts'

interface PendingWrite {
  readonly key: string
  /** The new value; undefined deletes the key. */
  readonly value: Uint8Array | undefined
}

const syncMsMean = 4

/** The disk of a simulated host. */
export class SimulatedStore implements Store {
  readonly #simulation: SimulatedWorld
  readonly #host: SimulatedMachine
  readonly #random: SeededRandom
  readonly #durable: Map<string, Uint8Array>
  readonly #pending = new Set<PendingWrite>()
  #isCrashed = false
  writes = 0

  constructor(simulation: SimulatedWorld, host: SimulatedMachine, previous?: SimulatedStore) {
    this.#simulation = simulation
    this.#host = host
    this.#random = simulation.random(`disk/${host.name}/${host.incarnation}`)
    this.#durable = new Map(previous === undefined ? [] : previous.#durable)
  }

  /** Resolves to the value of a key; undefined if there is none. */
  get(key: string): Promise<Uint8Array | undefined> {
    return this.#later(0.2, () => this.#durable.get(key)?.slice())
  }

  /** Stores a value, and resolves when it is durable. */
  put(key: string, value: Uint8Array): Promise<void> {
    return this.#write({ key, value: new Uint8Array(value) })
  }

  /** Removes a key, and resolves when that is durable. */
  delete(key: string): Promise<void> {
    return this.#write({ key, value: undefined })
  }

  /** Resolves to the keys that begin with `prefix`, in order. */
  list(prefix: string): Promise<string[]> {
    return this.#later(0.2, () =>
      [...this.#durable.keys()].filter((key) => key.startsWith(prefix)).sort(),
    )
  }

  /** Decides for each write in progress whether it reached the disk. */
  crash(): void {
    for (const write of this.#pending) if (this.#random.chance(0.5)) this.#apply(write)
    this.#pending.clear()
    this.#isCrashed = true
  }

  #write(write: PendingWrite): Promise<void> {
    if (this.#isCrashed) return new Promise(() => {})
    this.#pending.add(write)
    return this.#later(this.#random.exponential(syncMsMean), () => {
      this.#pending.delete(write)
      this.#apply(write)
      this.writes += 1
      this.#simulation.trace.add(
        this.#simulation.nowMs,
        'durable',
        this.#host.name,
        write.key,
        write.value?.length ?? -1,
      )
    })
  }

  #apply({ key, value }: PendingWrite): void {
    if (value === undefined) this.#durable.delete(key)
    else this.#durable.set(key, value)
  }

  /** Calls of a crashed machine never settle. */
  #later<Value>(delayMs: number, act: () => Value): Promise<Value> {
    return new Promise((resolve) => {
      if (this.#isCrashed) return
      this.#simulation.schedule(delayMs, () => {
        if (!this.#isCrashed) resolve(act())
      })
    })
  }
}
