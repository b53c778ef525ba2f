// A PBFT cluster in which as many members lie as it tolerates, while the honest ones lose their power and the network
// loses, repeats, reorders and holds back messages. Meanwhile members leave and others take their place. First nothing that
// was decided may change. Then the honest members are connected, and they have to decide whatever their clients ask for.

import type { PbftMessage, PbftOptions } from '@myelin/consensus'
import { type SeededRandom, Simulation } from '@myelin/testkit'
import { Faults } from './faults.ts'
import { Ledger } from './pbft/ledger.ts'
import { PbftLiar } from './pbft/liar.ts'
import { type PbftMachine, pbftMachine } from './pbft/machine.ts'
import { Plot } from './pbft/plot.ts'
import { poorLink } from './poor-link.ts'
import { must, resultOf, type Scenario } from './scenario.ts'

/** After these, a member must not forget what it has said. */
const promises: ReadonlySet<string> = new Set(['prepare', 'commit', 'view-change'])
const clientMsMean = 150
const faultMsMean = 800
const plotMsMean = 1_000
const changeMsMean = 1_500
/** How long connected members may take. Their patience has doubled with each view that failed. */
const recoveryMs = 300_000
/** Requests that they have to execute at the end. */
const requestsWanted = 5
/** Honest nodes that can become members. */
const candidates = ['x', 'y']

export const pbftScenario: Scenario = {
  name: 'pbft',
  describes: 'what honest members have decided stays, whatever the others say, and they go on',
  seeds: 15,
  freshSeeds: 10,
  run: async (seed) => runPbft(seed),
}

/** `liars` is how many members lie beyond those that the cluster tolerates. */
export function runPbft(seed: number, { moreLiars = 0 } = {}) {
  const cluster = new Cluster(new Simulation({ seed }), moreLiars)
  cluster.breakThings()
  cluster.recover()
  return resultOf(cluster.simulation, cluster.facts)
}

