// Talks to the workers of your own model: admits them, runs the steps of a round, and passes on what they send.

import { emptyBytes, type Result } from '@myelin/base'
import type { Coordinator, CoordinatorEvent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination, StatusUpdate } from '@myelin/wire'
import type { Questions } from '../coordination/questions.ts'
import { Workers } from '../coordination/workers.ts'
import { taskStartsMax } from '../limits.ts'
import { sumGroups } from '../robust/groups.ts'
import type { OnTurn, TaskParameters } from '../rounds/events.ts'
import { type Member, Roster, updateAnswer } from '../rounds/roster.ts'
import type { CollectedSum } from '../secure-aggregation/collect-sum.ts'
import type { GlobalModel } from './global-model.ts'
import { digestOf, hidingActions, parametersOf } from './hiding.ts'
import { HeldResults, MaskedSum } from './masked-sum.ts'
import { MaskedUploads } from './masked-uploads.ts'
import type { ModelCoordinatorOptions, ModelEvent } from './model-events.ts'
import { pieceActions } from './model-pieces.ts'
import { ModelStep, type StepKind } from './model-step.ts'
import { ModelTransfers } from './model-transfers.ts'
import type { UpdateRefusal } from './model-update.ts'
import { RoundUpdates } from './round-updates.ts'
import { sampleOf } from './sampling.ts'
import { PlanAnswers, type Results, StepResults, shownDetail } from './step-results.ts'
import { reasonsText } from './worker-reasons.ts'
import { objectionTo, TaskStarts, weightsFor } from './worker-versions.ts'

const nameLengthMax = 64

type WorkersOptions = Omit<ModelCoordinatorOptions, 'model'> & {
  readonly gatherMs: number
  readonly onEvent: (event: ModelEvent) => void
  readonly onTurn?: OnTurn
  readonly doWorkersRestart?: boolean
}

/** What the tasks of both steps of a round have. */
export interface RoundInput {
  readonly round: number
  readonly model: GlobalModel
  readonly values: TaskParameters
}

/** What is summed: `length` numbers of `width` words, which are these metrics if the step has measured. */
interface SumTerms {
  readonly length: number
  readonly width: number
  readonly names?: readonly string[]
  /** Called once, before the first vector is asked for. */
  readonly pay?: () => Promise<void>
}

export class ModelWorkers implements AsyncDisposable {
  readonly #options: WorkersOptions
  readonly #model: GlobalModel
  readonly #resources = new DisposableStack()
  readonly #transfers: ModelTransfers
  /** What each member has said when it registered last. */
  readonly #metadata = new WeakMap<object, Uint8Array>()
  readonly #spareVectors: Uint8Array[] = []
  #open: StepResults | undefined
  #starts = new TaskStarts()
  readonly #questions: Questions
  #uploads: MaskedUploads | undefined
  /** Set during the first round after a restart, in which workers have work from before. */
  isResuming = false
  readonly coordinator: Coordinator
  readonly roster: Roster

