// Takes what the workers send for one step: updates, measurements, or the word that they hold a result for a masked
// sum. A worker whose update cannot be used is told why.

import { describeError, emptyBytes, hexDecode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import type { Coordination, NeuralUpdate, StatusUpdate } from '@myelin/wire'
import { updateAnswer } from '../rounds/roster.ts'
import type { ArrivingFile } from '../transfer/arriving-file.ts'
import type { GlobalModel } from './global-model.ts'
import { decodeNames, decodeUnusable, hidingActions } from './hiding.ts'
import { HeldResults } from './masked-sum.ts'
import { MetricMeans } from './metric-means.ts'
import { countOf, theTensor } from './model.ts'
import { hidesWorkers } from './model-budget.ts'
import type { ModelEvent, ModelPlan } from './model-events.ts'
import { ModelPieces, pieceActions } from './model-pieces.ts'
import type { ModelStep } from './model-step.ts'
import type { UploadTerms } from './model-transfers.ts'
import { faultOfHead, type UpdateRefusal } from './model-update.ts'
import { RoundUpdates } from './round-updates.ts'
import { trainMetricsIn } from './site-figures.ts'

/** What the workers say to a plan of so many rounds. */
export class PlanAnswers {
  readonly rounds: number
  /** Why a worker can do only some of them. */
  readonly short: Map<AgentId, string> = new Map()

  constructor(rounds: number) {
    this.rounds = rounds
  }
}

export type Results = RoundUpdates | MetricMeans | HeldResults | PlanAnswers

const detailLengthMax = 400

/** What a worker has said, for a message. */
export function shownDetail(detail = 'see its output'): string {
  return detail.slice(0, detailLengthMax).replace(/\p{C}/gu, ' ')
}

interface ResultParts {
  readonly step: ModelStep
  readonly model: GlobalModel
  readonly plan: ModelPlan
  readonly results: Results
  /** What a worker has sent in a stream. */
  readonly takeUpload: (worker: AgentId) => ArrivingFile | undefined
  readonly refuse: (worker: AgentId, taskId: string, refusal: UpdateRefusal) => void
  readonly tell: (event: ModelEvent) => void
}

export class StepResults {
  readonly step: ModelStep
  readonly model: GlobalModel
  readonly pieces: ModelPieces
  readonly #parts: ResultParts
  /** A worker may send its update again while that is being checked. */
  readonly #checks = new Map<AgentId, Promise<unknown>>()
  readonly #trainMetrics = new Map<AgentId, Record<string, number>>()

  constructor(parts: ResultParts) {
    this.#parts = parts
    this.step = parts.step
    this.model = parts.model
    this.pieces = new ModelPieces(parts.model.file, countOf(parts.model.tensors))
  }

  uploadOf(worker: AgentId, taskId: string): UploadTerms | undefined {
    const { results, model } = this.#parts
    if (!(results instanceof RoundUpdates) || !this.step.awaits(worker, taskId)) return undefined
    const diskFor = (bytes: number) => results.diskFor(bytes)
    return { bytesMax: this.pieces.bytesMax, base: model.file, diskFor }
  }

  answer(worker: AgentId, question: Coordination): Coordination {
    const { step } = this
    const { results } = this.#parts
    const { action, body } = question
    const isAwaited = step.awaits(worker)
    if (isAwaited && pieceActions.includes(action)) return this.pieces.answer(worker, question)
    if (!isAwaited || !(results instanceof HeldResults) || action !== hidingActions.held)
      return { action: 'too-late', body: emptyBytes }
    const names = decodeNames(body)
    results.add(names ?? [])
    if (results.kind === 'evaluate') step.lacks(worker, decodeUnusable(body))
    step.end(worker, names === undefined ? 'has no examples' : undefined)
    return { action: 'accepted', body: emptyBytes }
  }

  takeUpdate(from: AgentId, update: NeuralUpdate): Promise<unknown> | unknown {
    const { results } = this.#parts
    if (!(results instanceof RoundUpdates) || update.round !== this.step.task.round)
      return updateAnswer('too-late')
    if (!this.step.awaits(from, update.taskId ?? ''))
      return updateAnswer(this.step.counted.has(from) ? 'duplicate' : 'not-assigned')
    const check = this.#checks.get(from) ?? this.#check(from, update, results)
    this.#checks.set(from, check)
    // A worker that was refused may start again, and send another update.
    return check.finally(() => this.#checks.delete(from))
  }

  takeStatus(from: AgentId, { state, detail, metrics = {} }: StatusUpdate): void {
    const { results } = this.#parts
    const forUpdate = state === 'busy' ? trainMetricsIn(metrics) : {}
    if (Object.keys(forUpdate).length > 0) this.#trainMetrics.set(from, forUpdate)
    if (metrics.changesFrozen !== undefined && this.#parts.plan.frozen?.includes(detail ?? '')) {
      const text = `a worker changes ${theTensor(detail ?? '')}, which is frozen, so that is lost; freeze the same layers at the workers, and put them in evaluation mode`
      this.#parts.tell({ kind: 'warning', text })
    }
    if (state === 'done' && results instanceof PlanAnswers) {
      if (!((metrics.rounds ?? 0) >= results.rounds))
        results.short.set(from, `will stop early: ${shownDetail(detail)}`)
      this.step.end(from)
    }
    if (state !== 'done' || !(results instanceof MetricMeans)) return
    const unusable = results.add(from, metrics)
    // No message can carry NaN, so the worker names such metrics in the detail.
    this.step.lacks(from, [...(detail ? [detail] : []), ...(unusable ?? [])])
    this.step.end(from, unusable === undefined ? 'has no examples' : undefined)
  }

  async #check(from: AgentId, update: NeuralUpdate, results: RoundUpdates): Promise<unknown> {
    const { step, model, plan, takeUpload, refuse, tell } = this.#parts
    const { taskId = '', round, examples, loss } = update
    const refused = (refusal: UpdateRefusal) => {
      refuse(from, taskId, refusal)
      return updateAnswer('rejected', refusal.detail)
    }
    const wrongHead = faultOfHead(update, plan)
    if (wrongHead !== undefined) return refused(wrongHead)
    const data = this.pieces.take(from, update.data)
    await using owned = new AsyncDisposableStack()
    try {
      const streamed = data.length === 0 ? takeUpload(from) : undefined
      const file = owned.use(streamed ?? (await results.fileOf(data)))
      const verdict = await model.check({ update: file.stored, examples })
      if (!step.awaits(from, taskId)) return updateAnswer('too-late')
      if ('reason' in verdict) return refused(verdict)
      if (examples === 0) {
        step.end(from, 'has no examples')
        return updateAnswer('accepted')
      }
      owned.move()
      const isNoisy = plan.privacy !== undefined
      results.add(from, {
        file,
        commitment: streamed ? (hexDecode(streamed.hash) ?? emptyBytes) : sha256(data),
        examples: hidesWorkers(plan.privacy) ? 1 : examples,
        loss: isNoisy ? undefined : loss,
        metrics: this.#trainMetrics.get(from) ?? {},
      })
      step.end(from)
      tell({ kind: 'update-accepted', worker: from, round, taskId })
      const { rounded: tensor } = verdict
      if (tensor !== undefined)
        tell({ kind: 'changes-lost', tensor, type: model.tensors.get(tensor)!.type })
      return updateAnswer('accepted')
    } catch (error) {
      // After a stop of the training, the worker keeps its update for the next start.
      if (!step.awaits(from, taskId) || model.isClosed) return updateAnswer('too-late')
      const detail = `the coordinator cannot store the update (${describeError(error)})`
      return refused({ reason: 'update_not_stored', detail })
    }
  }
}