class Cluster {
  readonly simulation: Simulation
  readonly #random: SeededRandom
  readonly #ledger: Ledger
  readonly #machines = new Map<string, PbftMachine>()
  readonly #liars = new Map<string, PbftLiar>()
  readonly #plot: Plot
  readonly #counts = {
    powerCuts: 0,
    partitions: 0,
    clogs: 0,
    badLinks: 0,
    lostMessages: 0,
    wishes: 0,
  }
  /** How often a member loses its power just after it has voted. */
  readonly #crashChance: number
  readonly #founders: readonly string[]
  readonly #names: readonly string[]
  /** The members that honest ones want. */
  #wanted: readonly string[]
  readonly #faults: Faults
  #asked = 0

  constructor(simulation: Simulation, moreLiars: number) {
    this.simulation = simulation
    this.#random = simulation.random('pbft')
    this.#ledger = new Ledger(simulation)
    const random = this.#random
    this.#crashChance = random.pick([0, 0, 0.01, 0.05])
    const tolerated = random.pick([1, 1, 1, 2])
    const members = ['a', 'b', 'c', 'd', 'e', 'f', 'g'].slice(0, 3 * tolerated + 1)
    const names = [...members, ...candidates]
    this.#founders = members
    this.#names = names
    this.#faults = new Faults(simulation, random, names)
    this.#wanted = members
    this.#plot = new Plot(names, simulation.random('plot'))
    const first = random.between(0, members.length - 1)
    const isLiar = (place: number) =>
      (place - first + members.length) % members.length < tolerated + moreLiars
    const options = this.#options()
    for (const [place, id] of names.entries()) {
      const parts = {
        id,
        members,
        names,
        options,
        simulation,
        ledger: this.#ledger,
        post: (to: string, message: PbftMessage, side?: number) =>
          this.#carry(id, to, message, side),
      }
      if (members.includes(id) && isLiar(place)) this.#liars.set(id, new PbftLiar(parts))
      else this.#machines.set(id, pbftMachine(parts))
    }
    for (const machine of this.#machines.values()) machine.start()
  }

  get facts(): Readonly<Record<string, number>> {
    const machines = [...this.#machines.values()]
    return {
      batches: this.#ledger.batches,
      effects: this.#ledger.effects,
      views: Math.max(...machines.map(({ node }) => node?.view ?? 0)),
      checkpoints: Math.max(...machines.map(({ node }) => node?.stable ?? 0)),
      liars: this.#liars.size,
      lies: [...this.#liars.values()].reduce((sum, { told }) => sum + told, 0),
      epochs: Math.max(...machines.map(({ node }) => node?.epoch ?? 0)),
      accused: new Set(machines.flatMap(({ accused }) => [...accused])).size,
      ...this.#counts,
    }
  }

  /** The safety phase: faults, lies and clients at the same time. */
  breakThings(): void {
    this.#worsenLinks()
    this.#faults.repeat(clientMsMean, () =>
      this.#ask(this.#random.pick([...this.#machines.values()])),
    )
    this.#faults.repeat(faultMsMean, () => this.#fault())
    this.#faults.repeat(plotMsMean, () => this.#plot.change())
    if (this.#random.chance(0.7)) this.#faults.repeat(changeMsMean, () => this.#changeMembers())
    for (let left = this.#random.between(5, 15); left > 0; left -= 1) this.#advance(1_000)
    this.#faults.isOver = true
  }

  /** The liveness phase: the honest members are there and connected. The others go on lying. */
  recover(): void {
    const { simulation } = this
    const { network } = simulation
    network.healAll()
    this.#faults.setLinks(() => ({ delayMs: 5, jitterMs: 5, loss: 0.01 }))
    const machines = [...this.#machines.values()]
    for (const machine of machines) machine.start()
    const endMs = simulation.nowMs + recoveryMs
    const ask = () => {
      const machine = this.#random.pick(this.#members)
      return { machine, command: this.#ask(machine) }
    }
    let wanted = Array.from({ length: requestsWanted }, ask)
    const isDone = () => {
      const executed = this.#members.map(({ node }) => node?.executed)
      const hasEffect = wanted.every(({ command }) => this.#ledger.hasEffect(command))
      return hasEffect && new Set(executed).size === 1
    }
    while (!isDone()) {
      if (simulation.nowMs > endMs) {
        for (const machine of machines) simulation.trace.add(simulation.nowMs, `${machine}`)
        must(false, 'liveness: honest members decide nothing', simulation)
      }
      this.#advance(500)
      // Requests of members that have left meanwhile count no more.
      wanted = wanted.map((one) => (this.#members.includes(one.machine) ? one : ask()))
    }
  }

  /** The members, as far as the cluster has come. */
  get #memberNames(): readonly string[] {
    const machines = [...this.#machines.values()]
    const epochs = machines.map(({ node }) => node?.epoch ?? 0)
    return machines[epochs.indexOf(Math.max(...epochs))]?.node?.members ?? this.#founders
  }

  get #members(): readonly PbftMachine[] {
    const names = this.#memberNames
    return [...this.#machines.values()].filter(({ id }) => names.includes(id))
  }

  /** Honest members want members of which few enough lie. Not all of them ask for that at once. */
  #changeMembers(): void {
    const random = this.#random
    const liars = (names: readonly string[]) => names.filter((id) => this.#liars.has(id)).length
    if (random.chance(0.5)) {
      const members = this.#memberNames
      const leaving = random.pick([undefined, ...members])
      const wanted = this.#names.filter((id) => {
        return id !== leaving && (members.includes(id) || random.chance(0.5))
      })
      const isSafe = liars(wanted) <= Math.floor((wanted.length - 1) / 3)
      if (wanted.length >= 4 && isSafe) this.#wanted = wanted
    }
    this.#counts.wishes += 1
    for (const machine of this.#members)
      if (random.chance(0.7)) machine.act((node) => node.proposeMembers(this.#wanted))
  }

  #advance(ms: number): void {
    this.simulation.advanceAtOnce(ms)
    this.#ledger.check()
    for (const { id, accused } of this.#machines.values())
      for (const one of accused)
        must(this.#liars.has(one), `proof: ${id} accuses ${one}, which is honest`, this.simulation)
  }

  /** `side` is the story of a liar, which only liars and those hear that are to believe it. */
  #carry(from: string, to: string, message: PbftMessage, side = this.#plot.sideOf(from)): void {
    const liar = this.#liars.get(to)
    if (this.#liars.has(from) && liar === undefined && this.#plot.sideOf(to) !== side) return
    const copies = this.simulation.network.carry(from, to, () => {
      if (liar !== undefined) liar.receive(from, message, side)
      else this.#machines.get(to)?.receive(from, message)
    })
    if (copies === 0) this.#counts.lostMessages += 1
    if (
      promises.has(message.kind) &&
      !this.#faults.isOver &&
      this.#random.chance(this.#crashChance)
    )
      this.#crash(from, 50)
  }

  #crash(id: string, forMs: number): void {
    const machine = this.#machines.get(id)
    if (machine?.node === undefined) return
    this.#counts.powerCuts += 1
    if (this.#random.chance(0.5)) this.#plot.turn(id)
    this.simulation.schedule(0, () => machine.crash())
    this.simulation.schedule(forMs, () => machine.start())
  }

  #options(): Partial<PbftOptions> {
    const random = this.#random
    const checkpointEvery = random.pick([3, 10])
    return {
      checkpointEvery,
      window: checkpointEvery * random.pick([2, 3]),
      openMax: random.pick([1, 4]),
      batchRequestsMax: random.pick([1, 3, 100]),
      viewTimeoutTicks: random.pick([8, 20]),
      statusTicks: random.pick([2, 5]),
    }
  }

  #ask(machine: PbftMachine): Uint8Array {
    this.#asked += 1
    const command = new Uint8Array(4)
    new DataView(command.buffer).setUint32(0, this.#asked)
    this.#ledger.sent(command)
    machine.act((node) => node.propose(command))
    return command
  }

  #fault(): void {
    const random = this.#random
    const { network } = this.simulation
    const machines = [...this.#machines.values()]
    const names = this.#names
    const forMs = random.pick([50, 500, 3_000])
    random.pick([
      () => {
        for (const { id } of random.chance(0.2) ? machines : [random.pick(machines)])
          this.#crash(id, forMs)
      },
      () => {
        this.#counts.partitions += 1
        const side = names.filter(() => random.chance(0.4))
        this.#faults.partition(side, forMs)
      },
      () => {
        this.#counts.clogs += 1
        network.clog(random.pick(names), random.pick(names), forMs)
      },
      () => this.#worsenLinks(),
    ])()
  }

  #worsenLinks(): void {
    this.#counts.badLinks += 1
    this.#faults.setLinks(() => poorLink(this.#random))
  }
}
