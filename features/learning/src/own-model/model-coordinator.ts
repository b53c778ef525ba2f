// The task of a model that only the workers can compute, such as one in PyTorch. Each round has two
// steps. In the first one, every worker trains the weights on its own data, and the coordinator averages them. In
// the second one, every worker measures the new weights. The coordinator needs neither data nor a model.

import { err, hexDecode, ok, type Result, withDeadline } from '@myelin/base'
import type { Coordinator } from '@myelin/fabric'
import { runCoordinator, type Training } from '../coordination/coordinator.ts'
import { checkOptions, demand, LearningError } from '../errors.ts'
import type { PrivacyUse } from '../privacy/ledger.ts'
import { usesKey } from '../privacy/worker-uses.ts'
import type { ReceiptTerms } from '../receipts/receipt-notice.ts'
import { returnMs } from '../rounds/deadline.ts'
import { type RoundAttempt, trafficMeter } from '../rounds/engine.ts'
import type { OnTurn, TaskParameters } from '../rounds/events.ts'
import { gather } from '../rounds/gather.ts'
import { TaskAccount } from '../task-account.ts'
import { GlobalModel } from './global-model.ts'
import { modelOf, type Tensors, tensorsOf } from './model.ts'
import { budgetOf, coveredTasks, hidesWorkers, type TaskCounts, usesOf } from './model-budget.ts'
import { loadModel, modelCheckpointKeys, saveModel } from './model-checkpoint.ts'
import type {
  ModelCoordinatorOptions,
  ModelEvent,
  ModelOutcome,
  ModelRound,
} from './model-events.ts'
import { checkPlan, coordinatorRules } from './model-plan.ts'
import type { ModelStep } from './model-step.ts'
import { type Aggregate, type Measured, ModelSteps, type Trained } from './model-steps.ts'
import { ModelWorkers, type RoundInput } from './model-workers.ts'
import { checkNoise } from './noise-check.ts'
import { PlanCheck, workersMin } from './plan-check.ts'
import { valueParameters } from './round-values.ts'
import { sitesOf, withRecentSites } from './site-figures.ts'
import { failure, type Reasons } from './worker-reasons.ts'

const gatherMsDefault = 60_000
/** The first worker may take so many times as long, since a person has to bring it a token. */
const firstWorkerFactor = 60
/** How often a private round begins before the training gives up. */
const attemptsMax = 3

/**
 * Trains your own model to the end of the plan. The workers are programs, such as those that call
 * `myelin.swarm.work` in Python. Rejects with `LEARNING_SWARM_FAILED` if a round has no usable update, or no worker.
 */
export async function runModelCoordinator(options: ModelCoordinatorOptions): Promise<ModelOutcome> {
  checkOptions('runModelCoordinator', options, coordinatorRules)
  const { model, ...rest } = options
  const { tensors, ...outcome } = await trainModel(
    rest,
    new GlobalModel(tensorsOf(model), rest.plan),
  )
  return { model: modelOf(tensors), ...outcome }
}

export interface TrainingOptions extends Omit<ModelCoordinatorOptions, 'model'> {
  /** Ends the training for good when it aborts. Only the checkpoint then has the weights of the last finished round. */
  readonly end?: AbortSignal
  readonly onTurn?: OnTurn
  readonly aggregate?: Aggregate
  /** Whether a worker that fails is started again, and the caller ends the training if that does not help. */
  readonly doWorkersRestart?: boolean
  /** How many workers the first round waits for, if some are known to come later. */
  readonly firstWorkers?: () => number
}
type Outcome = Omit<ModelOutcome, 'model'> & { readonly tensors: Tensors }

/** The same without further copies of the weights. It disposes of the model. */
export async function trainModel(options: TrainingOptions, model: GlobalModel): Promise<Outcome> {
  checkPlan(options.plan, model.tensors, options.random)
  const { plan, end, cluster } = options
  const { rounds, quorum: _quorum, deadlineMs: _deadlineMs, ...lasting } = plan
  return await runCoordinator(options, {
    rounds,
    end,
    terms: {
      hasOwnAggregate: options.aggregate !== undefined,
      plan: lasting,
      shapes: [...model.tensors].map(([name, { shape }]) => [name, shape]),
    },
    keys: [...modelCheckpointKeys, usesKey],
    hasBudget: plan.privacy !== undefined,
    onEvent: (event) => options.onEvent?.(event),
    open: async (store, signal) => new ModelTraining({ ...options, store, signal }, model),
    // What fails on one machine, such as its disk, may work for a standby.
    isFinal: (error) => cluster === undefined || error instanceof LearningError,
    summaryOf: ({ rejected }) => rejected,
    adopt: (store, rejected) => storedOutcome({ ...options, store }, model, Number(rejected)),
  })
}

