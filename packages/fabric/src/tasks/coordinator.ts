// The coordinator of a swarm: it registers workers, holds their requests until there is a task, and
// gives the task of a lost worker to another one. The application decides what tasks mean and
// handles the results, which it ends with `report` or `reject`.
//
// On the wire there are `coordination` requests with the actions `register` (answered with
// `registered`) and `request-task` (answered with a task-assignment, a notice, or `no-task` after a
// while). Results arrive as any type that the application handles, or in `report-task`, which also asks for the
// next task, and so saves a round trip. A worker that is busy keeps a
// request with `still-working` open, so that its session is in use and it notices a loss at once.

import { type Clock, checkedVerdict, emptyBytes, type Logger, type Timer } from '@myelin/base'
import { Refusal } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { Coordination, TaskAssignment } from '@myelin/wire'
import type { Agent } from '../agent.ts'
import { taskWaitMs, workerMetadataBytesMax, workersMax } from '../limits.ts'
import { type Received, reply } from '../messages/message.ts'
import { refuseDispatcher } from './dispatchers.ts'
import { HeldRequests } from './held-requests.ts'
import { type BoardCounts, type ReportVerdict, TaskBoard } from './task-board.ts'

/** A registered worker. */
export interface WorkerInfo {
  readonly agent: AgentId
  /** What the worker said about itself when it registered. The coordinator does not read it. */
  readonly metadata: Uint8Array
  /** When the worker registered, as Unix time in ms. */
  readonly registeredMs: number
}

/** What happens to workers and tasks. */
export type CoordinatorEvent =
  | { readonly kind: 'worker-registered'; readonly worker: AgentId }
  | { readonly kind: 'worker-lost'; readonly worker: AgentId; readonly freed: readonly string[] }
  | { readonly kind: 'task-assigned'; readonly worker: AgentId; readonly taskId: string }
  | { readonly kind: 'task-expired'; readonly freed: readonly string[] }

/** The parts and settings of a coordinator. */
export interface CoordinatorOptions {
  readonly agent: Agent
  readonly clock: Clock
  readonly logger: Logger
  /** How long a worker's request waits for a task before the worker is told to ask again, in ms. */
  readonly taskWaitMs?: number
  /** How often a task is given out before it has failed for good. The default is 5. */
  readonly attemptsMax?: number
  /** Decides which workers may register. By default all may. A text refuses the worker with that reason. */
  readonly mayRegister?: (worker: AgentId, metadata: Uint8Array) => boolean | string
  /** Decides whether a worker that asks may get a task now. By default all may. */
  readonly mayTake?: (worker: AgentId) => boolean
  /**
   * Called each time before a task leaves, also for a worker that asks for its task again. The task waits for the
   * result. It is given up unless the result is true.
   */
  readonly beforeTask?: (worker: AgentId, task: TaskAssignment) => Promise<boolean> | boolean
  /** Answers further actions, or returns undefined for an unknown one. */
  readonly answer?: (from: AgentId, question: Coordination) => Coordination | undefined
  /** Takes what a registered worker has passed to `report`. */
  readonly onResult?: (worker: AgentId, result: Uint8Array) => void
  /** Called for each event of workers and tasks. */
  readonly onEvent?: (event: CoordinatorEvent) => void
}

interface Dismissal {
  readonly task: TaskAssignment
  readonly told: Set<AgentId>
  readonly resolve: () => void
}

/** Distributes tasks to workers and keeps track of them. */
export class Coordinator implements Disposable {
  readonly #options: CoordinatorOptions
  readonly #board: TaskBoard
  readonly #workers = new Map<AgentId, WorkerInfo>()
  readonly #notices = new Map<AgentId, Coordination[]>()
  readonly #waiting: HeldRequests
  readonly #working: HeldRequests
  readonly #resources = new DisposableStack()
  #settled = Promise.withResolvers<void>()
  #expiry: Timer | undefined
  #dismissal: Dismissal | undefined

