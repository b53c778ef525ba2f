// A worker for your own model in TypeScript. It does what `myelin.swarm.work` does in Python.

import {
  type Clock,
  emptyBytes,
  type Logger,
  MyelinError,
  type Random,
  utf8Decode,
} from '@myelin/base'
import { guarantee, is, type OptionRules } from '@myelin/base/options'
import { type PeerTarget, type WorkerAgent, workLoop } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination, TaskAssignment } from '@myelin/wire'
import { checkOptions, LearningError } from '../errors.ts'
import type { TaskParameters } from '../rounds/events.ts'
import { farewellKind } from '../rounds/farewell.ts'
import { stepOf } from '../secure-aggregation/member-steps.ts'
import type { StatementSigner } from '../statement-signer.ts'
import { hidingVersion } from './hiding.ts'
import { type Model, modelFromFile, modelToFile } from './model.ts'
import { ModelLine } from './model-line.ts'
import { ownUpdate } from './model-update.ts'
import { type Release, UpdateGuard, type WorkerDemands } from './update-guard.ts'

const patienceMsDefault = 3_600_000
const toldCodes: readonly string[] = ['LEARNING_TASK_INVALID', 'LEARNING_WEIGHTS_INVALID']

/** What a worker is asked to train or to measure. */
export interface ModelTask {
  readonly round: number
  readonly model: Model
  /** Those of the plan, and the worker's place as `shardIndex` and `shardCount`. */
  readonly parameters: TaskParameters
}

type Eventual<Value> = Value | Promise<Value>

/** Options of `runModelWorker`. */
export interface ModelWorkerOptions extends WorkerDemands {
  readonly agent: WorkerAgent
  readonly coordinator: PeerTarget
  /** Signs the keys of a secure aggregation. Other workers name this key as their fellow. */
  readonly signer: StatementSigner
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Stops the worker when it aborts. */
  readonly signal: AbortSignal
  /** How long the coordinator may be away, in ms. The default is an hour. */
  readonly patienceMs?: number
  /** Returns the trained weights, and the number of examples, which is their weight in the mean. */
  readonly train: (
    task: ModelTask,
  ) => Eventual<{ readonly model: Model; readonly examples: number }>
  /** Measures the weights on held-out data. */
  readonly evaluate?: (task: ModelTask) => Eventual<{
    readonly metrics: Readonly<Record<string, number>>
    readonly examples: number
  }>
}

const modelWorkerRules: OptionRules<ModelWorkerOptions> = {
  isPrivate: guarantee(is.flag),
  fellows: guarantee(is.list),
  epsilon: guarantee(is.number),
  agent: is.object,
  coordinator: is.text,
  signer: is.object,
  clock: is.object,
  random: is.object,
  logger: is.object,
  signal: is.signal,
  patienceMs: is.number,
  train: is.callback,
  evaluate: is.callback,
  store: is.object,
}

/**
 * Works for a coordinator of your own model until the training ends or the signal aborts, with masks and noise where
 * the training has them. Rejects if the training fails, an update or a task is refused, a function of yours throws,
 * or the coordinator stays away.
 */
export async function runModelWorker(options: ModelWorkerOptions): Promise<void> {
  checkOptions('runModelWorker', options, modelWorkerRules)
  const onNote = (note: string) => options.logger.log('warn', 'update-unusable', { note })
  using guard = await UpdateGuard.open({ ...options, onNote })
  const over = new AbortController()
  let failure: { readonly error: unknown } | undefined
  const giveUp = (error: unknown) => {
    failure = { error }
    over.abort()
  }
  await workLoop({
    ...options,
    agent: impatient(options, giveUp),
    signal: AbortSignal.any([options.signal, over.signal]),
    metadata: Uint8Array.of(hidingVersion),
    work: async (task, { coordinator }) => {
      if (task.kind === farewellKind) return over.abort()
      try {
        await new Turn(task, coordinator, guard, options).run()
      } catch (error) {
        if (error instanceof MyelinError && error.kind === 'recoverable') throw error
        // The text of another error stays here, since it may quote the data.
        const isOurs = error instanceof LearningError && toldCodes.includes(error.code)
        const detail = isOurs ? error.message.slice(0, 200) : undefined
        const status = { state: 'failed', taskId: task.taskId, ...(detail && { detail }) } as const
        await options.agent.send(coordinator, 'status-update', status).catch(() => {})
        giveUp(error)
      }
    },
  })
  if (failure !== undefined) throw failure.error
}

