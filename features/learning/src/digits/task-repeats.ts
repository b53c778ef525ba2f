// Tasks that are given out more than once in a training whose workers add the noise. Each further training of a shard
// tells as much about its examples as the first one, whoever does it, so it is paid for before the task leaves.
// Shards have no examples in common, so a round costs as much as its most repeated task.

import type { AgentId } from '@myelin/identity'
import type { TaskAssignment } from '@myelin/wire'
import { repeatsPerWorkerMax } from '../limits.ts'
import type { RoundParts } from './round-trainer.ts'

type Refuse = (worker: AgentId, taskId: string, reason: string) => unknown

/** Decides whether tasks may be given out. */
export class TaskRepeats {
  readonly #pay: RoundParts['payRepeat']
  readonly #refuse: Refuse
  /** The workers that each task of the round was given to, in order. */
  readonly #holders = new Map<string, AgentId[]>()
  /** Whether the first repetition of the round is paid, the second one, and so on. */
  #payments: Promise<boolean>[] = []
  /** How many payments each worker has caused in all rounds. */
  readonly #caused = new Map<AgentId, number>()

  constructor(pay: RoundParts['payRepeat'], refuse: Refuse) {
    this.#pay = pay
    this.#refuse = refuse
  }

  /** Begins a round, which has paid for each of its tasks once. */
  begin(): void {
    this.#holders.clear()
    this.#payments = []
  }

  async allows(worker: AgentId, { taskId, round }: TaskAssignment): Promise<boolean> {
    const holders = this.#holders.get(taskId) ?? []
    this.#holders.set(taskId, [...holders, worker])
    const last = holders.at(-1)
    if (last === undefined) return true
    if (holders.length > this.#payments.length) {
      const caused = this.#caused.get(last) ?? 0
      // One worker could use up the whole budget, just by asking for its task again and again.
      if (caused >= repeatsPerWorkerMax) {
        this.#holders.set(taskId, holders)
        this.#refuse(last, taskId, 'task_abandoned_too_often')
        return false
      }
      this.#caused.set(last, caused + 1)
      this.#payments.push(this.#pay(round))
    }
    return await this.#payments[holders.length - 1]!
  }
}
