// Coordinates a training of a model that only the workers can compute, such as one in PyTorch. Each round has two
// steps. In the first one, every worker trains the weights on its own data, and the coordinator averages them. In
// the second one, every worker measures the new weights. The coordinator needs neither data nor a model.

import { sleep } from '@myelin/base'
import { LearningError } from '../errors.ts'
import { dismissWorkers } from '../farewell.ts'
import { ServerOptimiser } from '../sessions/server-optimiser.ts'
import { MetricMeans } from './metric-means.ts'
import { modelOf, type Tensors, tensorsOf } from './model.ts'
import { ModelAverage } from './model-average.ts'
import { loadModel, saveModel } from './model-checkpoint.ts'
import type { ModelCoordinatorOptions, ModelOutcome, ModelRound } from './model-events.ts'
import type { ModelStep } from './model-step.ts'
import { ModelWorkers } from './model-workers.ts'

const gatherStepMs = 50
const gatherMsDefault = 60_000
/** The first worker may take so many times as long, since a person has to bring it a token. */
const firstWorkerFactor = 60
/** The answer to a refused worker needs a moment to leave. */
const lastAnswerMs = 200
const reasonsShownMax = 3

/**
 * Trains your own model to the end of the plan. The workers are programs, such as those that call
 * `myelin.swarm.work` in Python. Rejects with `LEARNING_SWARM_FAILED` if a round has no usable update, or no worker.
 */
export async function runModelCoordinator(options: ModelCoordinatorOptions): Promise<ModelOutcome> {
  using training = new ModelTraining(options)
  return await training.run()
}

class ModelTraining implements Disposable {
  readonly #options: ModelCoordinatorOptions
  readonly #workers: ModelWorkers
  readonly #means = new MetricMeans()
  readonly #optimiser: ServerOptimiser | undefined
  readonly #gatherMs: number
  #model: Tensors
  #rounds: readonly ModelRound[] = []

  constructor(options: ModelCoordinatorOptions) {
    const { plan, model, gatherMs = gatherMsDefault } = options
    this.#options = options
    this.#gatherMs = gatherMs
    this.#model = tensorsOf(model)
    this.#optimiser = plan.strategy && new ServerOptimiser({ strategy: plan.strategy })
    this.#workers = new ModelWorkers({ ...options, gatherMs }, this.#model)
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
    if (this.#done < plan.rounds) await this.#gather(plan.workers, firstWorkerFactor)
    if (saved === undefined) await this.#finish(0, this.#traffic())
    while (this.#done < plan.rounds) {
      signal.throwIfAborted()
      await this.#runRound(this.#done + 1)
    }
  }

  /** Waits for the workers, as long as further ones come. */
  async #gather(wanted: number, patience: number): Promise<void> {
    const { clock, signal, onEvent } = this.#options
    const { roster } = this.#workers
    let [seen, most, untilMs] = [-1, 0, clock.monotonicMs() + patience * this.#gatherMs]
    for (;;) {
      const workers = roster.present.length
      if (workers >= wanted) return
      if (workers !== seen) onEvent?.({ kind: 'waiting', workers, wanted })
      if (workers > most) [most, untilMs] = [workers, clock.monotonicMs() + this.#gatherMs]
      seen = workers
      const reasons = roster.members.flatMap(({ absence }) => absence ?? [])
      const haveStopped = reasons.length > 0 && reasons.every(({ kind }) => kind === 'stopped')
      if (workers === 0 && (haveStopped || clock.monotonicMs() >= untilMs))
        throw failure(
          'no worker is there',
          reasons.map(({ reason }) => reason),
        )
      if (clock.monotonicMs() >= untilMs) return
      await sleep(clock, gatherStepMs, signal)
    }
  }

  async #runRound(round: number): Promise<void> {
    const { plan, onEvent } = this.#options
    await this.#gather(1, 1)
    const before = this.#traffic()
    onEvent?.({ kind: 'round-started', round, rounds: plan.rounds })
    const average = new ModelAverage(this.#model, plan.rule)
    const trained = await this.#workers.step(round, this.#model, average)
    if (average.updates === 0)
      throw failure(`round ${round} gave no usable update`, [...trained.reasons.values()])
    this.#model = average.finish(this.#optimiser)
    await this.#finish(round, before, trained)
  }

  /** Has the weights measured, and stores them. Round 0 has not trained. */
  async #finish(round: number, before: Traffic, trained?: ModelStep): Promise<void> {
    const lack = ({ counted }: ModelStep) => Math.max(0, this.#workers.roster.size - counted.size)
    const updates = trained === undefined ? 0 : lack(trained)
    const measured = await this.#workers.step(round, this.#model, this.#means)
    const reasons = Object.fromEntries([...measured.reasons, ...(trained?.reasons ?? [])])
    const missing = { updates, measurements: lack(measured), reasons }
    const after = this.#traffic()
    const result: ModelRound = {
      ...{ round, updates: trained?.counted.size ?? 0, metrics: this.#means.finish() },
      ...{ bytes: after.bytes - before.bytes, messages: after.messages - before.messages },
      ...(missing.updates + missing.measurements > 0 && { missing }),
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
