// Plays the steps of a history, and records what was confirmed.

import { setImmediate } from 'node:timers/promises'
import type { Simulation } from '@myelin/testkit'
import { DataKeys, VaultError, type VaultRule } from '@myelin/vault'
import { must } from '../scenario.ts'
import { hour } from '../vault/copies.ts'
import { firstKeys } from '../vault/copy.ts'
import { Erasures } from './erasures.ts'
import { Ledger } from './ledger.ts'
import { Lock } from './lock.ts'
import { Outcome, resetUnit } from './outcome.ts'
import {
  agentsCount,
  carrier,
  counterKey,
  documentKey,
  type Edit,
  prefix,
  type Right,
  type Step,
} from './steps.ts'
import { type Member, Team } from './team.ts'
import { requireEqual } from './views.ts'

const rulesOf: Record<Right, readonly VaultRule[]> = {
  none: [],
  prefix: [{ may: ['read'] }, { may: ['write'], prefix }],
  write: [{ may: ['read', 'write'] }],
  own: [{ may: ['own'] }],
}
const roundsMax = 8
/** What the test suite has to see. The other facts count open faults of the product. */
const expectedFacts = [
  'writes',
  'refused',
  'snapshots',
  'updatesKept',
  'rewritten',
  'concurrent',
  'revoked',
  'lockedSteps',
  'locksAwaited',
  'locksGivenUp',
  'lostLocks',
  'restrictions',
  'recoveries',
  'ownersRemoved',
  'handovers',
  'newcomers',
  'valuesCleaned',
  'changesErased',
  'deletionsErased',
]

export class History {
  readonly facts: Record<string, number> = Object.fromEntries(
    expectedFacts.map((fact) => [fact, 0]),
  )
  readonly #simulation: Simulation
  readonly #ledger = new Ledger()
  readonly #team: Team
  readonly #erasures: Erasures
  readonly #lock: Lock
  #values = 0
  #amount = 1
  #taken = 0

