// A machine of a simulation, with the ports that its programs get. A crash affects all of them at
// once: timers never fire, connections break, and writes in progress are lost. After the next boot
// the programs find what was durable.

import type { Clock, Random, Store, Timer } from '@myelin/base'
import type { DatagramTransport, StreamTransport } from '@myelin/transport'
import type { SimulatedEvent } from './event-heap.ts'
import type { SimulatedNetwork } from './network.ts'
import { SimulatedStore } from './store.ts'
import type { SimulatedMachine, SimulatedWorld } from './world.ts'

/** The largest difference between a machine's wall clock and the true time, in ms. */
const clockOffsetMsMax = 500
/** The largest difference in speed between a machine's clock and the true time, as a fraction. */
const clockDriftMax = 50e-6

interface NetworkedWorld extends SimulatedWorld {
  readonly network: SimulatedNetwork
}

/** A simulated machine. */
export class Host implements SimulatedMachine {
  /** The name of the machine. */
  readonly name: string
  /** The number of the boot, from 1. */
  readonly incarnation: number
  /** The clock of the machine, which may be off and drift. */
  readonly clock: Clock
  /** The random source of the machine, which the seed determines. */
  readonly random: Random
  /** The disk of the machine. */
  readonly store: SimulatedStore
  /** Connections to other machines of the simulation. */
  readonly transport: StreamTransport
  /** Datagrams to other machines of the simulation. */
  readonly datagrams: DatagramTransport
  readonly #simulation: NetworkedWorld
  readonly #timers = new Set<SimulatedEvent>()
  #skewMs: number
  #isUp = true

  constructor(simulation: NetworkedWorld, name: string, previous?: Host) {
    this.#simulation = simulation
    this.name = name
    this.incarnation = (previous?.incarnation ?? 0) + 1
    const nature = simulation.random(`clock/${name}`)
    this.#skewMs = nature.between(-clockOffsetMsMax, clockOffsetMsMax)
    const drift = (2 * nature.fraction() - 1) * clockDriftMax
    this.clock = this.#makeClock(drift)
    this.random = simulation.random(`secrets/${name}/${this.incarnation}`)
    this.store = new SimulatedStore(simulation, this, previous?.store)
    this.transport = simulation.network.streams(this)
    this.datagrams = simulation.network.datagrams(this)
  }

  /** Whether the machine is running. */
  get isUp(): boolean {
    return this.#isUp
  }

  /** The ports in the form that `createAgent` takes. */
  get ports(): {
    clock: Clock
    random: Random
    store: Store
    transports: readonly StreamTransport[]
  } {
    return {
      clock: this.clock,
      random: this.random,
      store: this.store,
      transports: [this.transport],
    }
  }

  /** Cuts the power of the machine. Its programs get no notice. */
  crash(): void {
    if (!this.#isUp) return
    this.#isUp = false
    this.#simulation.trace.add(this.#simulation.nowMs, 'crash', this.name)
    for (const timer of this.#timers) timer.isCancelled = true
    this.#timers.clear()
    this.store.crash()
    this.#simulation.network.hostCrashed(this)
  }

  /** Sets the wall clock forward, or back by a negative number. */
  skew(byMs: number): void {
    this.#skewMs += byMs
  }

  #makeClock(drift: number): Clock {
    const simulation = this.#simulation
    return {
      wallMs: () => Math.floor(simulation.wallMs + simulation.nowMs * drift + this.#skewMs),
      monotonicMs: () => simulation.nowMs * (1 + drift),
      setTimer: (delayMs, callback) => this.#setTimer(delayMs / (1 + drift), callback),
      defer: (callback) => queueMicrotask(() => this.#isUp && callback()),
    }
  }

  #setTimer(delayMs: number, callback: () => void): Timer {
    if (!this.#isUp) return { cancel: () => {} }
    const event = this.#simulation.schedule(delayMs, () => {
      this.#timers.delete(event)
      callback()
    })
    this.#timers.add(event)
    return {
      cancel: () => {
        event.isCancelled = true
        this.#timers.delete(event)
      },
    }
  }
}
