// Talks to the workers of your own model: admits them, runs the steps of a round, and takes what they send. A worker
// whose update cannot be used is told why.

import { emptyBytes, type Result } from '@myelin/base'
import { Coordinator, type CoordinatorEvent, type Received } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination, NeuralUpdate, StatusUpdate } from '@myelin/wire'
import { modelMessageBytesMax } from '../limits.ts'
import { Roster, updateAnswer } from '../rounds/roster.ts'
import { encodeSafetensors } from '../tensors/safetensors.ts'
import {
  decodeNames,
  decodeUnusable,
  digestOf,
  hidingActions,
  hidingVersion,
  parametersOf,
} from './hiding.ts'
import { HeldResults, MaskedSum } from './masked-sum.ts'
import { MetricMeans } from './metric-means.ts'
import { countOf, type Tensors } from './model.ts'
import { ModelAverage } from './model-average.ts'
import type { ModelCoordinatorOptions } from './model-events.ts'
import { ModelPieces, pieceActions, workerVersion } from './model-pieces.ts'
import { ModelStep, type StepKind } from './model-step.ts'
import { readUpdate } from './model-update.ts'

const detailLengthMax = 200

type WorkersOptions = ModelCoordinatorOptions & { readonly gatherMs: number }

interface OpenStep {
  readonly step: ModelStep
  readonly round: number
  readonly model: Tensors
  readonly pieces: ModelPieces
  readonly results: ModelAverage | MetricMeans | HeldResults
  /** The workers that have got their task. */
  readonly served: Set<AgentId>
}

export class ModelWorkers implements Disposable {
  readonly #options: WorkersOptions
  readonly #resources = new DisposableStack()
  readonly #isLarge: boolean
  /** Whether each task that leaves costs budget, since its update has noise and no mask. */
  readonly #isCostly: boolean
  #open: OpenStep | undefined
  #sum: MaskedSum | undefined
  readonly coordinator: Coordinator
  readonly roster: Roster

  constructor(options: WorkersOptions, first: Tensors) {
    const { agent, clock, logger, plan } = options
    this.#options = options
    this.#isLarge = fileOf(first).length > modelMessageBytesMax
    this.#isCostly = plan.privacy !== undefined && plan.isPrivate !== true
    this.roster = new Roster(plan.workers)
    this.coordinator = this.#resources.use(
      new Coordinator({
        agent,
        clock,
        logger,
        onEvent: (event) => this.#hear(event),
        mayRegister: (worker, [version = 1]) => this.#admits(worker, version),
        answer: (worker, question) => this.#answer(worker, question),
        ...(this.#isCostly && { beforeTask: (worker: AgentId) => this.#isFirstTime(worker) }),
      }),
    )
    this.#resources.use(agent.handle('neural-update', (message) => this.#takeUpdate(message)))
    this.#resources.use(agent.handle('status-update', (message) => this.#takeStatus(message)))
  }

  /** Lets each worker train the model or measure it, according to what takes the results. */
  async step(round: number, model: Tensors, results: OpenStep['results']): Promise<ModelStep> {
    const { coordinator, roster } = this
    const { clock, signal, gatherMs, plan, onEvent } = this.#options
    const file = fileOf(model)
    const step = new ModelStep({
      coordinator,
      roster,
      clock,
      signal,
      gatherMs,
      round,
      file,
      parameters: parametersOf(plan),
      kind: kindOf(results),
      onSilence: (worker, seconds) => onEvent?.({ kind: 'worker-silent', worker, seconds }),
    })
    const pieces = new ModelPieces(file, countOf(model))
    this.#open = { step, round, model, results, pieces, served: new Set() }
    try {
      await step.run()
    } finally {
      this.#open = undefined
      coordinator.clear()
    }
    return step
  }

