// Talks to the workers of your own model: admits them, runs the steps of a round, and takes what they send. A worker
// whose update cannot be used is told why.

import { emptyBytes, utf8Encode } from '@myelin/base'
import { Coordinator, type CoordinatorEvent, type Received, Refusal, reply } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination, NeuralUpdate, StatusUpdate } from '@myelin/wire'
import { modelMessageBytesMax } from '../limits.ts'
import { updateAnswer } from '../refused-workers.ts'
import { encodeSafetensors } from '../tensors/safetensors.ts'
import type { MetricMeans } from './metric-means.ts'
import { countOf, type Tensors } from './model.ts'
import { ModelAverage } from './model-average.ts'
import type { ModelCoordinatorOptions } from './model-events.ts'
import { ModelPieces, pieceActions, workerVersion } from './model-pieces.ts'
import { ModelRoster } from './model-roster.ts'
import { ModelStep } from './model-step.ts'
import { readUpdate } from './model-update.ts'

const detailLengthMax = 200

type WorkersOptions = ModelCoordinatorOptions & { readonly gatherMs: number }

interface OpenStep {
  readonly step: ModelStep
  readonly round: number
  readonly model: Tensors
  readonly pieces: ModelPieces
  readonly results: ModelAverage | MetricMeans
}

export class ModelWorkers implements Disposable {
  readonly #options: WorkersOptions
  readonly #resources = new DisposableStack()
  readonly #refusals = new Map<AgentId, string>()
  readonly #isLarge: boolean
  #open: OpenStep | undefined
  readonly coordinator: Coordinator
  readonly roster: ModelRoster
  /** How many updates were refused. */
  rejected = 0

  constructor(options: WorkersOptions, first: Tensors) {
    const { agent, clock, logger, plan } = options
    this.#options = options
    this.#isLarge = fileOf(first).length > modelMessageBytesMax
    this.roster = new ModelRoster(plan.workers)
    this.coordinator = this.#resources.use(
      new Coordinator({
        ...{ agent, clock, logger },
        onEvent: (event) => this.#hear(event),
        mayRegister: (worker, [version = 1]) => this.#admits(worker, version),
        answer: (worker, question) => this.#answer(worker, question),
      }),
    )
    this.#resources.use(agent.handle('neural-update', (message) => this.#takeUpdate(message)))
    this.#resources.use(agent.handle('status-update', (message) => this.#takeStatus(message)))
  }

  /** Lets each worker train the model or measure it, according to what takes the results. */
  async step(round: number, model: Tensors, results: OpenStep['results']): Promise<ModelStep> {
    const { coordinator, roster } = this
    const { clock, signal, gatherMs, plan } = this.#options
    const file = fileOf(model)
    const step = new ModelStep({
      ...{ coordinator, roster, clock, signal, gatherMs, round, file, parameters: plan.parameters },
      kind: results instanceof ModelAverage ? 'train' : 'evaluate',
    })
    this.#open = { step, round, model, results, pieces: new ModelPieces(file, countOf(model)) }
    try {
      await step.run()
    } finally {
      this.#open = undefined
      coordinator.clear()
    }
    return step
  }

  [Symbol.dispose](): void {
    this.#resources.dispose()
  }

  /** A worker that stops at a refusal comes again only after its user has mended it. The others would never stop. */
  #admits(worker: AgentId, version: number): boolean {
    if (version >= workerVersion) return true
    const refusal = this.#refusals.get(worker)
    if (refusal !== undefined) throw new Refusal(`an update of this worker was refused: ${refusal}`)
    if (this.#isLarge)
      throw new Refusal('a model of this size travels in pieces; upgrade this worker')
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
  }

  #welcome(worker: AgentId): void {
    const member = this.roster.admit(worker, this.coordinator)
    this.#open?.step.include(member)
  }

  #answer(worker: AgentId, question: Coordination): Coordination | undefined {
    // A late worker gets tasks again when it asks for one.
    if (question.action === 'request-task' && this.roster.find(worker)?.absence?.kind === 'late')
      this.#welcome(worker)
    if (!pieceActions.includes(question.action)) return undefined
    return this.#open?.step.awaits(worker) === true
      ? this.#open.pieces.answer(worker, question)
      : { action: 'too-late', body: emptyBytes }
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
      this.rejected += 1
      this.#refusals.set(from, detail)
      onEvent?.({ kind: 'update-rejected', worker: from, taskId, ...update })
      this.#remove(from, taskId, `was refused: ${detail}`)
      return reply('coordination', { action: 'rejected', body: utf8Encode(detail) })
    }
    if (examples === 0) open.step.end(from, 'has no examples')
    else {
      open.results.add(update.tensors, examples)
      open.step.end(from)
      onEvent?.({ kind: 'update-accepted', worker: from, round, taskId })
    }
    return updateAnswer('accepted')
  }

  #takeStatus({ payload, from }: Received<StatusUpdate>): void {
    const { state, taskId = '', detail = 'see its output', metrics = {} } = payload
    const open = this.#open
    if (!this.coordinator.has(from)) return
    this.#options.onEvent?.({ kind: 'status', worker: from, status: payload })
    if (open?.step.awaits(from, taskId) !== true) return
    if (state === 'failed') {
      const shown = detail.slice(0, detailLengthMax).replace(/\p{C}/gu, ' ')
      this.#remove(from, taskId, `has failed: ${shown}`)
    }
    if (state !== 'done' || open.results instanceof ModelAverage) return
    open.results.add(from, metrics)
    open.step.end(from)
  }

  #remove(worker: AgentId, taskId: string, reason: string): void {
    const member = this.roster.find(worker)
    if (member !== undefined) member.absence = { kind: 'stopped', reason }
    this.#open?.step.end(worker, reason)
    this.coordinator.reject(worker, taskId, reason)
  }
}

function fileOf(model: Tensors): Uint8Array {
  return encodeSafetensors(Object.fromEntries(model))
}
