// The workers of a training of your own model. Each has data that no other one has, so the roster knows who is missing
// and why, and gives each worker a place that it keeps from round to round.

import type { Coordinator } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { modelDeadlineMsMax } from '../limits.ts'

export type StepKind = 'train' | 'evaluate'

/** Large models need long for their first batches. Later tasks have a multiple of what the one before took. */
const firstDeadlineMs = 1_800_000
const lateFactor = 10
const deadlineMsMin = 60_000

export class Member {
  readonly agent: AgentId
  readonly deadlinesMs: Record<StepKind, number> = {
    train: firstDeadlineMs,
    evaluate: firstDeadlineMs,
  }
  /** Why it gives no result at present. */
  absence: { readonly kind: 'left' | 'late' | 'stopped'; readonly reason: string } | undefined

  constructor(agent: AgentId) {
    this.agent = agent
  }

  took(kind: StepKind, ms: number): void {
    this.deadlinesMs[kind] = Math.min(modelDeadlineMsMax, Math.max(deadlineMsMin, lateFactor * ms))
  }
}

export class ModelRoster {
  readonly #places: Member[] = []
  readonly #wanted: number

  constructor(wanted: number) {
    this.#wanted = wanted
  }

  get members(): readonly Member[] {
    return this.#places
  }

  get present(): readonly Member[] {
    return this.#places.filter(({ absence }) => absence === undefined)
  }

  /** How many results a whole round has. */
  get size(): number {
    return Math.max(this.#wanted, this.#places.length)
  }

  find(agent: AgentId): Member | undefined {
    return this.#places.find((member) => member.agent === agent)
  }

  /** A worker that was started again without its folder is a new agent, and gets the place of one that is gone. */
  admit(agent: AgentId, coordinator: Pick<Coordinator, 'has'>): Member {
    const member = this.find(agent) ?? new Member(agent)
    member.absence = undefined
    if (this.#places.includes(member)) return member
    const free = this.#places.findIndex((other) => !coordinator.has(other.agent))
    if (free < 0 || this.#places.length < this.#wanted) this.#places.push(member)
    else this.#places[free] = member
    return member
  }
}
