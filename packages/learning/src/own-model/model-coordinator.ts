// Coordinates a training of a model that only the workers can compute, such as one in PyTorch. Each round has two
// steps. In the first one, every worker trains the weights on its own data, and the coordinator averages them. In
// the second one, every worker measures the new weights. The coordinator needs neither data nor a model.

import { sleep } from '@myelin/base'
import { demand, LearningError } from '../errors.ts'
import { aggregationMembersMin } from '../limits.ts'
import { dismissWorkers } from '../rounds/farewell.ts'
import { ServerOptimiser } from '../sessions/server-optimiser.ts'
import { modelOf, type Tensors, tensorsOf } from './model.ts'
import { ModelBudget } from './model-budget.ts'
import { loadModel, saveModel } from './model-checkpoint.ts'
import type { ModelCoordinatorOptions, ModelOutcome, ModelRound } from './model-events.ts'
import { withUsableVariances } from './model-statistics.ts'
import type { ModelStep } from './model-step.ts'
import { ModelSteps } from './model-steps.ts'
import { checkTies, withTies } from './model-ties.ts'
import { ModelWorkers } from './model-workers.ts'

const gatherStepMs = 50
const gatherMsDefault = 60_000
/** The first worker may take so many times as long, since a person has to bring it a token. */
const firstWorkerFactor = 60
/** The answer to a refused worker needs a moment to leave. */
const lastAnswerMs = 200
const reasonsShownMax = 3
/** How often a private round begins before the training gives up. */
const attemptsMax = 3

/**
 * Trains your own model to the end of the plan. The workers are programs, such as those that call
 * `myelin.swarm.work` in Python. Rejects with `LEARNING_SWARM_FAILED` if a round has no usable update, or no worker.
 */
export async function runModelCoordinator(options: ModelCoordinatorOptions): Promise<ModelOutcome> {
  const { isPrivate, workers, rule, examplesMax, weightMax } = options.plan
  const isMaskable = workers >= aggregationMembersMin && !(rule ?? examplesMax ?? weightMax)
  demand(
    isPrivate !== true || (isMaskable && options.random !== undefined),
    'LEARNING_OPTION_INVALID',
    'a private training needs "random" and three workers, and can have neither a rule nor bounds',
  )
  using training = new ModelTraining(options)
  return await training.run()
}

class ModelTraining implements Disposable {
  readonly #options: ModelCoordinatorOptions
  readonly #workers: ModelWorkers
  readonly #steps: ModelSteps
  readonly #optimiser: ServerOptimiser | undefined
  readonly #gatherMs: number
  #budget: ModelBudget | undefined
  #model: Tensors
  #rounds: readonly ModelRound[] = []

