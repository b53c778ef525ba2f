// The work of a worker on the tasks of your own model. It computes a result once, and sends it as often as the
// coordinator asks for it.

import { emptyBytes, hexDecode, utf8Decode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import type { Coordination, StatusUpdate, TaskAssignment } from '@myelin/wire'
import { LearningError } from '../errors.ts'
import { workerMetricsMax } from '../limits.ts'
import type { ReceiptChecker } from '../receipts/receipt-checker.ts'
import { identityOf, KeptResults } from '../rounds/kept-results.ts'
import { stepOf } from '../secure-aggregation/member-steps.ts'
import { refusal } from '../task-account.ts'
import { encodeSafetensors } from '../tensors/safetensors.ts'
import { frozenIn, trainedPart } from './frozen.ts'
import { modelOf, type Tensors, tensorsFromFile, tensorsOf } from './model.ts'
import { bitsOf, ChangeCompressor, compressionKey } from './model-compression.ts'
import { ModelLine, type Outgoing, refusedUpdate } from './model-line.ts'
import { ownUpdate } from './model-update.ts'
import type { ModelTask, ModelWorkerOptions } from './model-worker-options.ts'
import { valuesIn } from './round-values.ts'
import { trainPrefix } from './site-figures.ts'
import type { Release, UpdateGuard } from './update-guard.ts'

const progressMsMin = 1_000
/** The guard holds one result for a masked sum, whatever its kind. */
const heldSlot = 'held'

type Metrics = Readonly<Record<string, number>>
type Send = (to: AgentId, task: TaskAssignment) => Promise<void>

export class ModelTasks {
  readonly #options: ModelWorkerOptions
  readonly #guard: UpdateGuard
  readonly #receipts: ReceiptChecker | undefined
  /** The SHA-256 of the weights that were trained last. Only receipts need it. */
  #before: Uint8Array = emptyBytes
  readonly #line: ModelLine
  readonly #kept: KeptResults<Send>
  readonly #compressor = new ChangeCompressor()

  constructor(options: ModelWorkerOptions, guard: UpdateGuard, receipts?: ReceiptChecker) {
    this.#receipts = receipts
    this.#options = options
    this.#guard = guard
    this.#line = new ModelLine(options.agent, options.signal)
    this.#kept = new KeptResults(options.clock)
  }

  async run(task: TaskAssignment, to: AgentId): Promise<void> {
    const { kind, taskId, parameters } = task
    if (parameters.exampleNoise !== undefined)
      throw refusal('this training hides each example with Opacus, which needs a worker in Python')
    if (kind === 'plan') {
      const { rounds, reason: detail } = await this.#guard.plan(parameters)
      const answer = { metrics: { rounds }, ...(detail && { detail }) }
      return await this.#tell(to, { state: 'done', taskId, ...answer })
    }
    // Weights in pieces have no name, so only they themselves tell whether the task is known.
    const isNamed = parameters.modelBytes === undefined || parameters.modelHash !== undefined
    const pieces = isNamed ? task.body : await this.#line.fetch(to, task)
    if (pieces === undefined) return
    const identity = identityOf({ ...task, body: pieces })
    const kept = this.#kept.find(identity)
    if (kept !== undefined) {
      await this.#tell(to, {
        state: 'busy',
        taskId,
        progress: 1,
        metrics: { seconds: kept.seconds },
      })
      return await kept.value(to, task)
    }
    const step = stepOf(kind)
    if (step !== undefined) {
      // A result goes into one sum only.
      if (step === 'task') this.#kept.forget(heldSlot)
      const answer = async () => this.#sender(await this.#guard.answer(kind, task.body, to))
      return await (await this.#kept.make('answer', identity, answer))(to, task)
    }
    const body = isNamed ? await this.#line.fetch(to, task) : pieces
    if (body === undefined) return
    const slot = parameters.isMasked === true ? heldSlot : kind === 'evaluate' ? kind : 'train'
    await (await this.#kept.make(slot, identity, () => this.#compute(task, body, to)))(to, task)
  }

  async #compute(assigned: TaskAssignment, body: Uint8Array, to: AgentId): Promise<Send> {
    const { kind, round, taskId } = assigned
    // Workers without streams are in the same sum, and have no hash among their parameters.
    const { modelHash: _, ...parameters } = assigned.parameters
    const isGuarded = this.#guard.begin({ kind, round, parameters, body })
    const read = tensorsFromFile(body)
    if (!read.ok) {
      const message = `a task has no usable model (${read.fault}); start the training with --model FILE`
      throw new LearningError('LEARNING_TASK_INVALID', message)
    }
    const [values, progress] = [valuesIn(parameters), this.#reporter(to, taskId)]
    const task = { round, parameters, values, progress, model: modelOf(read.value) }
    if (kind === 'evaluate') return await this.#measure(task, isGuarded)
    if (this.#receipts !== undefined) this.#before = sha256(body)
    const { model, examples, loss, metrics = {} } = await this.#options.train(task)
    const trained = trainedPart(tensorsOf(model), frozenIn(body))
    if (isGuarded) return this.#sender(await this.#guard.update(fileOf(trained), examples))
    const known = { ...(Number.isFinite(loss) && { loss: loss! }), metrics }
    const bits = bitsOf(parameters.compression)
    if (bits === undefined) return this.#updater(fileOf(trained), { examples, ...known })
    const { tensors, confirm } = this.#compressor.compress(trained, read.value, bits)
    const file = fileOf(tensors, { [compressionKey]: String(parameters.compression) })
    return this.#updater(file, { examples, ...known }, confirm)
  }

  async #measure(task: ModelTask, isGuarded: boolean): Promise<Send> {
    const { evaluate } = this.#options
    const { metrics, examples } = (await evaluate?.(task)) ?? { metrics: {}, examples: 1 }
    if (isGuarded) return this.#sender(await this.#guard.measure(metrics, examples))
    const finite = Object.entries({ ...metrics, examples }).filter(([, one]) =>
      Number.isFinite(one),
    )
    const unusable = Object.keys(metrics).filter((name) => !Number.isFinite(metrics[name]))
    const status = {
      metrics: Object.fromEntries(finite),
      ...(unusable.length > 0 && { detail: unusable.join(', ').slice(0, 200).toWellFormed() }),
    }
    return (to, { taskId }) => this.#tell(to, { ...status, taskId, state: 'done' })
  }

  #sender({ action, body }: Release): Send {
    if (action === 'update') return this.#updater(body, { examples: 1 })
    const outgoing: Outgoing =
      action === 'answer' ? this.#line.prepare(body, false) : { file: body }
    return async (to, { taskId, kind }) => {
      if (stepOf(kind) === 'task') this.#remember(outgoing, to)
      const rest = await this.#line.sendAhead(to, taskId, outgoing)
      if (rest !== undefined) await this.#line.ask(to, { action, body: rest })
    }
  }

  #updater(
    file: Uint8Array,
    { metrics = {}, ...facts }: { examples: number; loss?: number; metrics?: Metrics },
    confirm?: () => void,
  ): Send {
    const outgoing = this.#line.prepare(file, true)
    const figures = Object.entries(metrics)
      .filter(([, value]) => Number.isFinite(value))
      .slice(0, workerMetricsMax)
      .map(([name, value]) => [trainPrefix + name, value])
    return async (to, { taskId, round }) => {
      if (figures.length > 0)
        await this.#tell(to, { state: 'busy', taskId, metrics: Object.fromEntries(figures) })
      this.#remember(outgoing, to)
      const data = await this.#line.sendAhead(to, taskId, outgoing)
      if (data === undefined) return
      const update = { ...ownUpdate, ...facts, taskId, round, shapes: [], data }
      const answer = await this.#options.agent.request(to, 'neural-update', update, this.#line.how)
      const { action, body = emptyBytes } = answer.payload as Partial<Coordination>
      if (action === 'rejected') throw refusedUpdate(utf8Decode(body) ?? '', round)
      if (action === 'accepted' || action === 'duplicate') confirm?.()
    }
  }

  #remember({ file, stream }: Outgoing, coordinator: AgentId): void {
    this.#receipts?.remember({
      commitment: stream === undefined ? sha256(file) : hexDecode(stream.hash)!,
      before: this.#before,
      coordinator,
    })
  }

  #reporter(to: AgentId, taskId: string): ModelTask['progress'] {
    const { clock } = this.#options
    let toldMs = Number.NEGATIVE_INFINITY
    return (share) => {
      if (Number.isNaN(share) || clock.monotonicMs() - toldMs < progressMsMin) return
      toldMs = clock.monotonicMs()
      const progress = Math.max(0, Math.min(1, share))
      this.#tell(to, { state: 'busy', taskId, progress }).catch(() => {})
    }
  }

  #tell(to: AgentId, status: StatusUpdate): Promise<void> {
    return this.#options.agent.send(to, 'status-update', status)
  }
}

function fileOf(tensors: Tensors, metadata?: Readonly<Record<string, string>>): Uint8Array {
  return encodeSafetensors(Object.fromEntries(tensors), metadata)
}
