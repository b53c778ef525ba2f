// Rounds of which the coordinator learns only the sum of all updates. It asks every worker the same
// question at the same time, step by step. A worker that does not answer in time, or answers wrongly,
// has dropped out, and the others go on. If too few are left, the round begins again.

import { err, ok, type Random, type Result, sleep } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Questions } from '../coordination/questions.ts'
import { weightsToBytes } from '../federated.ts'
import { changeRange } from '../limits.ts'
import { NoisyDescent } from '../privacy/noisy-descent.ts'
import { readNoisySum, summedValues } from '../privacy/summed-gradients.ts'
import { areEnoughSums, groupsOf, maskedWorkersMin, sumGroups } from '../robust/groups.ts'
import { combineRobustly } from '../robust/rules.ts'
import { deadlineMs } from '../rounds/deadline.ts'
import type { SentUpdate } from '../rounds/events.ts'
import { gather } from '../rounds/gather.ts'
import { Aggregation } from '../secure-aggregation/aggregation.ts'
import { collectSum, type SumQuestion, sumTask } from '../secure-aggregation/collect-sum.ts'
import { commonPart, type PrivateTask, type SealedShares } from '../secure-aggregation/messages.ts'
import { meanOfSum } from '../secure-aggregation/quantise.ts'
import { Suspects, suspectParts } from '../secure-aggregation/suspects.ts'
import { shardRange } from '../shard.ts'
import { planRound } from './plan.ts'
import type { RoundParts, RoundTrainer, TrainedRound } from './round-trainer.ts'
import { encodeTask } from './task.ts'

/** How long a worker has for a step without training, in ms. */
const stepMs = 20_000
/** How often a round is tried, and how long the coordinator waits for workers in between. */
export const privateAttemptsMax: number = 2 + suspectParts
const retryMs = 1_000

interface PrivateRoundsParts extends RoundParts {
  readonly questions: Questions
  readonly random: Random
}

/** The mean change or gradient of a group, and what its members have sent. */
interface GroupSum {
  readonly change: Float32Array
  /** The share of the examples whose gradients were not cut off, in a training with shared noise. */
  readonly shortShare: number
  readonly sent: readonly SentUpdate[]
}

/** Trains rounds with secure aggregation. */
export class PrivateRounds implements RoundTrainer {
  readonly #parts: PrivateRoundsParts
  readonly #suspects = new Suspects()
  /** Makes steps of gradients if the members share the noise, instead of training by themselves. */
  readonly #descent: NoisyDescent | undefined
  /** Whether tasks have left in this attempt. */
  #hasTrained = false
  #tookMs: number | undefined

  constructor(parts: PrivateRoundsParts) {
    this.#parts = parts
    const { plan } = parts
    this.#descent = plan.privacy?.noiseBy === 'members' ? new NoisyDescent(plan) : undefined
  }

  /** Waits until an aggregation is possible, as long as that takes. */
  async ready(attempt: number): Promise<void> {
    if (attempt > 1) await sleep(this.#parts.clock, retryMs, this.#parts.signal)
    await gather(this.#parts, { count: () => this.#cohort().length, wanted: this.#membersMin })
  }

  async train(
    round: number,
    weights: Float32Array,
    keepPayment: () => void,
  ): Promise<Result<TrainedRound, string>> {
    this.#hasTrained = false
    const cohort = this.#cohort()
    const trained =
      cohort.length < this.#membersMin
        ? err('members_too_few')
        : await this.#attempt(round, weights, this.#members(cohort))
    if (trained.ok) this.#suspects.succeeded()
    else this.#suspects.failed(cohort)
    // An attempt can also fail after its sum is known.
    if (!this.#hasTrained) keepPayment()
    return trained
  }

  get #membersMin(): number {
    return maskedWorkersMin(this.#parts.plan.rule)
  }

  #members(cohort: readonly AgentId[]): readonly AgentId[] {
    const members = this.#suspects.without(cohort, this.#membersMin)
    for (const worker of cohort.filter((one) => !members.includes(one)))
      this.#parts.tell({
        kind: 'member-dropped',
        worker,
        step: 'terms',
        reason: 'member_suspected',
      })
    return members
  }

