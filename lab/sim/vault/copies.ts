// Four copies of a vault whose agents write, meet, go astray, crash and return from old backups, one step
// after the other. Without a network in between, a history takes milliseconds.

import { AgentKeys } from '@myelin/identity'
import type { SeededRandom, Simulation } from '@myelin/testkit'
import { entryValue, type StoredBatch } from '@myelin/vault'
import { must } from '../scenario.ts'
import { type Copy, firstKeys, openCopy } from './copy.ts'
import { VaultDisk } from './disk.ts'
import { expectedEntries } from './model.ts'

export const hour = 3_600_000
const copiesCount = 4
const keys = ['a', 'b', 'c']
const sum = 'sum'
/** Everyone meets everyone within the age of what is cleaned. */
const awayMsMax = 20 * hour
const roundsMax = 12

export type Step =
  | { readonly kind: 'set'; readonly at: number; readonly key: string; readonly waitMs: number }
  | { readonly kind: 'add'; readonly at: number; readonly amount: number; readonly waitMs: number }
  | { readonly kind: 'meet'; readonly at: number; readonly other: number }
  | { readonly kind: 'skew'; readonly at: number; readonly ms: number }
  /** `part` says how much of everything that was written is in the backup. */
  | {
      readonly kind: 'restore'
      readonly at: number
      readonly part: number
      readonly isCopy: boolean
    }
  | { readonly kind: 'clean'; readonly at: number; readonly ageMs: number }
  | { readonly kind: 'wait'; readonly ms: number }

export function randomSteps(random: SeededRandom, count: number): readonly Step[] {
  const kinds = ['set', 'set', 'set', 'add', 'meet', 'meet', 'meet', 'meet'] as const
  const rare = ['skew', 'restore', 'clean', 'wait'] as const
  return Array.from({ length: count }, (): Step => {
    const at = random.between(0, copiesCount - 1)
    const kind = random.chance(0.7) ? random.pick(kinds) : random.pick(rare)
    const waitMs = random.between(0, 30) * 60_000
    if (kind === 'set') return { kind, at, key: random.pick(keys), waitMs }
    if (kind === 'add') return { kind, at, amount: random.between(1, 9), waitMs }
    if (kind === 'meet') return { kind, at, other: random.between(0, copiesCount - 1) }
    if (kind === 'skew') return { kind, at, ms: random.pick([0, 0, -hour, hour, 365 * 24 * hour]) }
    if (kind === 'restore') {
      const part = 1 - random.fraction() ** 2
      return { kind, at, part, isCopy: random.chance(0.5) }
    }
    // Only the founder can remove whole batches.
    const cleaner = random.chance(0.6) ? 0 : at
    if (kind === 'clean') return { kind, at: cleaner, ageMs: random.between(30, 40) * hour }
    return { kind, ms: random.between(1, 24) * hour }
  })
}

export class Copies {
  readonly facts = { changes: 0, restores: 0, skews: 0, cleaned: 0 }
  readonly #simulation: Simulation
  readonly #random: SeededRandom
  readonly #agents: readonly AgentKeys[]
  readonly #disks = Array.from({ length: copiesCount }, () => new VaultDisk())
  readonly #copies: Copy[] = []
  readonly #skews: number[] = Array(copiesCount).fill(0)
  readonly #replaced = new Set<unknown>()
  #confirmed: readonly number[] = []
  #numbers = 0
  #metMs = 0

