// The coordinator's side of the protocol that the workers of every training speak (spec/session-protocol.md, 8.4): they
// register, ask for tasks, report their progress, and answer or decline questions.

import { type Clock, emptyBytes, type Logger, utf8Decode } from '@myelin/base'
import { type Agent, Coordinator, type CoordinatorEvent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination, StatusUpdate, TaskAssignment } from '@myelin/wire'
import { Questions } from './questions.ts'
import { declineAction, hasTable } from './work.ts'

const reasonBytesMax = 200

interface WorkersParts {
  readonly agent: Agent
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** What a kind of training decides about its workers. */
export interface WorkerRules {
  readonly isOnTables?: boolean
  /** How often a task is given out. By default, it has no limit. */
  readonly attemptsMax?: number
  /** A text refuses the worker with that reason. */
  mayRegister(worker: AgentId, metadata: Uint8Array): boolean | string
  /** Called each time before a task leaves. It is given up unless the result is true. */
  beforeTask?(worker: AgentId, task: TaskAssignment): Promise<boolean> | boolean
  /** Sees each request but the registration, and may answer it. */
  answer?(worker: AgentId, request: Coordination): Coordination | undefined
  onEvent(event: CoordinatorEvent): void
  /** Only registered workers are heard. */
  onStatus(worker: AgentId, status: StatusUpdate): void
}

export class Workers implements Disposable {
  readonly #resources = new DisposableStack()
  readonly coordinator: Coordinator
  readonly questions: Questions

  constructor({ agent, clock, logger, signal }: WorkersParts, rules: WorkerRules) {
    const { isOnTables = false, attemptsMax = Number.POSITIVE_INFINITY } = rules
    const otherKind = isOnTables
      ? 'this training is on tables; join it with --data TABLE.csv'
      : 'this training is not on tables; leave out --data'
    this.coordinator = this.#resources.use(
      new Coordinator({
        agent,
        clock,
        logger,
        attemptsMax,
        mayRegister: (worker, metadata) =>
          hasTable(metadata) === isOnTables ? rules.mayRegister(worker, metadata) : otherKind,
        beforeTask: (worker, task) => rules.beforeTask?.(worker, task) ?? true,
        answer: (worker, request) =>
          rules.answer?.(worker, request) ?? this.#answer(worker, request),
        onResult: (worker, result) => this.questions.take(worker, result),
        onEvent: (event) => {
          rules.onEvent(event)
          if (event.kind === 'worker-lost') this.questions.lost(event.worker)
        },
      }),
    )
    this.questions = this.#resources.use(new Questions(this.coordinator, { clock, signal }))
    this.#resources.use(
      agent.handle('status-update', ({ from, payload }) => {
        if (this.coordinator.has(from)) rules.onStatus(from, payload)
      }),
    )
  }

  [Symbol.dispose](): void {
    this.#resources.dispose()
  }

  #answer(worker: AgentId, { action, body }: Coordination): Coordination | undefined {
    if (action !== declineAction) return undefined
    if (this.questions.taskOf(worker) === undefined) return { action: 'too-late', body: emptyBytes }
    const reason = utf8Decode(body.subarray(0, reasonBytesMax))?.replace(/\p{C}/gu, ' ')
    this.questions.drop(worker, `has declined its task: ${reason ?? 'see its output'}`)
    return { action: 'accepted', body: emptyBytes }
  }
}