/** Announces the rounds that another coordinator has led. */
async function storedOutcome(
  options: TrainingOptions,
  model: GlobalModel,
  rejected: number,
): Promise<Outcome> {
  const saved = await loadModel(options.store, model.tensors, options.logger)
  const { tensors = model.tensors, rounds = [] } = saved ?? {}
  for (const result of rounds)
    await announceRound(options, result, result === rounds.at(-1) ? tensors : undefined)
  return { tensors, rounds, rejected }
}

/** Only the last finished round has its `tensors`. */
async function announceRound(
  { onRound, onEvent }: TrainingOptions,
  result: ModelRound,
  tensors: Tensors | undefined,
): Promise<void> {
  let current = tensors
  const weights = () => {
    const advice = `the weights of round ${result.round} are gone; take them before onRound ends`
    demand(current !== undefined, 'LEARNING_OPTION_INVALID', advice)
    return modelOf(current)
  }
  if (current !== undefined) await onRound?.(result, weights)
  current = undefined
  onEvent?.({ kind: 'model-measured', ...result })
}

class ModelTraining implements Training<ModelRound, Outcome> {
  readonly #options: TrainingOptions
  readonly #workers: ModelWorkers
  readonly #steps: ModelSteps
  readonly #check: PlanCheck
  readonly #gatherMs: number
  readonly #traffic: ReturnType<typeof trafficMeter>
  readonly #model: GlobalModel
  #account: TaskAccount | undefined
  /** Why workers have given no update in the last attempt. */
  #reasons: Reasons = []
  #rounds: readonly ModelRound[] = []
  #values: { readonly round: number; readonly values: TaskParameters } | undefined
  /** What the receipt of the last round names. */
  #trained: Pick<ReceiptTerms, 'before' | 'sent'> | undefined
  #hasLostChanges = false

  constructor(options: TrainingOptions, model: GlobalModel) {
    const { gatherMs = gatherMsDefault } = options
    this.#options = options
    this.#gatherMs = gatherMs
    this.#traffic = trafficMeter(options.agent)
    this.#model = model
    const onEvent = this.#tell
    this.#workers = new ModelWorkers({ ...options, gatherMs, onEvent }, model)
    this.#steps = new ModelSteps(this.#workers, options)
    this.#check = new PlanCheck(this.#workers, options.plan, this.#warn)
  }

