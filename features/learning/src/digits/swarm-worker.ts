// A worker of a training. It takes tasks from the coordinator, trains on its shard and sends the update,
// or takes part in private rounds.

import type { Clock, Logger, Random, Store } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import { sha256 } from '@myelin/crypto'
import { type BackoffOptions, Refusal, type WorkerAgent, workLoop } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { NeuralUpdate, TaskAssignment } from '@myelin/wire'
import { ErrorFeedback } from '../compression/error-feedback.ts'
import { farewellKind } from '../coordination/farewell.ts'
import { type Coordinators, inTurn, reportAnswer } from '../coordination/work.ts'
import type { Dataset } from '../dataset.ts'
import { checkOptions, demand, LearningError } from '../errors.ts'
import { digitClasses } from '../limits.ts'
import type { Prio3Engine } from '../prio3/engines/program.ts'
import { isGradientTask } from '../privacy/gradient-request.ts'
import type { PrivacyBudget } from '../privacy/ledger.ts'
import { ReceiptChecker } from '../receipts/receipt-checker.ts'
import type { WorkerEvent } from '../rounds/events.ts'
import { identityOf, KeptResults } from '../rounds/kept-results.ts'
import { stepOf } from '../secure-aggregation/member-steps.ts'
import type { StatementSigner } from '../statement-signer.ts'
import { TaskAccount } from '../task-account.ts'
import { encodeSum, sumEncoding } from './noisy-updates.ts'
import { swarmModel } from './plan.ts'
import { maskingMark, PrivateWorker } from './private-worker.ts'
import { type ReceivedTask, ShardTrainer, type ShardTrainerParts } from './shard-trainer.ts'
import { encodeUpdate, type UpdateEncoderParts } from './update-encoder.ts'

/** Options of `runSwarmWorker`. */
export interface SwarmWorkerOptions {
  /** The agent that does the work. */
  readonly agent: WorkerAgent
  /** The agent that coordinates the training, or a list of all that stand by for each other. */
  readonly coordinator: Coordinators
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Stops the worker when it aborts. */
  readonly signal: AbortSignal
  /** The data set from files, for tasks whose source is `idx`. */
  readonly whole?: Dataset | undefined
  /** The pauses between attempts to reach the coordinator. */
  readonly backoff?: BackoffOptions
  /**
   * Lets the worker take part in private rounds, in which it sends only masked updates, and check the
   * receipts of all rounds.
   */
  readonly privacy?: WorkerPrivacy | undefined
  /** In rounds with two servers, the only second one for which the worker splits its updates. */
  readonly secondServer?: AgentId | undefined
  /** In rounds with two servers, computes the proofs of the updates: a `Prio3Gpu`, which you dispose of. */
  readonly gpu?: Prio3Engine | undefined
  /** What may become known about one example of this worker. It ends at a task that would tell more. */
  readonly budget?: PrivacyBudget | undefined
  /**
   * The other workers that this one trusts to keep to the rules of private rounds. It refuses rounds with too many
   * strangers, and its `budget` counts on the noise of its fellows. Without them, only its own noise counts.
   */
  readonly fellows?: readonly AgentId[] | undefined
  /** Keeps what has been spent. A `budget` needs it. */
  readonly store?: Store | undefined
  /** Changes each update before it is sent, to test what a training withstands. */
  readonly tamper?: ShardTrainerParts['tamper']
  /** Called for each event of the worker. */
  readonly onEvent?: (event: WorkerEvent) => void
}

/** What a worker needs for private rounds. */
export interface WorkerPrivacy {
  /** Signs the keys of the worker, so that the coordinator cannot replace them. */
  readonly signer: StatementSigner
  /** Whether the worker refuses all other rounds. */
  readonly isRequired: boolean
}

const swarmWorkerRules: OptionRules<SwarmWorkerOptions> = {
  agent: is.object,
  coordinator: is.either(is.text, is.list, is.callback),
  clock: is.object,
  random: is.object,
  logger: is.object,
  signal: is.signal,
  whole: is.object,
  backoff: is.object,
  privacy: is.object,
  secondServer: is.text,
  gpu: is.object,
  budget: is.object,
  fellows: is.list,
  store: is.object,
  tamper: is.callback,
  onEvent: is.callback,
}

/**
 * Works for the coordinator until the signal aborts. With a `budget`, it throws `LEARNING_TASK_INVALID`
 * at the first task that is beyond it; close the agent then, so that another worker gets that task.
 */
export async function runSwarmWorker(options: SwarmWorkerOptions): Promise<void> {
  checkOptions('runSwarmWorker', options, swarmWorkerRules)
  if (options.budget === undefined) return await work(options)
  // A task that failed on such a label would tell the coordinator in which shard it is.
  const areDigits = options.whole?.labels.every((label) => label < digitClasses) ?? true
  demand(
    areDigits,
    'LEARNING_DATASET_INVALID',
    `a label is ${digitClasses} or more; use labels below that`,
  )
  const account = await TaskAccount.ofWorker(options.budget, options.store)
  await work({ ...options, account, signal: AbortSignal.any([options.signal, account.refused]) })
  account.refused.throwIfAborted()
}

