// Phones that train a network with their beacons, and beacons with an orchestrator. Phones wake up for minutes every
// few hours, the orchestrator loses its connections for as long, phones break and others come, and a beacon crashes
// in the middle of a round. The training has to go on and to learn. `npm run lab -- crowd` runs it with a thousand phones.

import { sleep } from '@myelin/base'
import {
  createNetwork,
  type Dataset,
  evaluate,
  generateDigits,
  networkFromWeights,
  SeededRandom,
  train,
} from '@myelin/learning'
import { joinSession, runBeacon, runSession } from '@myelin/learning/devices'
import { createAgent, type NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'
import { comeAndGo, hourMs, minuteMs, openOn, timeOf } from '../../../examples/phones/outages.ts'
import { beaconOptions, guestOptions } from '../../../examples/phones/phones.ts'
import { must, resultOf, type Scenario } from '../scenario.ts'

export interface CrowdOptions {
  readonly seed: number
  readonly phones: number
  readonly beacons: number
  readonly rounds: number
  readonly tell?: (line: string) => void
}

const shape = [784, 10]
const examplesPerPhone = 20
const awayMs = 2 * hourMs
/** How long a phone is awake at least. */
const visitMs = 5 * minuteMs
const roundMs = 5 * hourMs
const patienceMs = 2_000 * hourMs
/** The share of the phones that break, each at some time. As many others come. */
const churn = 0.1
const limits = { batteryMin: 0.3, memoryBytesMin: 2 ** 20, transferSecMax: 60 }
const device = { battery: 0.9, isCharging: false, memoryBytes: 2 ** 30, bandwidth: 2 ** 18 }
const test = generateDigits({ seed: 2, count: 500 })

export async function crowd(options: CrowdOptions) {
  const run = new Crowd(options)
  return await run.simulation.complete(run.live(), patienceMs, 'the training')
}

class Crowd {
  readonly simulation: Simulation
  readonly #options: CrowdOptions
  /** Ends the part that each running agent has in the session. */
  readonly #stops = new Map<string, () => void>()
  #orchestrator = ''
  readonly #beacons: NodeAgent[] = []
  /** The agents that run at the moment, by name. */
  readonly #awake = new Map<string, NodeAgent>()
  #isOver = false
  #phones = 0
  #updates = 0
  #broken = 0
  #crashes = 0

  constructor(options: CrowdOptions) {
    this.#options = options
    this.simulation = new Simulation({ seed: options.seed, link: { delayMs: 20, jitterMs: 10 } })
  }

  async live() {
    const { simulation } = this
    const { phones, beacons, rounds, tell } = this.#options
    for (let at = 0; at < beacons; at += 1) await this.#openBeacon(at)
    const doors = this.#beacons.map(({ addresses }) => addresses[0] ?? '')
    const orchestrator = await openOn(simulation, { name: 'orchestrator', relay: { use: doors } })
    this.#awake.set('orchestrator', orchestrator)
    this.#orchestrator = orchestrator.id
    for (const [at, beacon] of this.#beacons.entries()) {
      await this.#acquaint(orchestrator, beacon)
      this.#speakForPhones(beacon)
      comeAndGo(simulation, {
        name: 'orchestrator',
        beacon: nameOf(at),
        awayMs: hourMs / 2,
        tell: () => {},
      })
    }
    for (let at = 0; at < phones; at += 1) await this.#openPhone(at % beacons)
    tell?.(`${phones} phones have met their ${beacons} beacons`)
    this.#scheduleChurn()
    simulation.schedule(hourMs, () => void this.#crashBeacon(orchestrator))
    const { weights } = createNetwork(shape, new SeededRandom(1))
    const accuracyOf = (weights: Float32Array) =>
      evaluate(networkFromWeights(shape, weights), test).accuracy
    const before = accuracyOf(weights)
    const session = await runSession(orchestrator, {
      ...this.#roleOf(orchestrator),
      weights,
      config: { limits },
      targetParticipants: beacons,
      minParticipants: 1,
      maxRounds: rounds,
      roundTimeoutSec: roundMs / 1000,
      attemptsMax: 10,
    })
    const accuracy = accuracyOf(session.weights)
    const hours = simulation.nowMs / hourMs
    this.#isOver = true
    for (const stop of this.#stops.values()) stop()
    await Promise.all([...this.#awake.values()].map((agent) => agent.close({ drainMs: 0 })))
    const { status } = session
    const counts = { updates: this.#updates, broken: this.#broken, crashes: this.#crashes }
    return { accuracy, before, status, rounds: session.rounds, hours, ...counts }
  }

  async #openBeacon(at: number): Promise<NodeAgent> {
    const beacon = await openOn(this.simulation, { ...beaconOptions, name: nameOf(at) })
    this.#beacons[at] = beacon
    this.#awake.set(beacon.name, beacon)
    return beacon
  }

  #roleOf(agent: NodeAgent) {
    const stop = new AbortController()
    this.#stops.set(agent.name, () => stop.abort())
    const terms = { sessionId: 'crowd', patienceSec: patienceMs / 1000, signal: stop.signal }
    return { ...terms, ...timeOf(this.simulation, agent) }
  }

  #speakForPhones(beacon: NodeAgent): void {
    const { store } = this.simulation.host(beacon.name).ports
    const options = { ...this.#roleOf(beacon), coordinator: this.#orchestrator, store }
    runBeacon(beacon, options).catch(() => {})
  }

  async #openPhone(at: number): Promise<void> {
    const number = this.#phones
    this.#phones += 1
    const name = `phone-${number}`
    const phone = await this.#wake(name, at)
    await this.#acquaint(phone, this.#beacons[at]!)
    this.#train(phone, at, number)
    void this.#sleepAndWake(name, at, number)
  }

  async #wake(name: string, at: number): Promise<NodeAgent> {
    const door = this.#beacons[at]!.addresses[0] ?? ''
    // Without an address of its own, so that the beacon does not call it while it sleeps.
    const { ports } = this.simulation.host(name)
    const session = { timestampWindowMs: minuteMs }
    const phone = await createAgent({ ...guestOptions(name, door), ...ports, session })
    this.#awake.set(name, phone)
    return phone
  }

  /** A phone that falls asleep does not leave: its agent closes under it. */
  #train(phone: NodeAgent, at: number, number: number): void {
    joinSession(phone, {
      ...this.#roleOf(phone),
      coordinator: this.#beacons[at]!.id,
      device: () => device,
      train: (weights) => {
        this.#updates += 1
        return learnDigits(weights, number)
      },
    }).catch(() => {})
  }

  /** A phone that breaks does not wake up again, since its clock stands still. */
  async #sleepAndWake(name: string, at: number, number: number): Promise<void> {
    const random = this.simulation.random(`days/${name}`)
    const { clock } = this.simulation.host(name).ports
    while (!this.#isOver) {
      await this.#awake.get(name)?.close({ drainMs: 0 })
      this.#stops.get(name)?.()
      this.#awake.delete(name)
      await sleep(clock, random.exponential(awayMs))
      if (this.#isOver) return
      this.#train(await this.#wake(name, at), at, number)
      await sleep(clock, visitMs + random.exponential(visitMs))
    }
  }

  async #acquaint(guest: NodeAgent, beacon: NodeAgent): Promise<void> {
    for (const [of, other] of [
      [guest, beacon],
      [beacon, guest],
    ] as const)
      await of.trust.add({
        agent: other.id,
        name: other.name,
        roles: ['member'],
        source: 'manual',
        addedMs: 0,
      })
    // The guest may have called before it was trusted, and this call may have joined that one.
    const { clock } = this.simulation.host(guest.name).ports
    for (let attempt = 0; attempt < 10; attempt += 1) {
      const isThere = await guest.connect(beacon.id).then(
        () => true,
        () => false,
      )
      if (isThere) return
      await sleep(clock, minuteMs)
    }
    must(false, `${guest.name} cannot reach its beacon`, this.simulation)
  }

  #scheduleChurn(): void {
    const { phones, beacons, rounds } = this.#options
    const random = this.simulation.random('churn')
    for (let count = Math.round(churn * phones); count > 0; count -= 1) {
      const name = `phone-${random.between(0, phones - 1)}`
      this.simulation.schedule(random.between(0, (rounds * roundMs) / 2), () => {
        this.#broken += 1
        this.#crash(name)
        void this.#openPhone(this.#broken % beacons)
      })
    }
  }

  /** Its clock stands still from now on, so nothing may wait for it. */
  #crash(name: string): void {
    this.#stops.delete(name)
    this.#awake.delete(name)
    this.simulation.host(name).crash()
  }

  /** It is back an hour later, and begins its round again. */
  async #crashBeacon(orchestrator: NodeAgent): Promise<void> {
    this.#crashes += 1
    this.#crash(nameOf(0))
    await new Promise<void>((resolve) => void this.simulation.schedule(hourMs, resolve))
    const beacon = await this.#openBeacon(0)
    this.#speakForPhones(beacon)
    this.#options.tell?.('the beacon that had crashed is back')
    must(orchestrator.id !== beacon.id, 'two agents have one key', this.simulation)
  }
}

function nameOf(beacon: number): string {
  return `beacon-${beacon}`
}

/** A phone knows 20 digits of its own. */
function learnDigits(weights: Float32Array, phone: number) {
  const count = examplesPerPhone
  const data: Dataset = generateDigits({ seed: 1, count, start: phone * count })
  const network = networkFromWeights(shape, weights.slice())
  const random = new SeededRandom(3, phone)
  train(network, data, { epochs: 5, batchSize: 10, learningRate: 0.1, momentum: 0, random })
  return { weights: network.weights, examples: count }
}

export const crowdScenario: Scenario = {
  name: 'crowd',
  describes: 'phones and beacons that come and go train a network',
  seeds: 1,
  run: async (seed) => {
    const run = new Crowd({ seed, phones: 6, beacons: 2, rounds: 1 })
    const { simulation } = run
    const result = await simulation.complete(run.live(), patienceMs, 'the training')
    must(result.status === 'finished', `the session is ${result.status}`, simulation)
    must(result.accuracy > result.before + 0.1, `accuracy ${result.accuracy}`, simulation)
    const { updates, broken, crashes } = result
    return resultOf(simulation, { updates, broken, crashes })
  },
}