/** The loop connects after each failure, so the coordinator is away from then until its next answer. */
function impatient(
  { agent, clock, patienceMs = patienceMsDefault }: ModelWorkerOptions,
  giveUp: (error: LearningError) => void,
): WorkerAgent {
  let awaySinceMs: number | undefined
  return {
    send: agent.send.bind(agent),
    connect: (target, how) => {
      awaySinceMs ??= clock.monotonicMs()
      const message = `the coordinator has been away for ${patienceMs / 1000} s`
      if (clock.monotonicMs() - awaySinceMs > patienceMs)
        giveUp(new LearningError('LEARNING_SWARM_FAILED', message))
      return agent.connect(target, how)
    },
    request: async (...all) => {
      const answer = await agent.request(...all)
      awaySinceMs = undefined
      return answer
    },
  }
}

/** The work on one task. */
class Turn {
  readonly #task: TaskAssignment
  readonly #coordinator: AgentId
  readonly #guard: UpdateGuard
  readonly #options: ModelWorkerOptions
  readonly #line: ModelLine

  constructor(task: TaskAssignment, to: AgentId, guard: UpdateGuard, options: ModelWorkerOptions) {
    this.#task = task
    this.#coordinator = to
    this.#guard = guard
    this.#options = options
    this.#line = new ModelLine(options.agent, to, options.signal)
  }

  async run(): Promise<void> {
    const { kind, round, parameters, body: given } = this.#task
    if (kind === 'failed') throw new LearningError('LEARNING_SWARM_FAILED', textOf(given))
    if (stepOf(kind) !== undefined)
      return await this.#release(await this.#guard.answer(kind, given, this.#coordinator))
    const { modelBytes } = parameters
    const body = modelBytes === undefined ? given : await this.#line.fetch(Number(modelBytes))
    if (body === undefined) return
    const isGuarded = this.#guard.begin({ ...this.#task, body })
    const model = modelFromFile(body)
    if (!model.ok) {
      const message = `a task has no usable model (${model.fault}); start the training with --model FILE`
      throw new LearningError('LEARNING_TASK_INVALID', message)
    }
    const task = { round, parameters, model: model.value }
    if (kind === 'evaluate') return await this.#measure(task, isGuarded)
    const { model: trained, examples } = await this.#options.train(task)
    const file = modelToFile(trained)
    if (isGuarded) await this.#release(await this.#guard.update(file, examples))
    else await this.#update(file, examples)
  }

  async #measure(task: ModelTask, isGuarded: boolean): Promise<void> {
    const { agent, evaluate } = this.#options
    const { metrics, examples } = (await evaluate?.(task)) ?? { metrics: {}, examples: 1 }
    if (isGuarded) return await this.#release(this.#guard.measure(metrics, examples))
    const finite = Object.entries({ ...metrics, examples }).filter(([, one]) =>
      Number.isFinite(one),
    )
    const unusable = Object.keys(metrics).filter((name) => !Number.isFinite(metrics[name]))
    const status = {
      taskId: this.#task.taskId,
      metrics: Object.fromEntries(finite),
      ...(unusable.length > 0 && { detail: unusable.join(', ').slice(0, 200).toWellFormed() }),
    }
    await agent.send(this.#coordinator, 'status-update', { ...status, state: 'done' })
  }

  async #release({ action, body }: Release): Promise<void> {
    if (action === 'update') return await this.#update(body, 1)
    const rest = await this.#line.sendAhead(body)
    if (rest !== undefined) await this.#line.ask({ action, body: rest })
  }

  async #update(file: Uint8Array, examples: number): Promise<void> {
    const { taskId, round } = this.#task
    const data = await this.#line.sendAhead(file)
    if (data === undefined) return
    const update = { ...ownUpdate, taskId, round, examples, shapes: [], data }
    const { agent } = this.#options
    const answer = await agent.request(this.#coordinator, 'neural-update', update, this.#line.how)
    const { action, body = emptyBytes } = answer.payload as Partial<Coordination>
    if (action !== 'rejected') return
    const reason = `the update of round ${round} was refused: ${textOf(body)}`
    throw new LearningError('LEARNING_WEIGHTS_INVALID', reason)
  }
}

function textOf(body: Uint8Array): string {
  return (utf8Decode(body) ?? '').slice(0, 2_000).replace(/\p{C}/gu, ' ')
}
