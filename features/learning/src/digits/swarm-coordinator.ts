// The task of digits. In each round the workers train the network, which the coordinator then measures on digits
// that no worker trained on. `TaskRounds` and `PrivateRounds` are the two ways of training a round.

import { err, ok, type Random, type Result } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import { sha256 } from '@myelin/crypto'
import type { Coordinator, CoordinatorEvent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import {
  type CoordinatorParts,
  runCoordinator,
  type Training,
} from '../coordination/coordinator.ts'
import { Workers } from '../coordination/workers.ts'
import type { Dataset } from '../dataset.ts'
import { checkOptions, LearningError } from '../errors.ts'
import { evaluate } from '../evaluation.ts'
import { finiteOr, weightsToBytes } from '../federated.ts'
import { type Network, networkFromWeights } from '../network.ts'
import type { ReceiptTerms } from '../receipts/receipt-notice.ts'
import { demandDefences } from '../rounds/defences.ts'
import { type RoundAttempt, trafficMeter } from '../rounds/engine.ts'
import type { OnTurn, RoundResult, SwarmEvent } from '../rounds/events.ts'
import { gather } from '../rounds/gather.ts'
import { Roster } from '../rounds/roster.ts'
import { ServerOptimiser } from '../sessions/server-optimiser.ts'
import { checkpointPath, loadCheckpoint, saveCheckpoint } from './checkpoint.ts'
import { fitInputs } from './edges.ts'
import { findSecondServer } from './halved-updates.ts'
import { firstNetwork, type SwarmPlan } from './plan.ts'
import { PrivateRounds, privateAttemptsMax } from './private-rounds.ts'
import { maskingMark } from './private-worker.ts'
import type { RoundTrainer, TrainedRound } from './round-trainer.ts'
import { accountPath, type BudgetEntry, SwarmBudget, samplingOf } from './swarm-budget.ts'
import { TaskRounds } from './task-rounds.ts'

/** Options of `runSwarmCoordinator`. */
export interface SwarmCoordinatorOptions extends CoordinatorParts {
  /** Needed for private rounds. */
  readonly random?: Random
  /** The training to run. */
  readonly plan: SwarmPlan
  /** Examples that no worker trains on, for measuring the network. */
  readonly test: Dataset
  /** How long the first round waits for the next worker, until all are there, in ms. */
  readonly gatherMs?: number
  /** The ε that an earlier run of this training has reported. The account begins with no less. */
  readonly epsilonBefore?: number | undefined
  /** Called for each event of the training. */
  readonly onEvent?: (event: SwarmEvent) => void
  /** @internal */
  readonly onTurn?: OnTurn
  /**
   * Called before each round of a training with a privacy budget, and before a round or a task is repeated. The work
   * begins when the result is there, and the training fails if it rejects.
   */
  readonly onBudget?: (entry: BudgetEntry) => Promise<void> | void
  /** Called with the trained network at the end. */
  readonly onNetwork?: (network: Network) => Promise<void> | void
}

/** The result of a training. */
export interface SwarmOutcome {
  /** The accuracy after the last round, from 0 to 1. */
  readonly accuracy: number
  /** The results of all rounds. */
  readonly rounds: readonly RoundResult[]
  /** How many tasks were given to another worker. */
  readonly reassigned: number
  /** How many updates were refused. */
  readonly rejected: number
  /** How many updates were refused for each reason. */
  readonly refusals?: Readonly<Record<string, number>>
  /** How much may be known about one example, in a training with a privacy budget. */
  readonly epsilon?: number
}

const gatherMsDefault = 15_000
/** A shard that so many workers have lost is given up. */
const shardAttemptsMax = 5

const coordinatorRules: OptionRules<SwarmCoordinatorOptions> = {
  agent: is.object,
  clock: is.object,
  logger: is.object,
  random: is.object,
  signer: is.object,
  cluster: is.object,
  store: is.object,
  plan: is.object,
  test: is.object,
  signal: is.signal,
  gatherMs: is.number,
  epsilonBefore: is.number,
  onEvent: is.callback,
  onTurn: is.callback,
  onBudget: is.callback,
  onNetwork: is.callback,
}

type Report = TrainedRound & { readonly before: Float32Array }

/**
 * Runs the training to its end. Rejects with `LEARNING_SWARM_FAILED` if a round has no usable
 * update, or if failed attempts have used up the privacy budget before the first round.
 */
export async function runSwarmCoordinator(options: SwarmCoordinatorOptions): Promise<SwarmOutcome> {
  checkOptions('runSwarmCoordinator', options, coordinatorRules)
  demandDefences('digits', options.plan, options.random)
  const { plan } = options
  const keys = [checkpointPath, ...(plan.privacy === undefined ? [] : [accountPath(plan)])]
  return await runCoordinator<Report, SwarmOutcome>(options, {
    rounds: plan.rounds,
    terms: plan,
    keys,
    hasBudget: plan.privacy !== undefined,
    onEvent: (event) => options.onEvent?.(event),
    open: async (store, signal) => new SwarmTraining({ ...options, store, signal }),
    // Its workers outlast a training.
    isFinal: () => false,
    summaryOf: (outcome) => outcome,
    adopt: async (_store, outcome) => outcome as SwarmOutcome,
    discard: async (store) => {
      for (const key of keys) await store.delete(key)
    },
  })
}

class SwarmTraining implements Training<Report, SwarmOutcome> {
  readonly #options: SwarmCoordinatorOptions
  readonly #coordinator: Coordinator
  readonly #roster: Roster
  readonly #traffic: ReturnType<typeof trafficMeter>
  readonly #trainer: RoundTrainer
  readonly #resources = new DisposableStack()
  readonly #test: Dataset
  #network: Network
  #rounds: RoundResult[] = []
  readonly #optimiser: ServerOptimiser
  readonly #refusals = new Map<string, number>()
  readonly #budget: SwarmBudget | undefined
  /** Aborts with the error of a repetition that could not be entered. */
  readonly #failure = new AbortController()
  /** Whether the budget has refused a repetition. */
  #isShort = false

  constructor(options: SwarmCoordinatorOptions) {
    this.#options = options
    const { agent, clock, plan, random, onTurn } = options
    const signal = AbortSignal.any([options.signal, this.#failure.signal])
    this.#network = firstNetwork(plan)
    this.#test = fitInputs(options.test, plan.shape)
    this.#optimiser = new ServerOptimiser({ strategy: plan.strategy ?? 'fedavg' })
    const roster = new Roster(plan.workers)
    this.#roster = roster
    this.#traffic = trafficMeter(agent)
    const { privacy } = plan
    this.#budget = privacy && new SwarmBudget({ ...plan, privacy }, options.store)
    const tell = (event: SwarmEvent) => this.#tell(event)
    const { coordinator, questions } = this.#resources.use(
      new Workers(
        { ...options, signal },
        {
          attemptsMax: shardAttemptsMax,
          mayRegister: (worker, metadata) => this.#mayRegister(worker, metadata),
          beforeTask: (worker, task) => this.#trainer.releases?.(worker, task) ?? true,
          onEvent: (event) => this.#pass(event),
          onStatus: (worker, status) => tell({ kind: 'status', worker, status }),
        },
      ),
    )
    this.#coordinator = coordinator
    const payRepeat = (round: number) => this.#payRepeat(round + 1)
    const parts = {
      agent,
      coordinator,
      questions,
      roster,
      clock,
      plan,
      signal,
      tell,
      payRepeat,
      onTurn,
    }
    if (plan.isPrivate === true && random) this.#trainer = new PrivateRounds({ ...parts, random })
    else this.#trainer = this.#resources.use(new TaskRounds({ ...parts, random }))
  }

  get coordinator(): Coordinator {
    return this.#coordinator
  }

  /** The second server serves other trainings, too. */
  get keepsWorkers(): boolean {
    return this.#options.plan.hasSecondServer === true
  }

  receiptOf({ before, weights, sent }: Report): ReceiptTerms {
    return {
      sent,
      round: this.done(),
      before: sha256(weightsToBytes(before)),
      after: sha256(weightsToBytes(weights)),
      epsilon: this.#budget?.spent ?? Number.POSITIVE_INFINITY,
      sampling: samplingOf(this.#options.plan),
    }
  }

  async finish(): Promise<SwarmOutcome> {
    await this.#options.onNetwork?.(this.#network)
    const accuracy = this.#rounds.at(-1)?.accuracy ?? 0
    return {
      accuracy,
      rounds: this.#rounds,
      reassigned: this.#options.plan.isPrivate ? 0 : this.#coordinator.reassigned,
      rejected: this.#roster.rejected,
      refusals: Object.fromEntries(this.#refusals),
      ...this.spent(),
    }
  }

  done(): number {
    return this.#rounds.length
  }

  async pay(round: number): Promise<boolean> {
    const entry = await this.#budget?.enter(round)
    if (entry === undefined) return true
    await this.#options.onBudget?.(entry)
    const { isAllowed, epsilon } = entry
    if (isAllowed) return true
    this.#tell({ kind: 'budget-spent', round, epsilon })
    if (round > 1) return false
    const spent = `attempts at the first round have spent the privacy budget (epsilon ${epsilon.toFixed(2)})`
    const mend = 'begin another training in another folder'
    throw new LearningError('LEARNING_SWARM_FAILED', `${spent}; ${mend}`)
  }

  async #payRepeat(round: number): Promise<boolean> {
    try {
      const entry = await this.#budget?.enter(round)
      if (entry?.isAllowed === true) await this.#options.onBudget?.(entry)
      this.#isShort ||= entry?.isAllowed === false
      return entry?.isAllowed ?? true
    } catch (error) {
      this.#failure.abort(error)
      return false
    }
  }

  spent(): { readonly epsilon?: number } {
    return this.#budget === undefined ? {} : { epsilon: this.#budget.spent }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#resources.dispose()
  }

  async load(): Promise<boolean> {
    const { store, plan, epsilonBefore } = this.#options
    const checkpoint = await loadCheckpoint(store, plan, this.#network.weights.length)
    await this.#budget?.resume(checkpoint?.rounds.length ?? 0, epsilonBefore)
    if (checkpoint === undefined) return false
    this.#network = networkFromWeights(plan.shape, checkpoint.weights, plan.model)
    this.#rounds = [...checkpoint.rounds]
    return true
  }

  /** Waits for the workers for a limited time, and then starts with those that have come. */
  async begin(): Promise<void> {
    const { plan, clock, signal, gatherMs: nextMs = gatherMsDefault } = this.#options
    const servers = plan.hasSecondServer === true ? 1 : 0
    const found = () => (findSecondServer(this.#coordinator) === undefined ? 0 : 1)
    await gather({ clock, signal }, { count: found, wanted: servers })
    const count = () => this.#coordinator.workers.length - servers
    const tell = (event: SwarmEvent) => this.#tell(event)
    await gather({ clock, signal, tell }, { count, wanted: plan.workers, nextMs })
  }

  ready(attempt: number): Promise<void> | undefined {
    if (attempt === 1) this.#traffic()
    return this.#trainer.ready?.(attempt)
  }

  async train({ round, keepPayment }: RoundAttempt): Promise<Result<Report, string>> {
    const { plan, logger } = this.#options
    const before = this.#network.weights
    this.#isShort = false
    const trained = await this.#trainer
      .train(round - 1, before, keepPayment)
      .catch((error) => {
        if (!this.#isShort || error?.code !== 'LEARNING_SWARM_FAILED') throw error
        return err('no usable update')
      })
      .finally(() => this.#failure.signal.throwIfAborted())
    if (!trained.ok) return trained
    const { weights: mean } = trained.value
    const next = plan.strategy === undefined ? mean : this.#optimiser.step(before, mean)
    const weights = finiteOr(next, before, logger)
    this.#network = networkFromWeights(plan.shape, weights, plan.model)
    const { accuracy } = evaluate(this.#network, this.#test)
    this.#rounds.push({ round, accuracy, ...this.#traffic() })
    return ok({ ...trained.value, weights, before })
  }

  giveUp({ round, attempt }: RoundAttempt, fault: string): Error | undefined {
    const { isPrivate } = this.#options.plan
    // A round that could not afford to repeat its tasks is refused when it is entered again.
    if (this.#isShort || (isPrivate && attempt < privateAttemptsMax)) return undefined
    const why = isPrivate
      ? `no sum (${fault}); a private round needs three workers, of which most stay to the end`
      : `${fault}; check the workers' logs`
    return new LearningError('LEARNING_SWARM_FAILED', `round ${round} gave ${why}`)
  }

  save(): Promise<void> {
    const { store, plan } = this.#options
    return saveCheckpoint(store, plan, { weights: this.#network.weights, rounds: this.#rounds })
  }

  announce({ updates }: Report): void {
    this.#tell({ kind: 'round-finished', ...this.#rounds.at(-1)!, updates, ...this.spent() })
  }

  #mayRegister(worker: AgentId, [mark]: Uint8Array): boolean | string {
    if (this.#options.plan.isPrivate === true && mark !== maskingMark)
      return 'this training is private; upgrade this worker, which has to be one in TypeScript with "privacy"'
    return !this.#roster.refusals.has(worker)
  }

  /** The steps of a masked sum are no tasks that another worker could get. */
  #pass(event: CoordinatorEvent): void {
    if (this.#options.plan.isPrivate !== true) this.#tell(event)
    else if (event.kind === 'worker-lost') this.#tell({ ...event, freed: [] })
    else if (event.kind !== 'task-assigned') this.#tell(event)
  }

  #tell(event: SwarmEvent): void {
    if (event.kind === 'update-rejected')
      this.#refusals.set(event.reason, (this.#refusals.get(event.reason) ?? 0) + 1)
    this.#options.onEvent?.(event)
  }
}
