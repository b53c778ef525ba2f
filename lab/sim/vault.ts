// Copies of a vault at agents whose network is cut for days, whose clocks jump, whose machines crash
// and are restored from old backups, and who delete what newer values have replaced. In the end all
// copies are equal, as a naive model says, and nothing that was confirmed is lost.

import { silentLogger } from '@myelin/base'
import { verifyEd25519 } from '@myelin/crypto'
import { type AgentId, AgentKeys } from '@myelin/identity'
import { type Host, type SeededRandom, Simulation } from '@myelin/testkit'
import { DataKeys, Exchange, entryValue, Vault, type VaultStore } from '@myelin/vault'
import { must, resultOf, type Scenario, Watch } from './scenario.ts'
import { VaultDisk } from './vault/disk.ts'
import { expectedEntries } from './vault/model.ts'

const names = ['founder', 'b', 'c', 'd'] as const
type Name = (typeof names)[number]

const hour = 3_600_000
const syncMsMean = 4
const changeMsMean = 20 * 60_000
const faultMsMean = 2 * hour
const requestMs = 5000
const keys = ['a', 'b', 'c', 'd', 'e', 'f']
const sums = ['x', 'y']

export const vaultScenario: Scenario = {
  name: 'vault',
  describes: 'copies of a vault become equal, and nothing that was confirmed is lost',
  seeds: 12,
  run: async (seed) => {
    const swarm = new Swarm(new Simulation({ seed, link: { delayMs: 20, jitterMs: 50 } }))
    await swarm.live()
    await swarm.settle()
    return resultOf(swarm.simulation, swarm.facts)
  },
}

type PlacedChange = ReturnType<Vault['replica']['entries']['changesIn']>[number]

interface Machine {
  readonly host: Host
  readonly vault: Vault
  readonly exchange: Exchange
  readonly store: VaultStore
}

/** A value that its writer knows to be on its disk. */
interface Confirmed {
  readonly key: string
  readonly number: number
  readonly by: Name
}

class Swarm {
  readonly simulation: Simulation
  readonly facts = {
    changes: 0,
    crashes: 0,
    restores: 0,
    partitions: 0,
    jumps: 0,
    forks: 0,
    cleaned: 0,
  }
  readonly #watch: Watch
  readonly #random: SeededRandom
  readonly #id: Uint8Array
  readonly #key: Uint8Array
  readonly #agents: ReadonlyMap<Name, AgentKeys>
  readonly #disks = new Map(names.map((name) => [name, new VaultDisk()]))
  readonly #machines = new Map<Name, Machine>()
  #confirmed: Confirmed[] = []
  /** Values that a copy has deleted, because it had newer ones. */
  readonly #replaced = new Set<unknown>()
  /** What copies had when they began to clean. */
  readonly #cleaning = new Map<Name, readonly unknown[]>()
  /** Checked signatures. All copies check the same ones. */
  readonly #genuine = new Set<string>()
  /** Decrypted changes. All copies have the same ones. */
  readonly #changes = new WeakMap<Uint8Array, readonly PlacedChange[]>()
  #numbers = 0
  #isOver = false

  constructor(simulation: Simulation) {
    this.simulation = simulation
    this.#watch = new Watch(simulation)
    this.#random = simulation.random('vault')
    this.#id = this.#random.fill(new Uint8Array(16))
    this.#key = this.#random.fill(new Uint8Array(32))
    this.#agents = new Map(names.map((name) => [name, AgentKeys.generate(this.#random)]))
    for (const name of names) this.#start(name, false)
  }