  constructor(options: CoordinatorOptions) {
    this.#options = options
    const { agent, clock, taskWaitMs: waitMs = taskWaitMs } = options
    this.#board = new TaskBoard(options)
    this.#waiting = this.#resources.use(new HeldRequests(clock, waitMs))
    this.#working = this.#resources.use(new HeldRequests(clock, waitMs))
    this.#resources.use(agent.handle('coordination', (message) => this.#coordinate(message)))
    this.#resources.use(
      agent.sessions.watch((event) => {
        if (
          event.kind === 'disconnected' &&
          !agent.peers().some((peer) => peer.agent === event.agent)
        )
          this.#lost(event.agent)
      }),
    )
  }

  /** The registered workers. */
  get workers(): readonly WorkerInfo[] {
    return [...this.#workers.values()]
  }

  /** Whether an agent is a registered worker. */
  has(worker: AgentId): boolean {
    return this.#workers.has(worker)
  }

  /** The number of tasks in each state. */
  get counts(): BoardCounts {
    return this.#board.counts
  }

  /** How often a task was taken from one worker and given to another. */
  get reassigned(): number {
    return this.#board.reassigned
  }

  /** Adds tasks. Workers that are waiting get them at once. With `owner`, no other worker gets them. */
  submit(tasks: readonly TaskAssignment[], owner?: AgentId): void {
    // Those who wait for earlier tasks go on waiting for the same promise.
    if (this.#board.isSettled) this.#settled = Promise.withResolvers<void>()
    for (const task of tasks) this.#board.add(task, owner)
    this.#distribute()
  }

  /** Resolves when every submitted task is done or has failed for good. */
  settled(): Promise<void> {
    if (this.#board.isSettled) return Promise.resolve()
    return this.#settled.promise
  }

  /** What `report` would say. Ask this before you spend time on a result. */
  verdictOn(worker: AgentId, taskId: string): ReportVerdict {
    return this.#board.verdictOn(worker, taskId)
  }

  /** Call this when you have accepted a worker's result for a task. */
  report(worker: AgentId, taskId: string): ReportVerdict {
    const verdict = this.#board.report(worker, taskId)
    this.#check()
    return verdict
  }

  /**
   * Call this if you cannot use a worker's result: the task goes to another worker, and this one is
   * removed.
   */
  reject(worker: AgentId, taskId: string, reason: string): void {
    this.#options.logger.log('warn', 'result-rejected', { worker, taskId, reason })
    this.#board.reject(worker, taskId)
    // The id of the task is the word of the worker, which may hold another one.
    this.#board.workerLost(worker)
    this.#workers.delete(worker)
    this.#notices.delete(worker)
    this.#distribute()
    this.#check()
  }

  /**
   * From now on, gives each worker this task once, and no other. Resolves when every registered worker has it. A
   * worker gets it only when it asks, so wait for this before you dispose of the coordinator.
   */
  dismiss(task: TaskAssignment): Promise<void> {
    return new Promise((resolve) => {
      this.#dismissal = { task, told: new Set(), resolve }
      this.#distribute()
      for (const worker of this.#working.workers) this.#working.release(worker, task)
      this.#check()
    })
  }

  /** Gives a registered worker this answer when it asks for a task, before any task. It is dropped if the worker leaves. */
  notify(worker: AgentId, notice: Coordination): void {
    if (!this.has(worker)) return
    this.#notices.set(worker, [...(this.#notices.get(worker) ?? []), notice])
    this.#waiting.release(worker)
  }

  /** Gives up a task that is not done. */
  giveUp(taskId: string): void {
    this.#board.giveUp(taskId)
    this.#check()
  }

  /** Removes finished tasks from the board. */
  clear(): void {
    this.#board.clear()
  }

  [Symbol.dispose](): void {
    this.#expiry?.cancel()
    this.#resources.dispose()
  }

  async #coordinate({ payload, from }: Received<Coordination>): Promise<unknown> {
    if (payload.action === 'register') {
      refuseDispatcher(this.#options.agent, from)
      this.#register(from, payload.body)
      return { action: 'registered', body: emptyBytes }
    }
    const answer = this.#options.answer?.(from, payload)
    if (answer !== undefined) return answer
    if (payload.action === 'leave') {
      this.#lost(from)
      return { action: 'not-registered', body: emptyBytes }
    }
    if (payload.action === 'still-working') return await this.#stayInTouch(from)
    if (payload.action !== 'request-task' && payload.action !== 'report-task')
      throw new Refusal('unknown action; this coordinator knows register and request-task', {
        reason: 'unknown_action',
      })
    if (!this.#workers.has(from))
      throw new Refusal('this worker is not registered; send register first', {
        reason: 'not_registered',
      })
    if (payload.action === 'report-task')
      this.#options.onResult?.(from, new Uint8Array(payload.body))
    const notice = this.#notices.get(from)?.shift()
    if (notice !== undefined) return notice
    const task = this.#assign(from) ?? (await this.#waiting.hold(from))
    if (task !== undefined && (await this.#mayLeave(from, task)))
      return reply('task-assignment', task)
    return this.#notices.get(from)?.shift() ?? { action: 'no-task', body: emptyBytes }
  }

  /** A busy worker hears of the last task, since the coordinator may be gone when it asks for one. */
  async #stayInTouch(worker: AgentId): Promise<unknown> {
    if (!this.has(worker)) return { action: 'not-registered', body: emptyBytes }
    const last = this.#dismissal?.task ?? (await this.#working.hold(worker))
    return last === undefined
      ? { action: 'go-on', body: emptyBytes }
      : reply('task-assignment', last)
  }

  async #mayLeave(worker: AgentId, task: TaskAssignment): Promise<boolean> {
    const { beforeTask } = this.#options
    if (beforeTask === undefined || task === this.#dismissal?.task) return true
    const isOpen = () => this.#board.verdictOn(worker, task.taskId) === 'accepted'
    let isAllowed = false
    try {
      isAllowed = isOpen() && checkedVerdict('beforeTask', await beforeTask(worker, task))
    } finally {
      if (!isAllowed) this.giveUp(task.taskId)
    }
    return isAllowed && isOpen()
  }

  #register(worker: AgentId, metadata: Uint8Array): void {
    const verdict =
      checkedVerdict('mayRegister', this.#options.mayRegister?.(worker, metadata)) ?? true
    if (verdict === false || typeof verdict === 'string') {
      const why = verdict === false ? '' : `: ${verdict}`
      throw new Refusal(`this coordinator does not accept this worker${why}`, {
        reason: 'worker_not_accepted',
      })
    }
    if (metadata.length > workerMetadataBytesMax)
      throw new Refusal(`the metadata is too long; send at most ${workerMetadataBytesMax} bytes`)
    if (!this.#workers.has(worker) && this.#workers.size >= workersMax)
      throw new Refusal('this coordinator has no room for more workers; try again later', {
        reason: 'coordinator_full',
      })
    const registeredMs = this.#options.clock.wallMs()
    this.#workers.set(worker, { agent: worker, metadata: new Uint8Array(metadata), registeredMs })
    this.#options.onEvent?.({ kind: 'worker-registered', worker })
  }

  #assign(worker: AgentId): TaskAssignment | undefined {
    if (this.#dismissal !== undefined) return this.#tell(worker, this.#dismissal)
    if (!this.#mayTake(worker)) return undefined
    const task = this.#board.assign(worker, this.#options.clock.monotonicMs())
    if (task === undefined) return undefined
    this.#options.onEvent?.({ kind: 'task-assigned', worker, taskId: task.taskId })
    this.#armExpiry()
    return task
  }

  #mayTake(worker: AgentId): boolean {
    return (
      this.#dismissal !== undefined ||
      checkedVerdict('mayTake', this.#options.mayTake?.(worker)) !== false
    )
  }

  #tell(worker: AgentId, { task, told }: Dismissal): TaskAssignment | undefined {
    if (told.has(worker)) return undefined
    told.add(worker)
    this.#check()
    return task
  }

  #distribute(): void {
    for (const worker of this.#waiting.workers) {
      if (!this.#workers.has(worker) || !this.#mayTake(worker)) continue
      const task = this.#assign(worker)
      if (task !== undefined) this.#waiting.release(worker, task)
      else if (this.#board.counts.pending === 0) return
    }
  }

  #lost(worker: AgentId): void {
    this.#waiting.release(worker)
    this.#working.release(worker)
    this.#notices.delete(worker)
    if (!this.#workers.delete(worker)) return
    const freed = this.#board.workerLost(worker)
    this.#options.onEvent?.({ kind: 'worker-lost', worker, freed })
    this.#distribute()
    this.#check()
  }

  #armExpiry(): void {
    const deadlineMs = this.#board.nextDeadlineMs
    this.#expiry?.cancel()
    if (deadlineMs === undefined || deadlineMs === Number.POSITIVE_INFINITY) return
    const { clock } = this.#options
    this.#expiry = clock.setTimer(Math.max(1, deadlineMs - clock.monotonicMs()), () => {
      const freed = this.#board.expire(clock.monotonicMs())
      if (freed.length > 0) this.#options.onEvent?.({ kind: 'task-expired', freed })
      this.#distribute()
      this.#armExpiry()
      this.#check()
    })
  }

  #check(): void {
    if (this.#board.isSettled) this.#settled.resolve()
    const dismissal = this.#dismissal
    if (dismissal === undefined || dismissal.told.size < this.#workers.size) return
    if (this.#workers.keys().every((worker) => dismissal.told.has(worker))) dismissal.resolve()
  }
}