  constructor(simulation: Simulation) {
    this.#simulation = simulation
    this.#team = new Team(simulation, (member, news) => {
      this.#taken += 1
      this.#ledger.took(member, news)
    })
    this.#erasures = new Erasures(this.#parts)
    this.#lock = new Lock(this.#parts)
  }

  get #parts() {
    return {
      ledger: this.#ledger,
      team: this.#team,
      must: (condition: boolean, what: string) => must(condition, what, this.#simulation),
      count: (fact: string) => this.#count(fact),
    }
  }

  async found(): Promise<void> {
    const founder = this.#team.join(0, firstKeys())
    for (let at = 1; at <= carrier; at += 1) await this.#permit(founder, at, 'write')
    for (let at = 1; at <= carrier; at += 1) await this.#team.meet(0, at)
  }

  async take(step: Step): Promise<void> {
    this.#simulation.advanceAtOnce(step.kind === 'wait' ? step.ms : 100_000)
    const member = this.#team.at(step.at)
    if (member === undefined) return
    const reach = 'reach' in step ? step.reach : step.kind === 'meet' ? [step.other] : []
    await this.#team
      .connected(step.at, reach, () => this.#play(member, step))
      .catch((error) => {
        const isRefusal = error instanceof VaultError && /FORBIDDEN|UNKNOWN/.test(error.code)
        if (!isRefusal) throw error
        this.#count('refused')
      })
    this.#ledger.reading = undefined
    this.#erasures.requireHidden()
  }

  /** All clocks go right and all agents meet. Then the members clean, and a newcomer joins. */
  async end(): Promise<void> {
    const team = this.#team
    team.skewsMs.fill(0)
    await this.#meetAll()
    this.#simulation.advanceAtOnce(100 * hour)
    await this.#meetAll()
    const members = this.#remaining()
    await this.#settleDisputes(members)
    const readers = members.filter(({ at }) => at !== carrier)
    const outcome = new Outcome(this.#parts, readers)
    await requireEqual(members, { ...this.#parts, lost: outcome.lostKeys })
    outcome.verify()
    for (const member of members) await this.#erasures.clean(member, 1e6 * hour)
    const owner = readers.find(({ vault, agent }) => vault.owners().includes(agent))
    must(owner !== undefined, 'the vault has no owner', this.#simulation)
    await this.#permit(owner, agentsCount, 'write')
    await team.meet(agentsCount, owner.at)
    await this.#meetAll()
    const all = [...members, team.at(agentsCount) as Member]
    await requireEqual(all, { ...this.#parts, lost: outcome.lostKeys })
    this.#erasures.requireGone(all)
  }

  /** An owner does what the health report asks for, if some copies have the checkpoint of a former owner. */
  async #settleDisputes(members: readonly Member[]): Promise<void> {
    const owner = members.find(({ vault, agent }) => vault.owners().includes(agent))
    const disputed = owner?.vault.replica.gaps.disputed() ?? []
    if (owner === undefined || disputed.length === 0) return
    this.#count('disputedCheckpoints')
    const all = members.map(({ at }) => at)
    for (const agent of disputed)
      await this.#team.connected(owner.at, all, async () => void (await owner.vault.recover(agent)))
    await this.#meetAll()
  }

  async #play(member: Member, step: Step): Promise<void> {
    const { vault, at } = member
    const team = this.#team
    if (step.kind === 'write') await this.#write(member, step.edits)
    else if (step.kind === 'snapshot') await this.#snapshot(member, step.reach)
    else if (step.kind === 'lock') await this.#lock.step(member)
    else if (step.kind === 'lose-lock') await this.#lock.lose(member)
    else if (step.kind === 'meet') await team.compare(at, step.other)
    else if (step.kind === 'restart') await team.restart(member)
    else if (step.kind === 'clean') await this.#erasures.clean(member, step.ms)
    else if (step.kind === 'skew') {
      team.skewsMs[at] = step.ms
      vault.checkClock()
    } else if (step.kind === 'permit') {
      await this.#permit(member, step.other, step.right)
      await team.compare(at, step.reach[0] ?? at)
    } else if (step.kind === 'recover') {
      if ((await vault.recover(team.idOf(step.other))) > 0) this.#count('recoveries')
    } else if (step.kind === 'hand-over' && step.other !== at) {
      await vault.handOver(team.idOf(step.other))
      this.#ledger.restrict(at, member.agent, true)
      this.#count('handovers')
    }
  }

  async #write({ vault, at }: Member, edits: readonly Edit[]): Promise<void> {
    if (at === carrier) return
    const made = edits.map(([kind, key]) => ({ kind, key, value: this.#valueFor(kind, key) }))
    await vault.transaction((changes) => {
      for (const { kind, key, value } of made)
        if (kind === 'set') changes.set(key, value)
        else if (kind === 'delete') changes.delete(key)
        else if (kind === 'add') changes.add(key, value as number)
        else changes.append(key, new TextEncoder().encode(value as string))
    })
    for (const { kind, key, value } of made) {
      const last = this.#ledger.of(key).at(-1)
      const isStored = last?.by === at && last.kind === kind && last.value === value
      must(isStored, `a confirmed write is in no batch: ${kind} ${key}`, this.#simulation)
      this.#count('writes')
    }
  }

  /** Each amount is a bit of its own, below the values of the counter. */
  #valueFor(kind: Edit[0], key: string): string | number | undefined {
    if (kind === 'delete') return undefined
    if (kind === 'add') {
      this.#amount *= 2
      return this.#amount / 2
    }
    this.#values += 1
    return key === counterKey ? this.#values * resetUnit : `v${this.#values}`
  }

  /** Updates arrive between the reading and the writing. */
  async #snapshot({ vault, at }: Member, reach: readonly number[]): Promise<void> {
    if (at === carrier) return
    await vault.transaction(async (changes) => {
      vault.updates(documentKey)
      this.#ledger.reading = new Set(this.#ledger.had(at))
      for (const other of reach) await this.#team.compare(at, other)
      changes.set(documentKey, this.#valueFor('set', documentKey))
    })
    this.#count('snapshots')
  }

  async #permit(owner: Member, other: number, right: Right): Promise<void> {
    const [team, { vault }] = [this.#team, owner]
    const agent = team.idOf(other)
    const wasOwner = vault.owners().includes(agent)
    const carries = other === carrier && right !== 'none'
    await vault.permit(agent, carries ? [{ may: ['carry'] }] : rulesOf[right])
    if (right === 'none' || right === 'prefix' || (wasOwner && right !== 'own')) {
      this.#ledger.restrict(other, agent, wasOwner)
      this.#count(wasOwner ? 'ownersRemoved' : 'restrictions')
    }
    if (right === 'none' || team.at(other) !== undefined) return
    team.join(other, carries ? new DataKeys() : owner.keys, owner.agent)
    if (other > carrier) this.#count('newcomers')
  }

  /** Until a round has brought no batch, key or checkpoint. */
  async #meetAll(): Promise<void> {
    const team = this.#team
    const state = () =>
      `${this.#taken} ${team.members.map(({ vault, keys }) => [vault.replica.gaps.number, keys.entries().length])}`
    for (let round = 0, before = ''; round < roundsMax && before !== state(); round += 1) {
      before = state()
      for (const { vault } of team.members) vault.checkClock()
      await setImmediate()
      // Every copy begins comparisons now and then, and only that side asks for values that it lacks.
      for (const { at, vault } of team.members)
        for (const other of team.members)
          if (at < other.at || (at > other.at && vault.lack === 'values'))
            await team.meet(at, other.at)
    }
  }

  /**
   * The members by the copy that has the most permits. An agent may never receive its own revocation, so a copy
   * whose members all count it as one comes first.
   */
  #remaining(): readonly Member[] {
    const { members } = this.#team
    const membersOf = ({ vault }: Member) =>
      members.filter(({ agent }) => vault.may(agent, 'read') || vault.may(agent, 'carry'))
    const accepted = members.filter((one) =>
      membersOf(one).every((other) => membersOf(other).includes(one)),
    )
    const permits = ({ vault }: Member) => vault.replica.permits.all().length
    const candidates = accepted.length > 0 ? accepted : members
    return membersOf(candidates.reduce((best, one) => (permits(one) > permits(best) ? one : best)))
  }

  #count(fact: string): void {
    this.facts[fact] = (this.facts[fact] ?? 0) + 1
  }
}