  /** A few days in which everything goes wrong. */
  async live(): Promise<void> {
    const { vault } = this.#machines.get('founder') as Machine
    for (const [name, { agent }] of this.#agents)
      if (name !== 'founder') void vault.permit(agent, [{ may: ['read', 'write'] }])
    await this.simulation.advance(60_000)
    this.#repeat(changeMsMean / names.length, () => this.#change(this.#random.pick(names)))
    this.#repeat(faultMsMean, () => this.#fault())
    await this.simulation.advance(this.#random.between(24, 96) * hour)
    for (const name of names) void this.#clean(name)
    this.#isOver = true
    this.#watch.check()
  }

  /** Everything is there again, and all clocks go right. */
  async settle(): Promise<void> {
    const { simulation } = this
    simulation.network.healAll()
    for (const name of names) {
      this.#start(name, false)
      this.#machines.get(name)?.host.skew(simulation.wallMs - this.#wallMs(name))
    }
    // Agents whose clock was wrong notice it within an hour.
    await simulation.advance(hour)
    const endMs = simulation.nowMs + 24 * hour
    while (!this.#areEqual()) {
      if (simulation.nowMs > endMs) {
        for (const name of names) this.#tell(name)
        must(false, 'the copies stay different', simulation)
      }
      await simulation.advance(60_000)
      this.#watch.check()
    }
    for (const name of names) this.#compareWithModel(name)
    this.#requireConfirmed()
  }

  /** Where the logs end at a copy, for the trace of a failure. */
  #tell(name: Name): void {
    const { vault } = this.#machines.get(name) as Machine
    for (const { writer, instance, seq, id } of vault.replica.logs.heads()) {
      const by = names.find((one) => isEqual(this.#agents.get(one)?.publicKey, writer))
      const [log, end] = [instance, id].map((bytes) => Buffer.from(bytes).toString('hex', 0, 4))
      this.simulation.trace.add(
        this.simulation.nowMs,
        name,
        'has',
        seq,
        'of',
        `${by}/${log}`,
        end ?? '',
      )
    }
  }

  #wallMs(name: Name): number {
    return (this.#machines.get(name) as Machine).host.clock.wallMs()
  }

  #areEqual(): boolean {
    const copies = names.map((name) => (this.#machines.get(name) as Machine).vault.replica)
    return copies.every((one) =>
      copies.every((other) => one.lackedBy(other.logs.heads(), { limit: 1 }).length === 0),
    )
  }

  #compareWithModel(name: Name): void {
    const { vault, store } = this.#machines.get(name) as Machine
    const idOf = (place: number) => (store.batch(place) as { readonly id: Uint8Array }).id
    const expected = expectedEntries(vault, idOf, (change) => entryValue([change]))
    for (const key of [...keys, ...sums]) {
      const [is, should] = [vault.get(key), expected.get(key)]
      must(is === should, `${key} is ${is} at ${name}, not ${should}`, this.simulation)
    }
  }

  #requireConfirmed(): void {
    const there = new Set([...this.#numbersAt('founder'), ...names.flatMap(this.#early)])
    for (const { number, key, by } of this.#confirmed)
      must(
        there.has(number) || this.#replaced.has(number),
        `${number} at ${key}, which ${by} had confirmed, is lost`,
        this.simulation,
      )
  }

  /** What a writer has dated in the future, and forgotten with a restored backup, waits at others. */
  readonly #early = (name: Name): readonly unknown[] => {
    const { vault } = this.#machines.get(name) as Machine
    const changes = keys.flatMap((key) => vault.history(key))
    return changes
      .filter(({ atMs }) => atMs > this.simulation.wallMs + 60_000)
      .map((one) => one.value)
  }

  #repeat(msMean: number, run: () => void): void {
    this.simulation.schedule(this.#random.exponential(msMean), () => {
      if (this.#isOver) return
      run()
      this.#repeat(msMean, run)
    })
  }

  #change(name: Name): void {
    const { vault, host } = this.#machines.get(name) as Machine
    const { agent } = this.#agents.get(name) as AgentKeys
    if (!host.isUp || !vault.may(agent, 'write')) return
    const random = this.#random
    this.facts.changes += 1
    if (random.chance(0.3)) {
      void vault.add(random.pick(sums), random.between(1, 9)).catch(() => {})
      return
    }
    const key = random.pick(keys)
    this.#numbers += 1
    const number = this.#numbers
    vault.set(key, number).then(
      () => void this.#confirmed.push({ key, number, by: name }),
      () => {},
    )
  }

  #fault(): void {
    const random = this.#random
    const name = random.pick(names)
    const machine = this.#machines.get(name) as Machine
    const { network } = this.simulation
    const later = (run: () => void) =>
      void this.simulation.schedule(random.between(1, 24) * hour, () => this.#isOver || run())
    random.pick([
      () => {
        if (!machine.host.isUp) return
        this.facts.crashes += 1
        this.#stop(name)
        this.#disks.get(name)?.restore()
        later(() => this.#start(name, false))
      },
      () => {
        if (!machine.host.isUp) return
        this.facts.restores += 1
        this.#stop(name)
        this.#restoreBackup(name)
      },
      () => void this.#clean(name),
      () => {
        this.facts.partitions += 1
        for (const other of names) if (other !== name) network.partition(name, other)
        later(() => network.healAll())
      },
      () => {
        this.facts.jumps += 1
        const jumpMs = random.pick([-hour, -60_000, 30_000, hour, 365 * 24 * hour])
        machine.host.skew(jumpMs)
        later(() => machine.host.isUp && machine.host.skew(-jumpMs))
      },
    ])()
  }

  async #clean(name: Name): Promise<void> {
    const { vault, host } = this.#machines.get(name) as Machine
    // With a clock that is a year ahead, everything would be old.
    const isAstray = host.clock.wallMs() > this.simulation.wallMs + 2 * hour
    if (!host.isUp || isAstray) return
    this.#cleaning.set(name, this.#numbersAt(name))
    const { batches, removed } = await vault.clean(this.#random.between(30, 40) * hour)
    this.facts.cleaned += batches + removed
    this.#cleaned(name)
  }

  /** Notes what a copy has deleted, also when it crashes in between. */
  #cleaned(name: Name): void {
    const after = new Set(this.#numbersAt(name))
    for (const number of this.#cleaning.get(name) ?? [])
      if (!after.has(number)) this.#replaced.add(number)
    this.#cleaning.delete(name)
  }

  /** What nobody else had is lost with the disk. The agent may not notice that its file is old. */
  #restoreBackup(name: Name): void {
    const disk = this.#disks.get(name) as VaultDisk
    const to = disk.backup(this.#random.fraction())
    disk.restore(to)
    this.#start(name, this.#random.chance(0.5))
    const there = new Set(names.flatMap((other) => this.#numbersAt(other)))
    this.#confirmed = this.#confirmed.filter(
      ({ number }) => there.has(number) || this.#replaced.has(number),
    )
  }

  #numbersAt(name: Name): readonly unknown[] {
    const { vault, host, store } = this.#machines.get(name) as Machine
    const places = host.isUp ? Array.from({ length: store.size }, (_, i) => i + 1) : []
    return places.flatMap((place) => {
      const content = store.batch(place)?.content
      if (content === undefined) return []
      const { entries } = vault.replica
      const changes = this.#changes.get(content) ?? entries.changesIn(place, place)
      this.#changes.set(content, changes)
      const counting = changes.filter((one) =>
        vault.replica.verdicts.counts({ ...one, cell: { ...one.cell, place } }),
      )
      return counting.flatMap((one) => (one.kind === 'set' ? [entryValue([one])] : []))
    })
  }

  #stop(name: Name): void {
    const { host, exchange } = this.#machines.get(name) as Machine
    this.#cleaned(name)
    host.crash()
    void exchange[Symbol.asyncDispose]()
  }

  #start(name: Name, isCopy: boolean): void {
    if (this.#machines.get(name)?.host.isUp === true) return
    const host = this.simulation.host(name)
    const agent = this.#agents.get(name) as AgentKeys
    const { clock, random } = host.ports
    const store = (this.#disks.get(name) as VaultDisk).open(() => this.#sync(name, host), isCopy)
    const parts = {
      store,
      clock,
      random,
      keys: new DataKeys([[1, this.#key]]),
      keepKeys: () => {},
    }
    const vault = new Vault({
      ...parts,
      id: this.#id,
      founder: (this.#agents.get('founder') as AgentKeys).agent,
      signer: {
        agent: agent.agent,
        publicKey: agent.publicKey,
        sign: (bytes) => agent.sign(bytes),
      },
    })
    vault.watch(({ taken }) => {
      if (taken.isFork) this.facts.forks += 1
    })
    const exchange = new Exchange({
      ...parts,
      vault,
      vaultId: this.#id,
      // Threads would make the order of events random.
      verify: async (key, message, signature) => {
        const proof = Buffer.concat([key, message, signature]).toString('latin1')
        if (!this.#genuine.has(proof) && !verifyEd25519(key, message, signature)) return false
        this.#genuine.add(proof)
        return true
      },
      self: agent.agent,
      network: this.#network(name, host),
      logger: {
        ...silentLogger,
        log: (level, event, fields) => {
          if (level !== 'warn') return
          this.simulation.trace.add(this.simulation.nowMs, name, event, String(fields?.fault ?? ''))
        },
      },
    })
    this.#machines.set(name, { host, vault, exchange, store })
  }

  async #sync(name: Name, host: Host): Promise<void> {
    const disk = this.#disks.get(name) as VaultDisk
    const { written } = disk
    await this.#after(this.#random.exponential(syncMsMean))
    if (!host.isUp) return await new Promise(() => {})
    disk.sync(written)
  }

  #network(from: Name, host: Host): ConstructorParameters<typeof Exchange>[0]['network'] {
    const nameOf = (agent: AgentId) =>
      names.find((name) => this.#agents.get(name)?.agent === agent) as Name
    const self = (this.#agents.get(from) as AgentKeys).agent
    const carry = (a: Name, b: Name, run: () => void) =>
      void this.simulation.network.carry(a, b, run)
    const reach = (to: AgentId, run: (machine: Machine) => void) =>
      carry(from, nameOf(to), () => {
        const machine = this.#machines.get(nameOf(to)) as Machine
        if (machine.host.isUp) run(machine)
      })
    return {
      request: (to, parcel) =>
        new Promise((resolve, reject) => {
          void this.#after(requestMs).then(() => reject(new Error('no answer')))
          reach(to, ({ exchange }) => {
            void exchange.receive(self, parcel).then((answer) =>
              carry(nameOf(to), from, () => {
                if (host.isUp) resolve(answer)
              }),
            )
          })
        }),
      tell: (to, parcel) => reach(to, ({ exchange }) => void exchange.hear(self, parcel)),
      post: () => new Promise(() => {}),
      connected: () => [],
      isConnected: (to) => this.#machines.get(nameOf(to))?.host.isUp === true,
    }
  }

  #after(ms: number): Promise<void> {
    return new Promise((resolve) => void this.simulation.schedule(ms, resolve))
  }
}

function isEqual(a: Uint8Array | undefined, b: Uint8Array): boolean {
  return a !== undefined && Buffer.compare(a, b) === 0
}
