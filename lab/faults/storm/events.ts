// What happens to the processes of a storm, at random: they are killed and come back, stand still, their clocks jump, their
// disks fill up.

import type { SeededRandom } from '@myelin/testkit'
import type { Machine } from './machine.ts'

const lifeMsMax = 120_000
/** The least and the most time between two kills of the broker or the authority. */
const strikeMs = [20_000, 60_000] as const
/** Who is always in trouble talks to nobody: much of each life is calm. */
const pauseMsMax = 20_000
const stillMsMax = 4000
const clockMsMax = 600_000
const clockOffMsMax = 8000
const fullMsMax = 5000
const awayMsMax = 2000

export const eventKinds = ['kill', 'still', 'clock', 'disk'] as const
export type EventKind = (typeof eventKinds)[number]

/** The broker, or the authority. */
export interface Server {
  kill(): Promise<void>
  start(): Promise<void>
}

export class Weather {
  readonly counts: Record<EventKind, number> = { kill: 0, still: 0, clock: 0, disk: 0 }
  readonly faults: string[] = []
  readonly #calmMs: number
  readonly #random: SeededRandom

  constructor(calmMs: number, random: SeededRandom) {
    this.#calmMs = calmMs
    this.#random = random
  }

  /** Life after life, and then a calm one. Resolves when that has begun. */
  async over(machine: Machine): Promise<void> {
    const { name, disk, isMortal } = machine
    const random = this.#random.fork(name)
    while (this.#isOn()) {
      machine.begin(random.chance(1 / 8) ? anyClockMs(random) : 0)
      // One in eight does not live to see its first moment of work.
      if (isMortal && random.chance(1 / 8)) await sleep(random.fraction() * 1000)
      else await this.#live(machine, random)
      // A member of a cluster takes no part from a full disk until its next start.
      if (!isMortal) break
      this.counts.kill += 1
      await machine.kill()
      // Nobody has to live without a disk. Whoever has room and ends by itself has a fault.
      if (machine.exitCode !== undefined && disk?.takeWasFull() !== true)
        this.faults.push(`${name} ended by itself with ${machine.exitCode}; see ${name}.log`)
      await sleep(random.fraction() * awayMsMax)
    }
    disk?.makeRoom()
    machine.begin(0)
    machine.setClock(0)
    if (!(await machine.ready())) this.faults.push(`${name} does not start; see ${name}.log`)
  }

  /** Kills a server now and then. */
  async strike(name: string, server: Server): Promise<void> {
    const random = this.#random.fork(name)
    while (this.#isOn()) {
      await this.#pause(random.between(...strikeMs))
      if (!this.#isOn()) return
      await server.kill()
      this.counts.kill += 1
      await sleep(random.fraction() * awayMsMax)
      await server.start()
    }
  }

  async #live(machine: Machine, random: SeededRandom): Promise<void> {
    const isReady = await machine.ready()
    // Most lives are short. Some are long enough for others to come to rely on it.
    const endMs = machine.isMortal ? Date.now() + random.fraction() ** 2 * lifeMsMax : this.#calmMs
    while (isReady && this.#isOn() && Date.now() < endMs && machine.exitCode === undefined) {
      await this.#pause(random.fraction() * pauseMsMax)
      if (this.#isOn()) await this.#happen(machine, random)
    }
  }

  async #happen(machine: Machine, random: SeededRandom): Promise<void> {
    const { disk } = machine
    const hasDisk = disk !== undefined && !machine.isDown
    const kind = random.pick<EventKind>(hasDisk ? eventKinds.slice(1) : ['still', 'clock'])
    this.counts[kind] += 1
    if (kind === 'still') return await machine.stand(random.fraction() * stillMsMax)
    if (kind === 'clock') {
      machine.setClock(anyClockMs(random))
      await sleep(random.fraction() * clockOffMsMax)
      return machine.setClock(0)
    }
    disk?.fill()
    // Some die on the full disk, and begin again before there is room.
    const room = sleep(random.fraction() * fullMsMax).then(() => disk?.makeRoom())
    if (random.chance(1 / 2)) await room
  }

  #pause(ms: number): Promise<void> {
    return sleep(Math.max(0, Math.min(ms, this.#calmMs - Date.now() + 1)))
  }

  #isOn(): boolean {
    return Date.now() < this.#calmMs
  }
}

function anyClockMs(random: SeededRandom): number {
  return random.between(-clockMsMax, clockMsMax)
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}