  constructor(options: WorkersOptions, model: GlobalModel) {
    const { agent, clock, plan, onEvent } = options
    this.#model = model
    this.#options = options
    this.roster = new Roster(plan.workers)
    const { coordinator, questions } = this.#resources.use(
      new Workers(options, {
        mayRegister: (_worker, said) => objectionTo(said, plan) ?? true,
        beforeTask: (worker) => this.#mayStart(worker),
        answer: (worker, question) => this.#answer(worker, question),
        onEvent: (event) => this.#hear(event),
        onStatus: (worker, status) => this.#takeStatus(worker, status),
      }),
    )
    this.coordinator = coordinator
    this.#questions = questions
    this.#resources.use(
      agent.handle(
        'neural-update',
        ({ from, payload }) => this.#open?.takeUpdate(from, payload) ?? updateAnswer('too-late'),
      ),
    )
    this.#transfers = new ModelTransfers({
      agent,
      clock,
      onEvent,
      downloadOf: (worker) => (this.#open?.step.awaits(worker) ? this.#open.model : undefined),
      uploadOf: (worker, taskId) => (this.#uploads ?? this.#open)?.uploadOf(worker, taskId),
      onAdvance: (worker) => (this.#open?.step ?? this.#questions).advanced(worker),
      onFault: (worker, taskId, detail) =>
        this.#refuse(worker, taskId, { reason: 'update_not_stored', detail }),
    })
  }

  /** Lets each worker train the model or measure it, according to what takes the results. */
  step(input: RoundInput, results: Results): Promise<ModelStep> {
    const isTraining = kindOf(results) === 'train'
    const only = isTraining ? sampleOf(this.roster, this.#options.plan, input.round) : undefined
    return this.#run(input, results, only)
  }

  /** If all workers have failed at their first task of a kind, the fault is in their program, and no wait helps. */
  isBroken(kind: StepKind): boolean {
    const { members } = this.roster
    const hasNeverWorked = ({ absence, tookMs }: Member) =>
      absence?.kind === 'stopped' || (absence?.kind === 'failed' && tookMs?.[kind] === undefined)
    return !this.#options.doWorkersRestart && members.length > 0 && members.every(hasNeverWorked)
  }

  /** Sends the terms of the plan, without weights, to these workers. */
  ask(
    members: readonly Member[],
    round: number,
    values: TaskParameters,
    answers: PlanAnswers,
  ): Promise<ModelStep> {
    return this.#run({ round, model: this.#model, values }, answers, members)
  }

  async #run(
    { round, model, values }: RoundInput,
    results: Results,
    only: readonly Member[] | undefined,
  ): Promise<ModelStep> {
    const { coordinator, roster } = this
    const { clock, signal, gatherMs, plan, onEvent, onTurn } = this.#options
    const { compression, quorum = 1, deadlineMs } = plan
    const kind = kindOf(results)
    const parameters = { ...parametersOf(plan), ...values, ...(compression && { compression }) }
    const step = new ModelStep({
      coordinator,
      roster,
      clock,
      signal,
      gatherMs,
      deadlineMs,
      only,
      quorum: kind === 'train' ? quorum : 1,
      task: { kind, round, parameters, body: model.file },
      weightsFor: (worker) =>
        kind === 'plan'
          ? { body: emptyBytes, parameters: {} }
          : weightsFor(this.#metadataOf(worker), model),
      isBroken: () => this.isBroken(kind),
      onTurn,
      onSilence: (worker, seconds) => onEvent({ kind: 'worker-silent', worker, seconds }),
    })
    this.#starts = new TaskStarts()
    this.#open = new StepResults({
      step,
      model,
      plan,
      results,
      tell: onEvent,
      takeUpload: (worker) => this.#transfers.take(worker),
      refuse: (...all) => this.#refuse(...all),
    })
    try {
      await step.run()
    } finally {
      this.#open = undefined
      coordinator.clear()
      await this.#transfers.clear()
    }
    return step
  }

  /** Resolves to the sum of what each group of the workers of a step holds. */
  async sums(
    step: ModelStep,
    groups: readonly (readonly AgentId[])[],
    { length, width, names = [], pay }: SumTerms,
  ): Promise<Result<CollectedSum, string>[]> {
    const { clock, signal, random, gatherMs, plan, onTurn } = this.#options
    const questions = this.#questions
    const digest = digestOf(step.task, await this.#model.hashed({ clock, signal }))
    const uploads = new MaskedUploads({
      questions,
      words: length * width,
      spares: this.#spareVectors,
      takeUpload: (worker) => this.#transfers.take(worker),
    })
    let paid: Promise<void> | undefined
    const parts = {
      questions,
      uploads,
      clock,
      signal,
      step,
      digest,
      length,
      width,
      names,
      gatherMs,
      onTurn,
      deadlineMs: plan.deadlineMs,
      random: random!,
      pay: () => {
        paid ??= pay?.()
        return paid
      },
    }
    this.#uploads = uploads
    // All workers add up their metrics in one group.
    const rule = groups.length > 1 ? plan.rule : undefined
    try {
      return await sumGroups(groups, rule, (members, mayOpen) =>
        new MaskedSum(parts).run(members, mayOpen),
      )
    } finally {
      this.#uploads = undefined
      await this.#transfers.clear()
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#resources.dispose()
    await this.#transfers[Symbol.asyncDispose]()
  }

  #hear(event: CoordinatorEvent): void {
    this.#options.onEvent(event)
    if (event.kind === 'worker-registered') this.#welcome(event.worker)
    const member = event.kind === 'worker-lost' ? this.roster.find(event.worker) : undefined
    if (member !== undefined) member.absence = { kind: 'left', reason: 'has left' }
  }

  #welcome(worker: AgentId): void {
    const { coordinator, roster } = this
    const member = roster.admit({ agent: worker }, ({ agent }) => !coordinator.has(agent))
    const name = this.#options.agent.peers().find(({ agent }) => agent === worker)?.name
    member.name = name?.slice(0, nameLengthMax).replace(/\p{C}/gu, ' ') ?? member.name
    const said = coordinator.workers.find(({ agent }) => agent === worker)?.metadata
    if (said !== undefined) this.#metadata.set(member, said)
    // A new agent may have the data of one that has already sent an update in this round.
    if (this.#options.plan.privacy === undefined) this.#open?.step.include(member)
  }

  #metadataOf(worker: AgentId): Uint8Array {
    return this.#metadata.get(this.roster.find(worker) ?? {}) ?? emptyBytes
  }

  /** A round with noise and no mask is paid once, and a second start of a task would have new noise. */
  #mayStart(worker: AgentId): boolean {
    const step = this.#open?.step
    if (step === undefined || step.task.kind === 'plan') return true
    const { privacy, isPrivate } = this.#options.plan
    const isCostly = privacy !== undefined && isPrivate !== true
    const starts = this.#starts.count(worker, this.#metadataOf(worker))
    // A task that has failed has released nothing.
    const paid = 1 + (this.#starts.failures.get(worker) ?? 0)
    if (starts <= Math.min(isCostly ? paid : taskStartsMax, taskStartsMax)) return true
    const costly = 'has lost its task, and the budget covers no second one'
    step.end(worker, isCostly ? costly : 'has lost its connection too often')
    return false
  }

  #answer(worker: AgentId, question: Coordination): Coordination | undefined {
    const { action } = question
    // A late worker gets tasks again when it asks for one.
    if (action === 'request-task' && this.roster.find(worker)?.absence?.kind === 'late')
      this.#welcome(worker)
    if (![...pieceActions, hidingActions.held, hidingActions.answer].includes(action))
      return undefined
    const tooLate = { action: 'too-late', body: emptyBytes }
    return (this.#uploads ?? this.#open)?.answer(worker, question) ?? tooLate
  }

  #takeStatus(from: AgentId, payload: StatusUpdate): void {
    const { state, taskId = '', detail } = payload
    const open = this.#open
    this.#options.onEvent({ kind: 'status', worker: from, status: payload })
    const isCurrent =
      open?.step.awaits(from, taskId) === true || this.#questions.taskOf(from) === taskId
    // After a restart, a worker may be busy with a task that this coordinator has not given out yet.
    const hasOther = open?.step.awaits(from) === true || this.#questions.taskOf(from) !== undefined
    if (state === 'failed' && (isCurrent || (this.isResuming && !hasOther))) {
      const reason = `has failed: ${shownDetail(detail)}`
      const { failures } = this.#starts
      if (!this.roster.refusals.has(from)) failures.set(from, 1 + (failures.get(from) ?? 0))
      if (payload.metrics?.isRefusal === undefined) this.#lose(from, taskId, reason)
      else this.#remove(from, taskId, reason)
    }
    if (!isCurrent) return
    const seconds = payload.metrics?.seconds
    if (state === 'busy' && seconds !== undefined && this.isResuming)
      open?.step.hasWorked(from, 1000 * seconds)
    open?.takeStatus(from, payload)
  }

  #refuse(worker: AgentId, taskId: string, refusal: UpdateRefusal): void {
    this.roster.refuse(worker, refusal.detail)
    this.#options.onEvent({ kind: 'update-rejected', worker, taskId, ...refusal })
    const { members, present } = this.roster
    const { quorum = 1 } = this.#options.plan
    const reason = `was refused: ${refusal.detail}`
    // If the round would fail for the others too, its user gets time to start it again.
    if (quorum > 1 && members.length >= quorum && present.length <= quorum)
      this.#lose(worker, taskId, reason)
    else this.#remove(worker, taskId, reason)
  }

  /** A worker that fails may start again, so it keeps its task as one does that has lost its connection. */
  #lose(worker: AgentId, taskId: string, reason: string): void {
    const { onEvent, onTurn } = this.#options
    const member = this.roster.find(worker)
    if (member !== undefined) member.absence = { kind: 'failed', reason }
    this.#questions.drop(worker, reason)
    this.coordinator.reject(worker, taskId, reason)
    onTurn?.({ worker, is: 'no result', reason })
    onEvent({ kind: 'warning', text: reasonsText([[worker, reason]], this.roster.members) })
  }

  #remove(worker: AgentId, taskId: string, reason: string): void {
    const member = this.roster.find(worker)
    if (member !== undefined) member.absence = { kind: 'stopped', reason }
    this.#open?.step.end(worker, reason)
    this.#questions.drop(worker, reason)
    this.coordinator.reject(worker, taskId, reason)
  }
}

function kindOf(results: Results): StepKind {
  if (results instanceof PlanAnswers) return 'plan'
  if (results instanceof HeldResults) return results.kind
  return results instanceof RoundUpdates ? 'train' : 'evaluate'
}
