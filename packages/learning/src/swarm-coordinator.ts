// Coordinates a training. In each round the workers train the network, which the coordinator then
// measures on digits that no worker trained on, and it saves a checkpoint. Workers may come, leave,
// crash or lie at any time. `TaskRounds` and `PrivateRounds` are the two ways of training a round.

import { type Clock, type Logger, type Random, type Store, sleep } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type Agent, Coordinator } from '@myelin/fabric'
import { publicKeyOf } from '@myelin/identity'
import { AsynchronousRounds } from './asynchronous-rounds.ts'
import { dropCheckpoint, loadCheckpoint, type RoundResult, saveCheckpoint } from './checkpoint.ts'
import type { Dataset } from './dataset.ts'
import { fitInputs } from './edges.ts'
import { demand, LearningError } from './errors.ts'
import { evaluate } from './evaluation.ts'
import { finiteOr, weightsToBytes } from './federated.ts'
import { type Network, networkFromWeights } from './network.ts'
import { firstNetwork, type SwarmPlan } from './plan.ts'
import { receiptAction, receiptMessage } from './receipts/receipt-checker.ts'
import { issueReceipts } from './receipts/round-receipt.ts'
import { dismissWorkers } from './rounds/farewell.ts'
import { PrivateRounds } from './secure-aggregation/private-rounds.ts'
import { ServerOptimiser } from './sessions/server-optimiser.ts'
import type { StatementSigner } from './statement-signer.ts'
import { type BudgetEntry, SwarmBudget, samplingOf } from './swarm-budget.ts'
import type { RoundTrainer, SentUpdate, SwarmEvent } from './swarm-events.ts'
import { TaskRounds } from './task-rounds.ts'
import { findSecondServer } from './two-servers/halved-updates.ts'

