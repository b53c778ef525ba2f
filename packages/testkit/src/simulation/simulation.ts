// Runs a whole cluster of real Myelin code in one process, on a clock that jumps from event to
// event. The seed determines the run. Hosts have clocks that drift, disks that lose what was not
// yet durable, and a network that delays, loses, duplicates, reorders and cuts. The trace records
// everything that happens.

import { threadCalls } from '@myelin/base/thread-calls'
import { EventHeap, type SimulatedEvent } from './event-heap.ts'
import { Host } from './host.ts'
import { type LinkQuality, perfectLink } from './link-quality.ts'
import { SimulatedNetwork } from './network.ts'
import { SeededRandom } from './seeded-random.ts'
import { Trace } from './trace.ts'

/** Options of a simulation. */
export interface SimulationOptions {
  /** The seed of the run. */
  readonly seed: number | bigint | string
  /** The properties of each link until you change them. */
  readonly link?: Partial<LinkQuality>
}

/** The wall clocks of all simulations start at this time: 14 November 2023, 22:13:20 UTC. */
const startMs = 1_700_000_000_000

/** A simulated cluster with its own time. */
export class Simulation {
  /** The seed of the run as text. */
  readonly seed: string
  /** The record of everything that has happened. */
  readonly trace = new Trace()
  /** The network between the hosts. */
  readonly network: SimulatedNetwork
  readonly #random: SeededRandom
  readonly #heap = new EventHeap()
  readonly #hosts = new Map<string, Host>()
  #nowMs = 0
  #made = 0
  #events = 0

  constructor({ seed, link = {} }: SimulationOptions) {
    this.seed = String(seed)
    this.#random = new SeededRandom(this.seed)
    this.network = new SimulatedNetwork(this, { ...perfectLink, ...link })
  }

  /** The time since the start of the run, in ms. */
  get nowMs(): number {
    return this.#nowMs
  }

  /** The simulated time since 1970, in ms. */
  get wallMs(): number {
    return startMs + this.#nowMs
  }

  /** Events that have run. */
  get eventCount(): number {
    return this.#events
  }

  /** Returns the random source for one part of the simulation. */
  random(concern: string): SeededRandom {
    return this.#random.fork(concern)
  }

  /** Returns the host with this name. It is created on first use, and boots again after a crash. */
  host(name: string): Host {
    const known = this.#hosts.get(name)
    if (known?.isUp) return known
    const host = new Host(this, name, known)
    this.#hosts.set(name, host)
    this.trace.add(this.#nowMs, 'boot', name, host.incarnation)
    return host
  }

  /** Calls `run` after `delayMs` of simulated time. */
  schedule(delayMs: number, run: () => void): SimulatedEvent {
    const event = {
      atMs: this.#nowMs + Math.max(0, delayMs),
      order: this.#made,
      run,
      isCancelled: false,
    }
    this.#made += 1
    this.#heap.push(event)
    return event
  }

  /** Lets `ms` of simulated time pass. */
  async advance(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms
    await settle()
    while (await this.#step(endMs)) {}
    this.#nowMs = endMs
  }

  /** Lets `ms` of simulated time pass for code without promises, which takes a fraction of the time. */
  advanceAtOnce(ms: number): void {
    const endMs = this.#nowMs + ms
    while (this.#runNext(endMs)) {}
    this.#nowMs = endMs
  }

  /**
   * Runs until `condition` holds. Resolves to false if it does not hold within `ms` of simulated
   * time.
   */
  async until(condition: () => boolean, ms: number): Promise<boolean> {
    const endMs = this.#nowMs + ms
    await settle()
    while (!condition()) if (!(await this.#step(endMs))) break
    return condition()
  }

  /**
   * Lets time pass until `work` settles, and settles as it does. Rejects if that takes longer than
   * `ms`.
   */
  async complete<Value>(work: Promise<Value>, ms: number, what: string): Promise<Value> {
    let isSettled = false
    const finish = () => {
      isSettled = true
    }
    work.then(finish, finish)
    if (!(await this.until(() => isSettled, ms))) {
      throw new Error(
        `${what} did not end within ${ms} ms of simulated time (seed ${this.seed})\n${this.trace.tail().join('\n')}`,
      )
    }
    return await work
  }

  /**
   * Lets time pass in the background, for code that waits for it without knowing of the simulation.
   * Dispose the result to stop that.
   */
  runInBackground(): Disposable {
    let isRunning = true
    const loop = async () => {
      while (isRunning)
        await this.#step(Number.POSITIVE_INFINITY).then((isBusy) => (isBusy ? undefined : settle()))
    }
    void loop()
    return {
      [Symbol.dispose]: () => {
        isRunning = false
      },
    }
  }

  async #step(endMs: number): Promise<boolean> {
    if (!this.#runNext(endMs)) return false
    await settle()
    return true
  }

  #runNext(endMs: number): boolean {
    for (;;) {
      const next = this.#heap.peek()
      if (next === undefined || next.atMs > endMs) return false
      this.#heap.pop()
      if (next.isCancelled) continue
      this.#nowMs = next.atMs
      this.#events += 1
      next.run()
      return true
    }
  }
}

/**
 * Waits until everything that an event caused has run: first the promises, then the deferred calls,
 * and the calls in other threads.
 */
function settle(): Promise<void> {
  return new Promise((resolve) => {
    const look = (): unknown => (threadCalls.pending > 0 ? setImmediate(look) : resolve())
    setImmediate(look)
  })
}
