// The task of a model that only the workers can compute, such as one in PyTorch. Each round has two
// steps. In the first one, every worker trains the weights on its own data, and the coordinator averages them. In
// the second one, every worker measures the new weights. The coordinator needs neither data nor a model.

import { ok, type Result, sleep } from '@myelin/base'
import { demand, LearningError } from '../errors.ts'
import { aggregationMembersMin } from '../limits.ts'
import { demandDefences } from '../rounds/defences.ts'
import { type RoundAttempt, type RoundTask, runRounds, trafficMeter } from '../rounds/engine.ts'
import { dismissWorkers } from '../rounds/farewell.ts'
import { gather } from '../rounds/gather.ts'
import { ServerOptimiser } from '../sessions/server-optimiser.ts'
import { TaskAccount } from '../task-account.ts'
import { modelDelta } from './hiding.ts'
import { modelOf, type Tensors, tensorsOf } from './model.ts'
import { loadModel, saveModel } from './model-checkpoint.ts'
import type {
  ModelCoordinatorOptions,
  ModelEvent,
  ModelOutcome,
  ModelRound,
} from './model-events.ts'
import { withUsableVariances } from './model-statistics.ts'
import type { ModelStep } from './model-step.ts'
import { ModelSteps } from './model-steps.ts'
import { checkTies, withTies } from './model-ties.ts'
import { ModelWorkers } from './model-workers.ts'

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
  demandDefences('model', options.plan, options.random)
  using training = new ModelTraining(options)
  return await training.run()
}

class ModelTraining implements RoundTask<ModelRound>, Disposable {
  readonly #options: ModelCoordinatorOptions
  readonly #workers: ModelWorkers
  readonly #steps: ModelSteps
  readonly #optimiser: ServerOptimiser | undefined
  readonly #gatherMs: number
  readonly #traffic: ReturnType<typeof trafficMeter>
  readonly #tell = (event: ModelEvent): void => this.#options.onEvent?.(event)
  #account: TaskAccount | undefined
  /** Why workers have given no update in the last attempt. */
  #reasons: readonly string[] = []
  #model: Tensors
  #rounds: readonly ModelRound[] = []