  async #attempt(
    round: number,
    weights: Float32Array,
    members: readonly AgentId[],
  ): Promise<Result<TrainedRound, string>> {
    const { plan, random, clock } = this.#parts
    const shard = shardRange(plan.examples, { index: 0, count: plan.workers })
    const tasks = this.#tasks(round, weights)
    const terms = () => ({
      id: random.fill(new Uint8Array(32)),
      round,
      task: commonPart(tasks(0)),
      values: this.#descent === undefined ? weights.length : summedValues(weights.length),
      range: changeRange,
      examplesMax: shard.end - shard.start + 1,
    })
    const startedMs = clock.monotonicMs()
    const groups = groupsOf(members, plan.rule)
    const sums = await sumGroups(groups, plan.rule, (workers, mayOpen) =>
      this.#aggregate(new Aggregation(terms()), tasks, workers, mayOpen),
    )
    const updates = sums.flatMap((sum) => (sum.ok ? [sum.value] : []))
    const failed = sums.find((sum) => !sum.ok)
    const counts = { groups: sums.length, usable: updates.length, spoiled: 0 }
    if (failed !== undefined && !areEnoughSums(counts, plan.rule)) return failed
    this.#tookMs = clock.monotonicMs() - startedMs
    const { rule } = plan
    const changes = updates.map(({ change }) => change)
    const change = rule === undefined ? changes[0]! : combineRobustly(rule, changes)
    const shortShare = updates.reduce((sum, one) => sum + one.shortShare, 0) / updates.length
    const next =
      this.#descent?.step(round, weights, { gradient: change, shortShare }) ??
      weights.map((weight, at) => weight + change[at]!)
    const sent = updates.flatMap((update) => update.sent)
    return ok({ weights: next, updates: sent.length, sent })
  }

  async #aggregate(
    aggregation: Aggregation,
    tasks: (shard: number) => Omit<PrivateTask, keyof SealedShares>,
    workers: readonly AgentId[],
    mayOpen: () => Promise<boolean>,
  ): Promise<Result<GroupSum, string>> {
    const { terms } = aggregation
    const summed = await collectSum(aggregation, workers, {
      mayOpen,
      ask: (worker, question) => this.#ask(worker, terms.round, question),
      taskFor: (worker) =>
        tasks(this.#parts.roster.members.findIndex(({ agent }) => agent === worker)),
      onTasks: () => {
        this.#hasTrained = true
      },
    })
    if (!summed.ok) return summed
    const { sum, sent, members } = summed.value
    if (this.#descent !== undefined) {
      const { examples, workers: shards, privacy } = this.#parts.plan
      // Shards differ a little. A member that claims far fewer examples makes the step far longer.
      const examplesMin = (sent.length * Math.floor(examples / shards)) / 2
      const hiding = { clip: this.#descent.clip, noise: privacy!.noise, examples }
      const noisy = readNoisySum(sum, hiding, examplesMin)
      if (!noisy.ok) return noisy
      const { gradient, shortShare } = noisy.value
      return ok({ change: Float32Array.from(gradient), shortShare, sent })
    }
    const scale = { ...terms, members }
    const mean = meanOfSum(sum, sent.length, scale)
    if (!mean.ok) return mean
    return ok({ change: Float32Array.from(mean.value.change), shortShare: 1, sent })
  }

  /** The workers that have a shard, which is their place in the roster. */
  #cohort(): AgentId[] {
    const { coordinator, roster, plan } = this.#parts
    const seated = () =>
      roster.members.map(({ agent }) => agent).filter((one) => coordinator.has(one))
    for (const { agent } of coordinator.workers)
      if (seated().length < plan.workers)
        roster.admit({ agent }, (one) => !coordinator.has(one.agent))
    return seated()
  }

  #tasks(round: number, weights: Float32Array) {
    const body = weightsToBytes(weights)
    const planned = planRound(this.#parts.plan, round, this.#descent?.clip)
    return (shard: number) => {
      const task = planned[shard]!
      const taskId = `round-${round + 1}-shard-${task.shard.index + 1}`
      return { taskId, parameters: encodeTask(task), weights: body }
    }
  }

  async #ask(worker: AgentId, round: number, question: SumQuestion): Promise<boolean> {
    const { questions, roster, tell, onTurn } = this.#parts
    const { step, take } = question
    const waitMs = step === 'task' ? deadlineMs('digits', this.#tookMs) : stepMs
    onTurn?.({ worker, is: step === 'task' ? 'training' : 'summing' })
    const times = { waitMs, awayMs: 0, limitMs: waitMs }
    const failure = await questions.ask(worker, { ...times, take, task: sumTask(round, question) })
    if (failure === undefined) onTurn?.({ worker, is: 'done' })
    else tell({ kind: 'member-dropped', worker, step, reason: failure.fault ?? failure.reason })
    if (failure?.fault !== undefined) roster.rejected += 1
    return failure === undefined
  }
}