  readonly #warn = (text: string): void => {
    const { onEvent, logger } = this.#options
    if (onEvent === undefined) logger.log('warn', 'training-warning', { text })
    else onEvent({ kind: 'warning', text })
  }

  readonly #tell = (event: ModelEvent): void => {
    if (event.kind === 'changes-lost' && this.#hasLostChanges) return
    this.#hasLostChanges ||= event.kind === 'changes-lost'
    this.#options.onEvent?.(event)
  }

  get coordinator(): Coordinator {
    return this.#workers.coordinator
  }

  async finish(): Promise<Outcome> {
    const { rejected } = this.#workers.roster
    return { tensors: this.#model.tensors, rounds: this.#rounds, rejected }
  }

  receiptOf({ round, epsilon = Number.POSITIVE_INFINITY }: ModelRound): ReceiptTerms {
    const { privacy } = this.#options.plan
    const sampling = privacy === undefined ? 'shuffled' : hidesWorkers(privacy) ? 'all' : 'poisson'
    return { ...this.#trained!, round, after: this.#hash(), epsilon, sampling }
  }

  #hash(): Uint8Array {
    return hexDecode(this.#model.version.hash)!
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(
      [this.#workers, this.#steps, this.#model].map((one) => one[Symbol.asyncDispose]()),
    )
  }

  done(): number {
    return this.#rounds.at(-1)?.round ?? 0
  }

  async load(): Promise<boolean> {
    const { store, logger, plan } = this.#options
    const saved = await loadModel(store, this.#model.tensors, logger)
    this.#rounds = saved?.rounds ?? []
    if (this.done() === 0) checkNoise(plan, this.#model.tensors)
    this.#check.skip(saved?.members ?? [])
    await this.#model.open(saved?.tensors)
    if (plan.sumBits === 32) this.#steps.lastSum = saved?.lastSum
    this.#workers.roster.restore(saved?.members ?? [])
    this.#workers.isResuming = saved !== undefined
    return saved !== undefined
  }

  async begin(isResumed: boolean): Promise<void> {
    const { plan, store } = this.#options
    // The process may have ended before the last results were heard.
    for (const round of this.#rounds) await this.announce(round)
    if (plan.privacy !== undefined) {
      const account = await TaskAccount.open(budgetOf(plan.privacy), store)
      this.#account = account
      // The rounds of the checkpoint count even if the account is gone.
      // Only the last measurement can have been left out for the budget.
      for (const use of usesOf(plan.privacy, { rounds: this.done(), measurements: this.done() })) {
        const isOther = ({ noise }: PrivacyUse) => plan.privacy?.examples && noise !== use.noise
        const paid = account.uses.filter((one) => !isOther(one))
        const steps = use.steps - paid.reduce((sum, one) => sum + one.steps, 0)
        if (steps > 0) await account.spend({ ...use, steps })
      }
      const { rounds } = this.#tasksAhead(isResumed ? 0 : 1)
      if (rounds > 0 && this.done() + rounds < plan.rounds)
        this.#warn(
          `the privacy budget covers only ${this.done() + rounds} of ${plan.rounds} rounds`,
        )
    }
    const wanted = this.#options.firstWorkers?.() ?? plan.workers
    if (this.done() < plan.rounds) await this.#gather(firstWorkerFactor, wanted)
    if (!isResumed) await this.#check.run(0, () => this.#tasksAhead(1), true)
    this.#traffic()
    if (isResumed) return
    const first = await this.#measure(0)
    await this.save()
    await this.announce(first)
  }

  async ready(): Promise<void> {
    await this.#gather(1)
    await this.#check.run(this.done() + 1, () => this.#tasksAhead(0), false)
  }

  /** Masked results stay with the workers until their sum, so a round that ends before it costs nothing. */
  async pay(round: number): Promise<boolean> {
    const unpaid = this.#unpaid()
    if (unpaid ? this.#account!.covers(unpaid) : await this.#spend({ rounds: 1 })) return true
    const mend = 'the privacy budget covers no round; use more noise or a larger epsilon'
    demand(round > 1, 'LEARNING_OPTION_INVALID', mend)
    this.#tell({ kind: 'budget-spent', round: round - 1, epsilon: this.#account!.spent })
    return false
  }

  spent(): { readonly epsilon?: number } {
    return this.#account ? { epsilon: this.#account.spentWith(this.#unpaid() ?? []) } : {}
  }

  async train({ round }: RoundAttempt): Promise<Result<ModelRound, string>> {
    const pay = async () => {
      for (const use of this.#unpaid() ?? []) await this.#account!.spend(use)
    }
    const before = this.#hash()
    const trained = await this.#steps.train(await this.#inputOf(round), pay)
    this.#trained = { before, sent: trained.sent ?? [] }
    this.#reasons = trained.step.reasons
    return trained.fault === undefined
      ? ok(await this.#measure(round, trained))
      : err(trained.fault)
  }

  giveUp({ round, attempt }: RoundAttempt, fault: string): Error | undefined {
    if (this.#options.plan.isPrivate === true && attempt < attemptsMax) return undefined
    return failure(`round ${round} ${fault}`, this.#reasons, this.#workers.roster.members)
  }

  save(): Promise<void> {
    const { members } = this.#workers.roster
    this.#workers.isResuming = false
    return saveModel(this.#options.store, this.#model, {
      rounds: this.#rounds,
      members,
      lastSum: this.#steps.lastSum,
    })
  }

  announce(result: ModelRound): Promise<void> {
    const isLast = result.round === this.done()
    return announceRound(this.#options, result, isLast ? this.#model.tensors : undefined)
  }

  /** A round that is repeated keeps its values. */
  async #inputOf(round: number): Promise<RoundInput> {
    const { valuesFor = () => ({}), clock, signal } = this.#options
    const asked = Math.max(1, round)
    if (this.#values?.round !== asked) {
      const given = Promise.resolve(valuesFor(asked, this.#rounds))
      const values = await withDeadline(given, { clock, signal, what: 'the values of a round' })
      this.#values = { round: asked, values: valueParameters(values) }
    }
    return { round, model: this.#model, values: this.#values.values }
  }

  /** Waits for the workers, as long as further ones come. By default, the fewest of a round are enough. */
  async #gather(patience: number, wanted?: number): Promise<void> {
    const { roster } = this.#workers
    const { quorum = 1, deadlineMs } = this.#options.plan
    const least = workersMin(this.#options.plan)
    const workMs = Math.max(0, ...roster.members.map(({ tookMs }) => tookMs?.train ?? 0))
    const absences = () => roster.members.flatMap(({ absence }) => absence ?? [])
    const count = () => roster.present.length
    const isFinal = () =>
      absences().length > 0 && absences().every(({ kind }) => kind === 'stopped')
    const isOver = (workers: number) =>
      workers < least && (isFinal() || this.#workers.isBroken('train'))
    const usualMs = returnMs('needed', workMs, patience * this.#gatherMs)
    const waitMs = wanted === undefined ? (deadlineMs ?? usualMs) : usualMs
    // After a restart, a worker that is not back yet may have hours of work.
    const isMissed = absences().length > 0
    const nextMs = Math.max(this.#gatherMs, isMissed ? returnMs('spare', workMs, 0) : 0)
    const terms = { count, wanted: wanted ?? least, least, waitMs, nextMs, isOver }
    const workers = await gather({ ...this.#options, tell: this.#tell }, terms)
    if (workers >= Math.min(least, terms.wanted)) return
    const lack =
      least === quorum
        ? `the quorum needs ${quorum} workers`
        : `a private round needs ${least === 3 ? 'three' : least} workers`
    const what = workers === 0 ? 'no worker is there' : lack
    const reasons = roster.members.flatMap(({ agent, absence }) =>
      absence === undefined ? [] : [[agent, absence.reason] as const],
    )
    throw failure(what, reasons, roster.members)
  }

  /** What the budget covers of the rest of the plan. `before` is the number of measurements before the next round. */
  #tasksAhead(before: number): TaskCounts {
    const { privacy, rounds: all } = this.#options.plan
    const rounds = all - this.done()
    const tasks = { rounds, measurements: rounds + before }
    if (privacy === undefined) return tasks
    const covers = (some: TaskCounts) => this.#account!.covers(usesOf(privacy, some))
    if (covers(tasks)) return tasks
    // A round takes place even if its measurement cannot.
    return coveredTasks({ rounds, measurements: tasks.measurements - 1 }, covers)
  }

  /** What a masked round will cost at its sum. */
  #unpaid(): readonly PrivacyUse[] | undefined {
    const { privacy, isPrivate } = this.#options.plan
    return privacy && isPrivate === true ? usesOf(privacy, { rounds: 1 }) : undefined
  }

  /** Resolves to false if the budget does not cover these tasks. */
  async #spend(tasks: Partial<TaskCounts>): Promise<boolean> {
    const { privacy } = this.#options.plan
    try {
      for (const use of privacy ? usesOf(privacy, tasks) : []) await this.#account!.spend(use)
      return true
    } catch (error) {
      if (error instanceof LearningError && error.code === 'LEARNING_TASK_INVALID') return false
      throw error
    }
  }

  /** Where whole workers are hidden, a measurement would have no noise. */
  async #measured(input: RoundInput): Promise<Measured> {
    const { privacy } = this.#options.plan
    if (hidesWorkers(privacy)) return { metrics: {} }
    if (await this.#spend({ measurements: 1 })) return await this.#steps.measure(input)
    this.#warn(`round ${input.round} has no metrics, since the privacy budget does not cover them`)
    return { metrics: {} }
  }

  /** Has the weights measured. Round 0 has not trained. */
  async #measure(round: number, { step: trained, loss, sites: ofUpdates }: Partial<Trained> = {}) {
    const { roster } = this.#workers
    const lack = ({ counted, partial }: ModelStep, wanted = roster.size) =>
      Math.max(0, wanted - [...counted].filter((one) => !partial.has(one)).length)
    const updates = trained === undefined ? 0 : lack(trained, this.#options.plan.sample)
    const found = await this.#measured(await this.#inputOf(round))
    const { step: measured, metrics } = found
    const sites = sitesOf(roster.members, ofUpdates, found.sites)
    const reasons = Object.fromEntries([...(measured?.reasons ?? []), ...(trained?.reasons ?? [])])
    const missing = { updates, measurements: measured === undefined ? 0 : lack(measured), reasons }
    const result: ModelRound = {
      round,
      updates: trained?.counted.size ?? 0,
      metrics,
      ...(loss !== undefined && { loss }),
      ...this.#traffic(),
      ...(missing.updates + missing.measurements > 0 && { missing }),
      ...(this.#account && { epsilon: this.#account.spent }),
      ...(sites.length > 0 && { sites }),
    }
    this.#rounds = withRecentSites([...this.#rounds, result])
    return result
  }
}