  constructor(simulation: Simulation) {
    this.#simulation = simulation
    this.#random = simulation.random('copies')
    this.#agents = this.#disks.map(() => AgentKeys.generate(this.#random))
    for (const at of this.#disks.keys()) this.#open(at, false)
  }

  async found(): Promise<void> {
    const [founder] = this.#copies as [Copy]
    for (const { agent } of this.#agents.slice(1))
      await founder.vault.permit(agent, [{ may: ['read', 'write'] }])
    await this.#meetAll()
  }

  async take(step: Step): Promise<void> {
    if (step.kind === 'wait') return await this.#wait(step.ms)
    const { vault } = this.#copies[step.at] as Copy
    if (step.kind === 'set' || step.kind === 'add') {
      await this.#wait(step.waitMs)
      await this.#change(step)
    } else if (step.kind === 'meet') await this.#meet(step.at, step.other)
    else if (step.kind === 'skew') {
      this.facts.skews += 1
      this.#skews[step.at] = step.ms
      vault.checkClock()
    } else if (step.kind === 'restore') this.#restore(step)
    else await this.#clean(step.at, step.ageMs)
  }

  /** All clocks go right, and all agents meet, until their copies are equal. */
  async settle(): Promise<void> {
    this.#skews.fill(0)
    for (let round = 0; round < roundsMax && (round < 2 || !this.#areEqual()); round += 1) {
      for (const { vault } of this.#copies) vault.checkClock()
      await this.#wait(hour)
      await this.#meetAll()
    }
    must(this.#areEqual(), 'the copies stay different', this.#simulation)
    for (const copy of this.#copies) this.#compareWithModel(copy)
    const settled = this.#copies.filter((copy) => !this.#hasEarly(copy))
    const views = settled.map(({ vault }) => [...keys, sum].map((key) => vault.get(key)).join())
    must(new Set(views).size <= 1, `entries differ: ${views.join(' or ')}`, this.#simulation)
    const there = new Set(this.#copies.flatMap((copy) => this.#numbersAt(copy)))
    for (const number of this.#confirmed)
      must(
        there.has(number) || this.#replaced.has(number),
        `${number}, which was confirmed, is lost`,
        this.#simulation,
      )
  }

  async #wait(ms: number): Promise<void> {
    this.#simulation.advanceAtOnce(ms)
    if (this.#simulation.nowMs - this.#metMs > awayMsMax) await this.#meetAll()
  }

  async #meetAll(): Promise<void> {
    this.#metMs = this.#simulation.nowMs
    for (const { vault } of this.#copies) vault.checkClock()
    for (const _round of [1, 2])
      for (const at of this.#copies.keys())
        for (const other of this.#copies.keys()) await this.#meet(at, other)
  }

  async #meet(at: number, other: number): Promise<void> {
    const { agent } = this.#agents[other] as AgentKeys
    if (at !== other) await (this.#copies[at] as Copy).exchange.compare(agent)
  }

  async #change(step: Step & { readonly kind: 'set' | 'add' }): Promise<void> {
    const { vault } = this.#copies[step.at] as Copy
    // A founder whose backup is from before its permits, for example.
    if (!vault.may((this.#agents[step.at] as AgentKeys).agent, 'write')) return
    this.facts.changes += 1
    if (step.kind === 'add') return await vault.add(sum, step.amount)
    this.#numbers += 1
    const number = this.#numbers
    await vault.set(step.key, number)
    this.#confirmed = [...this.#confirmed, number]
  }

  /** What nobody else had is lost with the disk. */
  #restore({ at, part, isCopy }: Step & { readonly kind: 'restore' }): void {
    this.facts.restores += 1
    const disk = this.#disks[at] as VaultDisk
    disk.restore(disk.backup(part))
    this.#open(at, isCopy)
    const there = new Set(this.#copies.flatMap((copy) => this.#numbersAt(copy, this.#isWithdrawn)))
    this.#confirmed = this.#confirmed.filter((one) => there.has(one) || this.#replaced.has(one))
  }

  /** By what any copy knows. What its writer has written again in its place may be lost with a disk. */
  readonly #isWithdrawn = ({ vault, store }: Copy, place: number): boolean => {
    const { log, id } = store.batch(place) as StoredBatch
    const named = vault.replica.logs.byNumber(log)
    return this.#copies.some(({ vault: { replica } }) => {
      const there = replica.logs.find(named)
      return there !== undefined && replica.logs.isWithdrawn(there.number, id)
    })
  }

  async #clean(at: number, ageMs: number): Promise<void> {
    // With a clock that is a year ahead, everything would be old.
    if ((this.#skews[at] as number) > hour) return
    const copy = this.#copies[at] as Copy
    const before = this.#numbersAt(copy)
    const { batches, removed } = await copy.vault.clean(ageMs)
    this.facts.cleaned += batches + removed
    const after = new Set(this.#numbersAt(copy))
    for (const number of before) if (!after.has(number)) this.#replaced.add(number)
  }

  /** What a writer has dated in the future, and lost with its disk, waits at others. */
  #hasEarly({ vault }: Copy): boolean {
    const changes = [...keys, sum].flatMap((key) => vault.history(key))
    return changes.some(({ atMs }) => atMs > this.#simulation.wallMs + 60_000)
  }

  #numbersAt(copy: Copy, isLeftOut?: (copy: Copy, place: number) => boolean): readonly unknown[] {
    const { replica } = copy.vault
    const counting = replica.entries
      .changesIn(1, copy.store.size)
      .filter((one) => one.kind === 'set' && replica.verdicts.counts(one))
      .filter(({ cell }) => isLeftOut?.(copy, cell.place) !== true)
    return counting.map((one) => entryValue([one]))
  }

  #areEqual(): boolean {
    const replicas = this.#copies.map(({ vault }) => vault.replica)
    return replicas.every((one) =>
      replicas.every((other) => one.lackedBy(other.logs.heads(), { limit: 1 }).length === 0),
    )
  }

  #compareWithModel({ vault, store }: Copy): void {
    const idOf = (place: number) => (store.batch(place) as { readonly id: Uint8Array }).id
    const expected = expectedEntries(vault, idOf, (change) => entryValue([change]))
    for (const key of [...keys, sum]) {
      const [is, should] = [vault.get(key), expected.get(key)]
      must(is === should, `${key} is ${is}, not ${should}`, this.#simulation)
    }
  }

  #open(at: number, isCopy: boolean): void {
    const self = this.#agents[at] as AgentKeys
    this.#copies[at] = openCopy({
      simulation: this.#simulation,
      random: this.#random,
      self,
      founder: (this.#agents[0] as AgentKeys).agent,
      store: (this.#disks[at] as VaultDisk).open(async () => {}, isCopy),
      keys: firstKeys(),
      skewMs: () => this.#skews[at] as number,
      network: {
        request: (to, parcel) => {
          const other = this.#agents.findIndex((one) => one.agent === to)
          return (this.#copies[other] as Copy).exchange.receive(self.agent, parcel)
        },
      },
    })
  }
}