  constructor(options: ModelCoordinatorOptions) {
    const { plan, model, gatherMs = gatherMsDefault } = options
    this.#options = options
    this.#gatherMs = gatherMs
    this.#model = tensorsOf(model)
    checkTies(plan.ties ?? [], this.#model)
    this.#optimiser = plan.strategy && new ServerOptimiser({ strategy: plan.strategy })
    this.#workers = new ModelWorkers({ ...options, gatherMs }, this.#model)
    this.#steps = new ModelSteps(this.#workers, plan)
  }

  async run(): Promise<ModelOutcome> {
    const { coordinator } = this.#workers
    const { clock, signal } = this.#options
    try {
      await this.#train()
    } catch (error) {
      // After a stop, the workers wait for the training to go on.
      if (signal.aborted) throw error
      const failure = error instanceof LearningError ? error.message : 'the coordinator has failed'
      await dismissWorkers(coordinator, this.#done, { clock, signal, failure })
      await sleep(clock, lastAnswerMs, signal)
      throw error
    }
    await dismissWorkers(coordinator, this.#done, { clock, signal })
    return { model: modelOf(this.#model), rounds: this.#rounds, rejected: this.#workers.rejected }
  }

  [Symbol.dispose](): void {
    this.#workers[Symbol.dispose]()
  }

  get #done(): number {
    return this.#rounds.at(-1)?.round ?? 0
  }

  get #workersMin(): number {
    return this.#options.plan.isPrivate === true ? aggregationMembersMin : 1
  }

  async #train(): Promise<void> {
    const { plan, store, signal, logger, onEvent } = this.#options
    const saved = await loadModel(store, this.#model, logger)
    if (saved !== undefined) {
      this.#model = saved.tensors
      this.#rounds = saved.rounds
      onEvent?.({ kind: 'resumed', round: this.#done })
      // The process may have ended before the last results were heard.
      for (const round of saved.rounds) onEvent?.({ kind: 'model-measured', ...round })
    }
    this.#budget = plan.privacy && (await ModelBudget.open(plan.privacy, store, this.#done))
    if (this.#done < plan.rounds) await this.#gather(plan.workers, firstWorkerFactor)
    if (saved === undefined) await this.#finish(0, this.#traffic())
    while (this.#done < plan.rounds) {
      signal.throwIfAborted()
      if (!(await this.#runRound(this.#done + 1))) return
    }
  }

  /** Waits for the workers, as long as further ones come. */
  async #gather(wanted: number, patience: number): Promise<void> {
    const { clock, signal, onEvent } = this.#options
    const { roster } = this.#workers
    const least = this.#workersMin
    let [seen, most, untilMs] = [-1, least - 1, clock.monotonicMs() + patience * this.#gatherMs]
    for (;;) {
      const workers = roster.present.length
      if (workers >= wanted) return
      if (workers !== seen) onEvent?.({ kind: 'waiting', workers, wanted })
      if (workers > most) [most, untilMs] = [workers, clock.monotonicMs() + this.#gatherMs]
      seen = workers
      const reasons = roster.members.flatMap(({ absence }) => absence ?? [])
      const haveStopped = reasons.length > 0 && reasons.every(({ kind }) => kind === 'stopped')
      if (workers < least && (haveStopped || clock.monotonicMs() >= untilMs))
        throw failure(
          workers === 0 ? 'no worker is there' : 'a private round needs three workers',
          reasons.map(({ reason }) => reason),
        )
      if (clock.monotonicMs() >= untilMs) return
      await sleep(clock, gatherStepMs, signal)
    }
  }

  /** Resolves to false if the privacy budget does not cover the round. */
  async #runRound(round: number): Promise<boolean> {
    const { plan, onEvent } = this.#options
    const budget = this.#budget
    const before = this.#traffic()
    for (let attempt = 1; ; attempt += 1) {
      await this.#gather(this.#workersMin, 1)
      if (budget !== undefined && !(await budget.pay())) {
        const mend = 'the privacy budget covers no round; use more noise or a larger epsilon'
        demand(round > 1, 'LEARNING_OPTION_INVALID', mend)
        onEvent?.({ kind: 'budget-spent', round: round - 1, epsilon: budget.spent })
        return false
      }
      const spent = budget && { epsilon: budget.spent }
      onEvent?.({ kind: 'round-started', round, rounds: plan.rounds, ...spent })
      const { step, average } = await this.#steps.train(round, this.#model, budget)
      if (average.ok) {
        const mean = average.value.finish(this.#optimiser)
        this.#model = plan.privacy
          ? withTies(withUsableVariances(mean, this.#model), plan.ties ?? [])
          : mean
        await this.#finish(round, before, step)
        return true
      }
      if (plan.isPrivate !== true || attempt === attemptsMax)
        throw failure(`round ${round} ${average.fault}`, [...step.reasons.values()])
      onEvent?.({ kind: 'round-repeated', round, reason: average.fault })
    }
  }

  /** Has the weights measured, and stores them. Round 0 has not trained. */
  async #finish(round: number, before: Traffic, trained?: ModelStep): Promise<void> {
    const lack = ({ counted, partial }: ModelStep) =>
      Math.max(
        0,
        this.#workers.roster.size - [...counted].filter((one) => !partial.has(one)).length,
      )
    const updates = trained === undefined ? 0 : lack(trained)
    const { step: measured, metrics } = await this.#steps.measure(round, this.#model)
    const reasons = Object.fromEntries([...(measured?.reasons ?? []), ...(trained?.reasons ?? [])])
    const missing = { updates, measurements: measured === undefined ? 0 : lack(measured), reasons }
    const after = this.#traffic()
    const result: ModelRound = {
      round,
      updates: trained?.counted.size ?? 0,
      metrics,
      bytes: after.bytes - before.bytes,
      messages: after.messages - before.messages,
      ...(missing.updates + missing.measurements > 0 && { missing }),
      ...(this.#budget && { epsilon: this.#budget.spent }),
    }
    this.#rounds = [...this.#rounds, result]
    await saveModel(this.#options.store, this.#model, this.#rounds)
    this.#options.onEvent?.({ kind: 'model-measured', ...result })
  }

  #traffic(): Traffic {
    const { bytesSent, bytesReceived, messagesSent, messagesReceived } =
      this.#options.agent.traffic()
    return { bytes: bytesSent + bytesReceived, messages: messagesSent + messagesReceived }
  }
}

interface Traffic {
  readonly bytes: number
  readonly messages: number
}

function failure(what: string, reasons: readonly string[]): LearningError {
  const shown = [...new Set(reasons)].slice(0, reasonsShownMax).map((one) => `a worker ${one}`)
  const why = shown.join('; ') || 'start the workers, and then the training again'
  return new LearningError('LEARNING_SWARM_FAILED', `${what}: ${why}`)
}