  constructor(options: ModelCoordinatorOptions) {
    const { plan, model, gatherMs = gatherMsDefault } = options
    this.#options = options
    this.#gatherMs = gatherMs
    this.#traffic = trafficMeter(options.agent)
    this.#model = tensorsOf(model)
    checkTies(plan.ties ?? [], this.#model)
    this.#optimiser = plan.strategy && new ServerOptimiser({ strategy: plan.strategy })
    this.#workers = new ModelWorkers({ ...options, gatherMs }, this.#model)
    this.#steps = new ModelSteps(this.#workers, plan)
  }

  async run(): Promise<ModelOutcome> {
    const { coordinator, roster } = this.#workers
    const { clock, signal, plan } = this.#options
    try {
      await runRounds(this, { rounds: plan.rounds, signal, tell: this.#tell })
    } catch (error) {
      // After a stop, the workers wait for the training to go on.
      if (signal.aborted) throw error
      const failure = error instanceof LearningError ? error.message : 'the coordinator has failed'
      await dismissWorkers(coordinator, this.done(), { clock, signal, failure })
      await sleep(clock, lastAnswerMs, signal)
      throw error
    }
    await dismissWorkers(coordinator, this.done(), { clock, signal })
    return { model: modelOf(this.#model), rounds: this.#rounds, rejected: roster.rejected }
  }

  [Symbol.dispose](): void {
    this.#workers[Symbol.dispose]()
  }

  done(): number {
    return this.#rounds.at(-1)?.round ?? 0
  }

  async load(): Promise<boolean> {
    const saved = await loadModel(this.#options.store, this.#model, this.#options.logger)
    if (saved !== undefined) [this.#model, this.#rounds] = [saved.tensors, saved.rounds]
    return saved !== undefined
  }

  async begin(isResumed: boolean): Promise<void> {
    const { plan, store } = this.#options
    // The process may have ended before the last results were heard.
    for (const round of this.#rounds) this.announce(round)
    if (plan.privacy !== undefined) {
      const { epsilon, noise } = plan.privacy
      this.#account = await TaskAccount.open({ epsilon, delta: modelDelta }, store)
      // The rounds of the checkpoint count even if the account is gone.
      const steps = this.done() - this.#account.uses.reduce((sum, use) => sum + use.steps, 0)
      if (steps > 0) await this.#account.spend({ rate: 1, steps, noise })
    }
    if (this.done() < plan.rounds) await this.#gather(firstWorkerFactor, plan.workers)
    this.#traffic()
    if (isResumed) return
    const first = await this.#measure(0)
    await this.save()
    this.announce(first)
  }

  ready(): Promise<void> {
    return this.#gather(1)
  }

  async pay(round: number): Promise<boolean> {
    try {
      await this.#account?.spend({ rate: 1, steps: 1, noise: this.#options.plan.privacy!.noise })
      return true
    } catch (error) {
      if (!(error instanceof LearningError && error.code === 'LEARNING_TASK_INVALID')) throw error
    }
    const mend = 'the privacy budget covers no round; use more noise or a larger epsilon'
    demand(round > 1, 'LEARNING_OPTION_INVALID', mend)
    this.#tell({ kind: 'budget-spent', round: round - 1, epsilon: this.#account!.spent })
    return false
  }

  spent(): { readonly epsilon?: number } {
    return this.#account === undefined ? {} : { epsilon: this.#account.spent }
  }

  async train({ round, keepPayment }: RoundAttempt): Promise<Result<ModelRound, string>> {
    const { privacy, ties = [] } = this.#options.plan
    const { step, average } = await this.#steps.train(round, this.#model, keepPayment)
    this.#reasons = [...step.reasons.values()]
    if (!average.ok) return average
    const mean = average.value.finish(this.#optimiser)
    this.#model = privacy ? withTies(withUsableVariances(mean, this.#model), ties) : mean
    return ok(await this.#measure(round, step))
  }

  giveUp({ round, attempt }: RoundAttempt, fault: string): Error | undefined {
    if (this.#options.plan.isPrivate === true && attempt < attemptsMax) return undefined
    return failure(`round ${round} ${fault}`, this.#reasons)
  }

  save(): Promise<void> {
    return saveModel(this.#options.store, this.#model, this.#rounds)
  }

  announce(result: ModelRound): void {
    this.#tell({ kind: 'model-measured', ...result })
  }

  /** Waits for the workers, as long as further ones come. By default, the fewest of a round are enough. */
  async #gather(patience: number, wanted?: number): Promise<void> {
    const { roster } = this.#workers
    const least = this.#options.plan.isPrivate === true ? aggregationMembersMin : 1
    const absences = () => roster.members.flatMap(({ absence }) => absence ?? [])
    const count = () => roster.present.length
    const isOver = (workers: number) =>
      workers < least && absences().length > 0 && absences().every(({ kind }) => kind === 'stopped')
    const [waitMs, nextMs] = [patience * this.#gatherMs, this.#gatherMs]
    const terms = { count, wanted: wanted ?? least, least, waitMs, nextMs, isOver }
    const workers = await gather({ ...this.#options, tell: this.#tell }, terms)
    if (workers >= Math.min(least, terms.wanted)) return
    const what = workers === 0 ? 'no worker is there' : 'a private round needs three workers'
    const reasons = absences().map(({ reason }) => reason)
    throw failure(what, reasons)
  }

  /** Has the weights measured. Round 0 has not trained. */
  async #measure(round: number, trained?: ModelStep): Promise<ModelRound> {
    const lack = ({ counted, partial }: ModelStep) =>
      Math.max(
        0,
        this.#workers.roster.size - [...counted].filter((one) => !partial.has(one)).length,
      )
    const updates = trained === undefined ? 0 : lack(trained)
    const { step: measured, metrics } = await this.#steps.measure(round, this.#model)
    const reasons = Object.fromEntries([...(measured?.reasons ?? []), ...(trained?.reasons ?? [])])
    const missing = { updates, measurements: measured === undefined ? 0 : lack(measured), reasons }
    const result: ModelRound = {
      round,
      updates: trained?.counted.size ?? 0,
      metrics,
      ...this.#traffic(),
      ...(missing.updates + missing.measurements > 0 && { missing }),
      ...this.spent(),
    }
    this.#rounds = [...this.#rounds, result]
    return result
  }
}

function failure(what: string, reasons: readonly string[]): LearningError {
  const shown = [...new Set(reasons)].slice(0, reasonsShownMax).map((one) => `a worker ${one}`)
  const why = shown.join('; ') || 'start the workers, and then the training again'
  return new LearningError('LEARNING_SWARM_FAILED', `${what}: ${why}`)
}