/** Options of `runSwarmCoordinator`. */
export interface SwarmCoordinatorOptions {
  /** The agent that coordinates the training. */
  readonly agent: Agent
  readonly clock: Clock
  readonly logger: Logger
  /** Needed for private rounds. */
  readonly random?: Random
  /** Signs a receipt for each round, with which the workers check that their updates counted. */
  readonly signer?: StatementSigner
  /** Keeps the checkpoints, and the account of a training with a privacy budget. */
  readonly store: Store
  /** The training to run. */
  readonly plan: SwarmPlan
  /** Examples that no worker trains on, for measuring the network. */
  readonly test: Dataset
  /** Stops the training when it aborts. */
  readonly signal: AbortSignal
  /** How long the first round waits for the next worker, until all are there, in ms. */
  readonly gatherMs?: number
  /** The ε that an earlier run of this training has reported. The account begins with no less. */
  readonly epsilonBefore?: number | undefined
  /** Called for each event of the training. */
  readonly onEvent?: (event: SwarmEvent) => void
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
const gatherStepMs = 20

/**
 * Runs the training to its end. Rejects with `LEARNING_SWARM_FAILED` if a round has no usable
 * update, or if failed attempts have used up the privacy budget before the first round.
 */
export async function runSwarmCoordinator(options: SwarmCoordinatorOptions): Promise<SwarmOutcome> {
  using training = new SwarmTraining(options)
  return await training.run()
}

class SwarmTraining implements Disposable {
  readonly #options: SwarmCoordinatorOptions
  readonly #coordinator: Coordinator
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
    const { agent, clock, logger, plan, random } = options
    const signal = AbortSignal.any([options.signal, this.#failure.signal])
    this.#network = firstNetwork(plan)
    this.#test = fitInputs(options.test, plan.shape)
    this.#optimiser = new ServerOptimiser({ strategy: plan.strategy ?? 'fedavg' })
    const { privacy } = plan
    this.#budget = privacy && new SwarmBudget({ ...plan, privacy }, options.store)
    const tell = (event: SwarmEvent) => this.#tell(event)
    this.#coordinator = this.#resources.use(
      new Coordinator({
        agent,
        clock,
        logger,
        onEvent: tell,
        mayRegister: (worker) => this.#trainer.accepts(worker),
        beforeTask: (worker, task) => this.#trainer.releases?.(worker, task) ?? true,
      }),
    )
    const payRepeat = (round: number) => this.#payRepeat(round + 1)
    const parts = { agent, coordinator: this.#coordinator, clock, plan, signal, tell, payRepeat }
    const needsRandom = plan.isPrivate === true || plan.hasSecondServer === true
    const mend = 'private rounds need a source of randomness; pass random'
    demand(!needsRandom || random !== undefined, 'LEARNING_OPTION_INVALID', mend)
    const isHidden = needsRandom || plan.privacy !== undefined || plan.rule !== undefined
    const needsUpdates = plan.strategy === 'scaffold' || plan.strategy === 'fedbuff'
    demand(
      !(needsUpdates && isHidden),
      'LEARNING_OPTION_INVALID',
      `${plan.strategy} needs plain updates and their mean; leave out the strategy or the protection`,
    )
    if (plan.isPrivate === true && random !== undefined) {
      this.#trainer = this.#resources.use(new PrivateRounds({ ...parts, random }))
    } else if (plan.strategy === 'fedbuff')
      this.#trainer = this.#resources.use(new AsynchronousRounds(parts))
    else this.#trainer = this.#resources.use(new TaskRounds({ ...parts, random }))
    this.#resources.use(
      agent.handle('status-update', ({ payload, from }) => {
        if (this.#coordinator.has(from))
          this.#tell({ kind: 'status', worker: from, status: payload })
      }),
    )
  }

  async run(): Promise<SwarmOutcome> {
    const { plan, store, signal } = this.#options
    await this.#resume()
    await this.#gather()
    while (this.#rounds.length < plan.rounds) {
      signal.throwIfAborted()
      if (!(await this.#isAffordable())) break
      await this.#runRound(this.#rounds.length).catch((error) => {
        this.#failure.signal.throwIfAborted()
        // A round that could not afford to repeat its tasks is refused when it is entered again.
        if (!this.#isShort || error?.code !== 'LEARNING_SWARM_FAILED') throw error
      })
    }
    await this.#options.onNetwork?.(this.#network)
    // The second server serves other trainings, too.
    if (plan.hasSecondServer !== true)
      await dismissWorkers(this.#coordinator, this.#rounds.length, this.#options)
    // These come last, because a start without them is another training.
    await dropCheckpoint(store)
    await this.#budget?.drop()
    const accuracy = this.#rounds.at(-1)?.accuracy ?? 0
    return {
      accuracy,
      rounds: this.#rounds,
      reassigned: this.#coordinator.reassigned,
      rejected: this.#trainer.rejected,
      refusals: Object.fromEntries(this.#refusals),
      ...this.#spent(),
    }
  }

  /** Enters the next round into the account of the examples, unless it would exceed the budget. */
  async #isAffordable(): Promise<boolean> {
    const entry = await this.#budget?.enter(this.#rounds.length + 1)
    if (entry === undefined) return true
    await this.#options.onBudget?.(entry)
    const { isAllowed, round, epsilon } = entry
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

  #spent(): { readonly epsilon?: number } {
    return this.#budget === undefined ? {} : { epsilon: this.#budget.spent }
  }

  [Symbol.dispose](): void {
    this.#resources.dispose()
  }

  async #resume(): Promise<void> {
    const { store, plan, epsilonBefore } = this.#options
    const checkpoint = await loadCheckpoint(store, plan, this.#network.weights.length)
    await this.#budget?.resume(checkpoint?.rounds.length ?? 0, epsilonBefore)
    if (checkpoint === undefined) return
    this.#network = networkFromWeights(plan.shape, checkpoint.weights, plan.model)
    this.#rounds = [...checkpoint.rounds]
    this.#tell({ kind: 'resumed', round: this.#rounds.length })
  }

  /** Waits for the workers for a limited time, and then starts with those that have come. */
  async #gather(): Promise<void> {
    const { plan, clock, signal, gatherMs = gatherMsDefault } = this.#options
    await this.#awaitSecondServer()
    let untilMs = clock.monotonicMs() + gatherMs
    let seen = -1
    while (clock.monotonicMs() < untilMs) {
      const all = this.#coordinator.workers.length
      const workers = plan.hasSecondServer === true ? all - 1 : all
      if (workers >= plan.workers) return
      if (workers !== seen) this.#tell({ kind: 'waiting', workers, wanted: plan.workers })
      // A hundred workers on one machine need a minute to start.
      if (workers > seen) untilMs = clock.monotonicMs() + gatherMs
      seen = workers
      await sleep(clock, gatherStepMs, signal)
    }
  }

  async #awaitSecondServer(): Promise<void> {
    const { plan, clock, signal } = this.#options
    if (plan.hasSecondServer !== true) return
    while (findSecondServer(this.#coordinator) === undefined)
      await sleep(clock, gatherStepMs, signal)
  }

  async #runRound(round: number): Promise<void> {
    const { plan, agent, store } = this.#options
    const before = agent.traffic()
    this.#tell({ kind: 'round-started', round: round + 1, rounds: plan.rounds, ...this.#spent() })
    const old = this.#network.weights
    const { weights: mean, updates, sent } = await this.#trainer.train(round, old)
    this.#failure.signal.throwIfAborted()
    this.#isShort = false
    const next = plan.strategy === undefined ? mean : this.#optimiser.step(old, mean)
    const weights = finiteOr(next, old, this.#options.logger)
    this.#network = networkFromWeights(plan.shape, weights, plan.model)
    const { accuracy } = evaluate(this.#network, this.#test)
    const after = agent.traffic()
    const bytes = after.bytesSent + after.bytesReceived - before.bytesSent - before.bytesReceived
    const messages =
      after.messagesSent + after.messagesReceived - before.messagesSent - before.messagesReceived
    const result = { round: round + 1, accuracy, bytes, messages }
    this.#rounds.push(result)
    await saveCheckpoint(store, plan, { weights: this.#network.weights, rounds: this.#rounds })
    this.#tell({ kind: 'round-finished', ...result, updates, ...this.#spent() })
    await this.#confirm(round + 1, sent, { before: old, after: weights })
  }

  /** Sends a receipt for each update to the worker that it came from. */
  async #confirm(
    round: number,
    sent: readonly SentUpdate[],
    { before, after }: { readonly before: Float32Array; readonly after: Float32Array },
  ): Promise<void> {
    const { agent, signer, logger } = this.#options
    if (signer === undefined) return
    const hashes = { before: sha256(weightsToBytes(before)), after: sha256(weightsToBytes(after)) }
    const epsilon = this.#budget?.spent ?? Number.POSITIVE_INFINITY
    const sampling = samplingOf(this.#options.plan)
    const contributions = sent.map(({ worker, commitment }) => {
      return { publicKey: publicKeyOf(worker), commitment }
    })
    const receipts = await issueReceipts(
      signer,
      { round, ...hashes, epsilon, sampling },
      contributions,
    )
    const sending = receipts.map((receipt, at) => {
      const message = { action: receiptAction, body: receiptMessage.encode(receipt) }
      return agent.send(sent[at]!.worker, 'coordination', message)
    })
    // A worker that has left misses only its proof.
    for (const { status } of await Promise.allSettled(sending))
      if (status === 'rejected') logger.log('debug', 'receipt-undelivered', { round })
  }

  #tell(event: SwarmEvent): void {
    if (event.kind === 'update-rejected')
      this.#refusals.set(event.reason, (this.#refusals.get(event.reason) ?? 0) + 1)
    this.#options.onEvent?.(event)
  }
}
