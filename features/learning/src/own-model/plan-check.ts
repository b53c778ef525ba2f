// Asks the workers whether they can follow a plan, before it costs them anything.

import type { AgentId } from '@myelin/identity'
import { groupSize, maskedWorkersMin } from '../robust/groups.ts'
import type { Member } from '../rounds/roster.ts'
import type { TaskCounts } from './model-budget.ts'
import type { ModelPlan } from './model-events.ts'
import type { ModelWorkers } from './model-workers.ts'
import { PlanAnswers } from './step-results.ts'
import { failure, reasonsText } from './worker-reasons.ts'

/** The fewest workers with which a round counts. */
export function workersMin({ isPrivate, rule, quorum = 1 }: ModelPlan): number {
  return Math.max(quorum, isPrivate === true ? maskedWorkersMin(rule) : 1)
}

export class PlanCheck {
  readonly #workers: ModelWorkers
  readonly #plan: ModelPlan
  readonly #warn: (text: string) => void
  readonly #asked = new Set<AgentId>()

  constructor(workers: ModelWorkers, plan: ModelPlan, warn: (text: string) => void) {
    this.#workers = workers
    this.#plan = plan
    this.#warn = warn
  }

  /** After a restart, these have agreed already, and may be busy with a task. */
  skip(members: readonly Member[]): void {
    for (const { agent } of members) this.#asked.add(agent)
  }

  /** Asks those that are new. With `isFirst`, it throws `LEARNING_SWARM_FAILED` if the training could not end well. */
  async run(round: number, tasks: () => TaskCounts, isFirst: boolean): Promise<void> {
    const { roster } = this.#workers
    const { privacy, needsAll = false, workers, sample, isPrivate, rule } = this.#plan
    const unasked = roster.present.filter(({ agent }) => !this.#asked.has(agent))
    if ((privacy === undefined && !needsAll) || unasked.length === 0) return
    const counts = tasks()
    const answers = new PlanAnswers(counts.rounds)
    const members = groupSize(sample ?? roster.present.length, isPrivate ? rule : undefined)
    const step = await this.#workers.ask(unasked, round, { ...counts, members }, answers)
    this.skip(unasked.filter(({ agent }) => !step.reasons.has(agent)))
    const reasons = new Map([...step.reasons, ...answers.short])
    // One that is merely away may be back for the first round.
    const objections = roster.members.filter(
      ({ agent, absence }) => absence?.kind === 'stopped' || answers.short.has(agent),
    )
    const left = (needsAll ? roster.size : roster.members.length) - objections.length
    if (isFirst && objections.length > 0 && left < (needsAll ? workers : workersMin(this.#plan)))
      throw failure('the plan is refused before round 1', reasons, roster.members)
    if (answers.short.size > 0) this.#warn(reasonsText(answers.short, roster.members))
  }
}
