// What honest members have really done, by the true time. Each command that an honest copy applies
// is judged against it.

import { hexEncode } from '@myelin/base'
import { type CoordinationStore, countOut, type StoredDecision } from '@myelin/consensus'
import type { Simulation } from '@myelin/testkit'
import { mix } from '../pbft/keys.ts'
import { Watch } from '../scenario.ts'

interface Holding {
  readonly key: string
  readonly owner: string
  /** Until then, its owner relies on it. */
  readonly untilMs: number
}

interface Proposal {
  readonly by: string
  readonly untilMs: number
}

export const grantNames = ['lab', 'own']

/** Whole states are compared after every so many commands. */
const compareEvery = 16

export class Ledger {
  readonly facts = { lies: 0, locks: 0, abandoned: 0, votes: 0, timedOut: 0, restarts: 0 }
  readonly #simulation: Simulation
  readonly #watch: Watch
  readonly #liar: string
  readonly #holdings = new Map<string, Holding>()
  /** By topic, which no two honest proposals share. */
  readonly #proposals = new Map<string, Proposal>()
  readonly #votes = new Set<string>()
  readonly #judged = new WeakSet<StoredDecision>()
  /** Lists of grants that the liar has handed over. Their honest owners never change them. */
  readonly #handed = new Map<string, string>()
  readonly #ended = new Set<string>()
  /** What the first honest copy has made of each command. */
  readonly #outcomes = new Map<number, string>()

  constructor(simulation: Simulation, liar: string) {
    this.#simulation = simulation
    this.#watch = new Watch(simulation)
    this.#liar = liar
  }

  get hasWorked(): boolean {
    return this.facts.locks > 0 && this.facts.votes > 0
  }

  locked(holding: Holding): void {
    this.facts.locks += 1
    this.#holdings.set(holding.owner, holding)
  }

  releasing(owner: string): void {
    this.#holdings.delete(owner)
  }

  proposing(topic: string, proposal: Proposal): void {
    this.#proposals.set(topic, proposal)
  }

  voting(topic: string, by: string, isFor: boolean): void {
    this.facts.votes += 1
    this.#votes.add(`${topic} ${by} ${isFor}`)
  }

  /** The replica would hide what `apply` throws. */
  applying(store: CoordinationStore, index: number, apply: () => Uint8Array): Uint8Array {
    try {
      const result = apply()
      const state = index % compareEvery === 0 ? hexEncode(mix(store.snapshot())) : ''
      const outcome = `${hexEncode(result)} ${state}`
      const first = this.#outcomes.get(index)
      this.#watch.must((first ?? outcome) === outcome, `honest copies differ at ${index}`)
      this.#outcomes.set(index, outcome)
      if (first === undefined) this.#judge(store)
      return result
    } catch (error) {
      this.#watch.must(false, `command ${index} throws: ${error}`)
      throw error
    }
  }

  check(): void {
    this.#watch.check()
  }

  #judgeGrants(store: CoordinationStore): void {
    for (const name of grantNames) {
      const list = store.grants(name)
      const content = `${list?.owner} ${[...(list?.masks ?? [])]}`
      const isKept = (this.#handed.get(name) ?? content) === content
      this.#watch.must(isKept, `the grants ${name} change without their owner`)
      if (list !== undefined && list.owner !== this.#liar) this.#handed.set(name, content)
    }
  }

  #judge(store: CoordinationStore): void {
    this.#judgeGrants(store)
    const { nowMs } = this.#simulation
    for (const { key, owner, untilMs } of this.#holdings.values()) {
      if (untilMs <= nowMs) this.#holdings.delete(owner)
      else this.#watch.must(store.lock(key)?.owner === owner, `${owner} loses ${key} early`)
    }
    for (const decision of store.decisions.values())
      if (!this.#judged.has(decision)) this.#judgeDecision(decision)
  }

  #judgeDecision(decision: StoredDecision): void {
    const watch = this.#watch
    const { by, topic, voters, votes, outcome } = decision
    this.#judged.add(decision)
    watch.must(voters.toSorted().join() === 'a,b,c,d', `${topic} has the voters ${voters}`)
    for (const [voter, isFor] of Object.entries(votes)) {
      const isCast = voter === this.#liar || this.#votes.has(`${topic} ${voter} ${isFor}`)
      watch.must(isCast, `the vote of ${voter} on ${topic} is forged`)
    }
    if (by === this.#liar) return
    const proposal = this.#proposals.get(topic)
    watch.must(proposal?.by === by, `the proposal of ${by} on ${topic} is forged`)
    if (outcome === countOut(decision).outcome || this.#ended.has(topic)) return
    this.#ended.add(topic)
    this.facts.timedOut += 1
    const isLate = this.#simulation.nowMs >= (proposal?.untilMs ?? 0)
    watch.must(outcome === 'rejected' && isLate, `the vote on ${topic} ends early`)
  }
}