  /** Sums what the workers of a step hold: `length` numbers of `width` words, for these metrics if it has measured. */
  async sum(
    step: ModelStep,
    length: number,
    width: number,
    names: readonly string[] = [],
  ): Promise<Result<Uint32Array, string>> {
    const { coordinator } = this
    const { clock, signal, random } = this.#options
    this.#sum = new MaskedSum({
      coordinator,
      clock,
      signal,
      step,
      length,
      width,
      names,
      random: random!,
      round: step.task.round,
      digest: digestOf(step.task),
    })
    try {
      return await this.#sum.run()
    } finally {
      this.#sum = undefined
      coordinator.clear()
    }
  }

  [Symbol.dispose](): void {
    this.#resources.dispose()
  }

  /** A worker that stops at a refusal comes again only after its user has mended it. The others would never stop. */
  #admits(worker: AgentId, version: number): true | string {
    const { isPrivate, privacy } = this.#options.plan
    if (version < hidingVersion && (isPrivate === true || privacy !== undefined))
      return 'this training hides the updates of your own model; upgrade this worker'
    if (version >= workerVersion) return true
    const refusal = this.roster.refusals.get(worker)
    if (refusal !== undefined) return `an update of this worker was refused: ${refusal}`
    if (this.#isLarge) return 'a model of this size travels in pieces; upgrade this worker'
    return true
  }

  #hear(event: CoordinatorEvent): void {
    this.#options.onEvent?.(event)
    if (event.kind === 'worker-registered') {
      this.#open?.pieces.forget(event.worker)
      this.#welcome(event.worker)
    }
    const member = event.kind === 'worker-lost' ? this.roster.find(event.worker) : undefined
    if (member !== undefined) member.absence = { kind: 'left', reason: 'has left' }
    if (member !== undefined) this.#sum?.drop(member.agent, 'has left')
  }

  #welcome(worker: AgentId): void {
    const member = this.roster.admit({ agent: worker }, ({ agent }) => !this.coordinator.has(agent))
    // A new agent may have the data of one that has already sent an update in this round.
    if (this.#options.plan.privacy === undefined) this.#open?.step.include(member)
  }

  /** The round is paid once, and a second update would have new noise. */
  #isFirstTime(worker: AgentId): boolean {
    const open = this.#open
    const isFirst = open?.served.has(worker) === false
    open?.served.add(worker)
    if (!isFirst) open?.step.end(worker, 'has lost its task, and the budget covers no second one')
    return isFirst
  }

  #answer(worker: AgentId, question: Coordination): Coordination | undefined {
    // A late worker gets tasks again when it asks for one.
    if (question.action === 'request-task' && this.roster.find(worker)?.absence?.kind === 'late')
      this.#welcome(worker)
    const { action, body } = question
    const isPiece = pieceActions.includes(action)
    if (!isPiece && !Object.hasOwn(hidingActions, action)) return undefined
    if (this.#sum !== undefined) return this.#sum.answer(worker, question)
    const open = this.#open?.step.awaits(worker) === true ? this.#open : undefined
    if (open !== undefined && isPiece) return open.pieces.answer(worker, question)
    if (!(open?.results instanceof HeldResults) || action !== hidingActions.held)
      return { action: 'too-late', body: emptyBytes }
    const names = decodeNames(body)
    open.results.add(names ?? [])
    if (open.results.kind === 'evaluate') open.step.lacks(worker, decodeUnusable(body))
    open.step.end(worker, names === undefined ? 'has no examples' : undefined)
    return { action: 'accepted', body: emptyBytes }
  }

  #takeUpdate({ payload, from }: Received<NeuralUpdate>): unknown {
    const { taskId = '', round, examples } = payload
    const open = this.#open
    if (!(open?.results instanceof ModelAverage) || round !== open.round)
      return updateAnswer('too-late')
    if (!open.step.awaits(from, taskId))
      return updateAnswer(open.step.counted.has(from) ? 'duplicate' : 'not-assigned')
    const { plan, onEvent } = this.#options
    const data = open.pieces.take(from, payload.data)
    const update = readUpdate({ ...payload, data }, open.model, plan)
    if ('reason' in update) {
      const { detail } = update
      this.roster.refuse(from, detail)
      onEvent?.({ kind: 'update-rejected', worker: from, taskId, ...update })
      this.#remove(from, taskId, `was refused: ${detail}`)
      return updateAnswer('rejected', detail)
    }
    if (examples === 0) open.step.end(from, 'has no examples')
    else {
      open.results.add(update.tensors, this.#isCostly ? 1 : examples)
      open.step.end(from)
      onEvent?.({ kind: 'update-accepted', worker: from, round, taskId })
    }
    return updateAnswer('accepted')
  }

  #takeStatus({ payload, from }: Received<StatusUpdate>): void {
    const { state, taskId = '', detail, metrics = {} } = payload
    const open = this.#open
    if (!this.coordinator.has(from)) return
    this.#options.onEvent?.({ kind: 'status', worker: from, status: payload })
    if (open?.step.awaits(from, taskId) !== true && this.#sum?.taskOf(from) !== taskId) return
    if (state === 'failed') {
      const shown = (detail ?? 'see its output').slice(0, detailLengthMax).replace(/\p{C}/gu, ' ')
      this.#remove(from, taskId, `has failed: ${shown}`)
    }
    if (state !== 'done' || !(open?.results instanceof MetricMeans)) return
    const unusable = open.results.add(from, metrics)
    // No message can carry NaN, so the worker names such metrics in the detail.
    open.step.lacks(from, [...(detail ? [detail] : []), ...(unusable ?? [])])
    open.step.end(from, unusable === undefined ? 'has no examples' : undefined)
  }

  #remove(worker: AgentId, taskId: string, reason: string): void {
    const member = this.roster.find(worker)
    if (member !== undefined) member.absence = { kind: 'stopped', reason }
    this.#open?.step.end(worker, reason)
    this.#sum?.drop(worker, reason)
    this.coordinator.reject(worker, taskId, reason)
  }
}

function kindOf(results: OpenStep['results']): StepKind {
  if (results instanceof HeldResults) return results.kind
  return results instanceof ModelAverage ? 'train' : 'evaluate'
}

function fileOf(model: Tensors): Uint8Array {
  return encodeSafetensors(Object.fromEntries(model))
}