async function work(
  options: SwarmWorkerOptions & Pick<ShardTrainerParts, 'account'>,
): Promise<void> {
  const { agent, coordinator, clock, random, logger, signal, backoff, privacy, onEvent } = options
  const trainer = new ShardTrainer(options)
  const receipts = privacy && new ReceiptChecker(privacy.signer.publicKey, onEvent)
  const tellRefusal = refusalTeller(logger, signal)
  const { fellows } = options
  const parts = { trainer, clock, random, signal, onEvent, fellows, onRefusal: tellRefusal }
  using member = receipts && new PrivateWorker({ ...parts, signer: privacy.signer, receipts })
  const kept = new KeptResults<TaskAnswer>(clock)
  const tools = { ...options, trainer, receipts, feedback: new ErrorFeedback(), kept }
  const logged = (error: unknown): never => {
    if (error instanceof LearningError) tellRefusal(error.message)
    throw error
  }
  await workLoop({
    agent,
    clock,
    random,
    logger,
    signal,
    ...inTurn(coordinator),
    ...(backoff && { backoff }),
    ...(member && { metadata: Uint8Array.of(maskingMark), leavesOnAbort: true }),
    onNotice: receipts?.take,
    work: async (task, client) => {
      const step = stepOf(task.kind)
      if (task.kind === farewellKind) onEvent?.({ kind: 'training-ended' })
      else if (step === undefined || member === undefined)
        await sendUpdate(task, client.coordinator, tools).catch(logged)
      else
        await reportAnswer(agent, client, () =>
          member.answer(step, task.body, client.coordinator).catch(logged).catch(asRefusal),
        )
    },
  })
}

/** The text of another error stays here, since it may tell something about the examples. */
function asRefusal(error: unknown): never {
  throw error instanceof Refusal ? error : new Refusal('see its output')
}

/** Logs why the worker refuses a task. The same task returns, so each reason is told once. */
function refusalTeller(logger: Logger, signal: AbortSignal): (reason: string) => void {
  let told = ''
  return (reason) => {
    if (reason !== told && !signal.aborted) logger.log('warn', 'task-refused', { reason })
    told = reason
  }
}

/** Does one task, and sends the coordinator the new weights. */
async function sendUpdate(
  task: TaskAssignment,
  coordinator: AgentId,
  options: SwarmWorkerOptions & {
    readonly trainer: ShardTrainer
    readonly receipts: ReceiptChecker | undefined
    readonly feedback: ErrorFeedback
    readonly kept: KeptResults<TaskAnswer>
  },
): Promise<void> {
  const { taskId, round, parameters, body } = task
  const { agent, clock, onEvent, signal, trainer, privacy, kept } = options
  const isHalved = typeof parameters.upload === 'string' && !isGradientTask(parameters)
  if (privacy?.isRequired === true && !(isHalved && options.secondServer !== undefined)) {
    const message = `task ${taskId} would show the coordinator this worker's update`
    throw new LearningError('LEARNING_TASK_INVALID', `${message}; start it with --private`)
  }
  onEvent?.({ kind: 'task-started', taskId })
  const startedMs = clock.monotonicMs()
  const received = { taskId, parameters, body, coordinator, signal }
  const identity = identityOf(task)
  const compute = () =>
    isGradientTask(parameters)
      ? gradientUpdate(received, trainer)
      : trainedUpdate(received, options)
  const { measured, confirm, ...encoded } =
    kept.find(identity)?.value ?? (await kept.make('train', identity, compute))
  const neuralUpdate = { model: swarmModel, taskId, round, ...encoded }
  const [[length = 0] = []] = encoded.shapes
  // A correction may follow the weights.
  const weights = body.subarray(0, length * Float32Array.BYTES_PER_ELEMENT)
  options.receipts?.remember({
    commitment: sha256(neuralUpdate.data),
    before: sha256(weights),
    coordinator,
  })
  const answer = await agent.request(coordinator, 'neural-update', neuralUpdate, { signal })
  const verdict =
    answer.type === 'coordination' ? (answer.payload as { action: string }).action : answer.type
  if (verdict === 'accepted') confirm?.()
  const seconds = (clock.monotonicMs() - startedMs) / 1000
  onEvent?.({ kind: 'task-finished', taskId, verdict, seconds })
  // The time of a training depends on its examples, too.
  const report = measured && { metrics: { ...measured, seconds } }
  await agent.send(coordinator, 'status-update', { state: 'done', taskId, progress: 1, ...report })
}

/** What a worker sends for a task, and what it may report about it. */
interface TaskAnswer
  extends Pick<NeuralUpdate, 'data' | 'encoding' | 'examples' | 'kind' | 'loss' | 'shapes'> {
  readonly measured?: Readonly<Record<string, number>>
  confirm?(): void
}

async function trainedUpdate(
  received: ReceivedTask,
  options: UpdateEncoderParts & { readonly trainer: ShardTrainer },
): Promise<TaskAnswer> {
  const { parameters } = received
  const trained = await options.trainer.train(received)
  const { examples, weights } = trained.update
  const { loss, accuracy } = trained.report
  const update = {
    examples,
    shapes: [[weights.length]],
    ...(await encodeUpdate(trained, parameters, options)),
  }
  // Loss and accuracy say something about the examples, so a task that hides these does not report them.
  const isHiding = parameters.noise !== undefined || parameters.upload !== undefined
  return isHiding ? update : { ...update, loss, measured: { loss, accuracy } }
}

/** The coordinator sees this gradient, and adds the noise. */
async function gradientUpdate(received: ReceivedTask, trainer: ShardTrainer): Promise<TaskAnswer> {
  const { request, gradient, examples } = await trainer.sumGradients(received)
  if (request.noise > 0) {
    const message = `task ${received.taskId} lets members share noise, but shows the coordinator each update`
    throw new LearningError('LEARNING_TASK_INVALID', message)
  }
  const data = encodeSum(gradient, examples, request.clip)
  const shapes = [[gradient.sum.length]]
  return { examples, shapes, kind: 'gradients', encoding: sumEncoding, data }
}
