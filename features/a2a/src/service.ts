// The operations of A2A 1.0 (§3.1) for one agent. All bindings call these, so that they offer the
// same and refuse the same.

import { randomUUID } from 'node:crypto'
import {
  type AgentCard,
  type CancelTaskRequest,
  type GetTaskRequest,
  type Message,
  type SendMessageRequest,
  type SendMessageResponse,
  type StreamResponse,
  type SubscribeToTaskRequest,
  type Task,
  TaskState,
} from '@a2a-js/sdk'
import {
  A2AError,
  ExtendedAgentCardNotConfiguredError,
  InvalidAgentResponseError,
  RequestMalformedError,
  TaskNotCancelableError,
  TaskNotFoundError,
  UnsupportedOperationError,
} from '@a2a-js/sdk/errors'
import { describeError, type Logger } from '@myelin/base'
import type { CardKey } from './card-key.ts'
import { openTasksMax, taskBytesMax, taskEventsMax } from './limits.ts'
import { requireMessage, withHistory } from './message-checks.ts'
import type { TaskBook } from './tasks/task-book.ts'
import type { StoredTask } from './tasks/task-database.ts'
import { isInterrupted, isTerminal, openStates } from './tasks/task-events.ts'
import { receiptExtensionUri, withReceipt } from './tasks/task-receipt.ts'
import { type A2aWorker, TaskHandle, Turn } from './turn.ts'
import type { PushHooks } from './webhooks/push-hooks.ts'

/** Who calls, and what came in the headers. */
export interface Call {
  /** The name that belongs to the token or certificate of the client. */
  readonly caller: string
  readonly extensions: readonly string[]
  /** The last event that a client has seen before its stream broke. */
  readonly lastEvent: number | undefined
  /** Aborts when the client has gone. */
  readonly signal: AbortSignal
}

/** One event of a stream. `number` names it in the header Last-Event-ID. */
export interface StreamItem {
  readonly number: number | undefined
  readonly response: StreamResponse
}

export interface ServiceParts {
  /** Names the agent among those of one server. */
  readonly name: string
  readonly card: AgentCard
  readonly worker: A2aWorker
  readonly book: TaskBook
  readonly logger: Logger
  /** Without it, the agent has no push notifications. */
  readonly hooks?: PushHooks | undefined
  /** Signs receipts for clients that ask for them. */
  readonly key?: CardKey | undefined
  /** What callers may see beyond the public card. */
  readonly extendedCard?: ((caller: string) => Promise<AgentCard>) | undefined
}

/** The work on one message, from the point of view of the client that waits for it. */
interface Running {
  readonly id: string
  /** The last event before this turn. */
  readonly after: number
  readonly reply: Promise<Message>
}

export class A2aService {
  readonly card: AgentCard
  readonly #parts: ServiceParts

  constructor(parts: ServiceParts) {
    this.card = parts.card
    this.#parts = parts
  }

  get book(): TaskBook {
    return this.#parts.book
  }

  get hooks(): PushHooks | undefined {
    return this.card.capabilities?.pushNotifications ? this.#parts.hooks : undefined
  }

  /**
   * Continues the tasks that a restart has interrupted. Those that wait for their clients can wait.
   */
  async resume(): Promise<void> {
    const { name, book, worker } = this.#parts
    const states = [TaskState.TASK_STATE_SUBMITTED, TaskState.TASK_STATE_WORKING]
    for (const id of book.database.unfinished(name, states)) {
      const handle = TaskHandle.of(book, id)
      if (handle === undefined) continue
      try {
        if (worker.resume === undefined)
          handle.fail('the agent was restarted; send the message again')
        else await worker.resume(handle)
      } catch (error) {
        this.#fail(handle, error)
      }
    }
  }

  /** Logs why a call has failed. Refusals have the level debug, because any client can cause them. */
  noteFailure(error: unknown): void {
    const isRefusal = error instanceof A2AError || error instanceof SyntaxError
    const event = isRefusal ? 'a2a-call-refused' : 'a2a-call-failed'
    this.#parts.logger.log(isRefusal ? 'debug' : 'warn', event, { error: describeError(error) })
  }

  /** Answers when the task has ended or waits for the client, or at once if the client asks so. */
  async send(request: SendMessageRequest, call: Call): Promise<SendMessageResponse> {
    const { historyLength, returnImmediately = false } = request.configuration ?? {}
    const running = await this.#receive(request, call)
    const isOver = (state: TaskState | undefined) =>
      returnImmediately || isTerminal(state) || isInterrupted(state)
    for await (const { response } of this.#events(running, call)) {
      const { payload } = response
      if (payload?.$case === 'message') return { payload }
      if (payload?.$case === 'artifactUpdate' || !isOver(payload?.value.status?.state)) continue
      const value = this.task({ id: running.id, historyLength }, call)
      return { payload: { $case: 'task', value } }
    }
    throw new InvalidAgentResponseError('the agent ended its work without a result')
  }

  async *stream(request: SendMessageRequest, call: Call): AsyncGenerator<StreamItem> {
    this.#requireStreaming()
    const running = await this.#receive(request, call)
    if (running.after > 0) {
      const value = this.stored(running.id, call).task
      yield { number: running.after, response: { payload: { $case: 'task', value } } }
    }
    yield* this.#events(running, call)
  }

  /**
   * Begins with the task. A client that names the last event it has seen gets the task as it was
   * then, and everything since, even if the task has ended in the meantime.
   */
  async *subscribe({ id }: SubscribeToTaskRequest, call: Call): AsyncGenerator<StreamItem> {
    this.#requireStreaming()
    const { task, last } = this.stored(id, call)
    const { book } = this.#parts
    const { lastEvent } = call
    const isBehind = lastEvent !== undefined && lastEvent > 0 && lastEvent < last
    if (isTerminal(task.status?.state) && !isBehind)
      throw new UnsupportedOperationError(`the task ${id} has ended; read it with GetTask`)
    const after = isBehind ? lastEvent : last
    const value = (isBehind && book.taskAt(id, after)) || task
    yield { number: after, response: { payload: { $case: 'task', value } } }
    for await (const { number, event } of book.follow(id, after, call.signal))
      yield { number, response: { payload: event } }
  }

  task({ id, historyLength }: Pick<GetTaskRequest, 'id' | 'historyLength'>, call: Call): Task {
    const { task } = this.stored(id, call)
    const { key } = this.#parts
    const wantsReceipt = key !== undefined && call.extensions.includes(receiptExtensionUri)
    const { caller } = call
    const shown = wantsReceipt ? withReceipt(task, { key, agent: this.card.name, caller }) : task
    return withHistory(shown, historyLength)
  }

  async cancel({ id }: CancelTaskRequest, call: Call): Promise<Task> {
    const { book, worker } = this.#parts
    const { task } = this.stored(id, call)
    if (!isTerminal(task.status?.state)) {
      await worker.cancel?.(task)
      const status = {
        state: TaskState.TASK_STATE_CANCELED,
        message: undefined,
        timestamp: book.stamp,
      }
      const value = { taskId: id, contextId: task.contextId, status, metadata: undefined }
      book.add(this.owner(call), id, { $case: 'statusUpdate', value })
      // The worker may have ended the task itself, in this way or another.
      const ended = book.get(id)?.task
      if (ended?.status?.state === status.state) return ended
    }
    throw new TaskNotCancelableError(`the task ${id} has ended`)
  }

  async extendedCard({ caller }: Call): Promise<AgentCard> {
    if (!this.card.capabilities?.extendedAgentCard)
      throw new UnsupportedOperationError('this agent has no extended card')
    const { extendedCard } = this.#parts
    if (extendedCard === undefined) throw new ExtendedAgentCardNotConfiguredError()
    return await extendedCard(caller)
  }

  /** Tasks belong to the client that began them. Others do not learn that they exist. */
  owner({ caller }: Pick<Call, 'caller'>): string {
    return `${this.#parts.name}/${caller}`
  }

  /** Throws an error of A2A if the caller has no such task. */
  stored(id: string, call: Call): StoredTask {
    if (id.trim() === '') throw new RequestMalformedError('the id of the task is missing')
    const stored = this.#parts.book.get(id)
    if (stored?.owner === this.owner(call)) return stored
    throw new TaskNotFoundError(`there is no task ${JSON.stringify(id.slice(0, 80))}`)
  }

  #requireStreaming(): void {
    if (!this.card.capabilities?.streaming)
      throw new UnsupportedOperationError('this agent does not stream; use SendMessage')
  }

  async #receive(request: SendMessageRequest, call: Call): Promise<Running> {
    const { book } = this.#parts
    const owner = this.owner(call)
    const given = requireMessage(request, this.card, call.extensions)
    const hook = request.configuration?.taskPushNotificationConfig
    if (hook !== undefined) await this.hooks?.check(hook)
    const before = given.taskId === '' ? undefined : this.#continue(given, call)
    this.#parts.worker.check?.(given, before)
    const message = {
      ...given,
      taskId: before?.id ?? randomUUID(),
      contextId: before?.contextId || given.contextId || randomUUID(),
    }
    if (before === undefined && book.database.count(owner, openStates) >= openTasksMax)
      throw new A2AError(`${openTasksMax} of your tasks are open; cancel some of them first`)
    if (before !== undefined) book.add(owner, before.id, { $case: 'message', value: message })
    const after = book.get(message.taskId)?.last ?? 0
    if (hook !== undefined) this.hooks?.add({ ...hook, taskId: message.taskId }, after)
    const { promise: reply, resolve, reject } = Promise.withResolvers<Message>()
    // The client may have gone, and then nothing waits for this.
    reply.catch(() => {})
    const turn = new Turn({ book, owner, caller: call.caller, message, reply: resolve })
    this.#work(turn).catch(reject)
    return { id: turn.id, after, reply }
  }

  /** Rejects with what the client is told if no event of the task can tell it. */
  async #work(turn: Turn): Promise<void> {
    try {
      await this.#parts.worker.receive(turn)
    } catch (error) {
      if (!this.#fail(turn, error)) throw new Error('the task could not be stored')
    }
    if (turn.task === undefined) throw new InvalidAgentResponseError('the agent did not answer')
  }

  /** Ends a task whose work has thrown. Returns false if not even that can be stored. */
  #fail(handle: TaskHandle, error: unknown): boolean {
    const { logger } = this.#parts
    logger.log('warn', 'a2a-work-failed', { task: handle.id, error: describeError(error) })
    try {
      handle.fail(describeError(error))
      return true
    } catch (cause) {
      logger.log('warn', 'a2a-task-not-stored', { task: handle.id, error: describeError(cause) })
      return false
    }
  }

  #continue(message: Message, call: Call): Task {
    const { task, last, bytes } = this.stored(message.taskId, call)
    if (isTerminal(task.status?.state))
      throw new UnsupportedOperationError(`the task ${task.id} has ended; begin another`)
    if (last >= taskEventsMax || bytes > taskBytesMax)
      throw new UnsupportedOperationError(
        `the task ${task.id} is full; cancel it and begin another`,
      )
    if (message.contextId !== '' && message.contextId !== task.contextId)
      throw new RequestMalformedError(`the task ${task.id} belongs to another contextId`)
    return task
  }

  /** The answer without a task, or the events of the task. */
  async *#events({ id, after, reply }: Running, { signal }: Call): AsyncGenerator<StreamItem> {
    const replied = new AbortController()
    const events = this.#parts.book.follow(id, after, AbortSignal.any([signal, replied.signal]))
    const answered = reply.then((message) => ({ message }))
    try {
      while (true) {
        const next = events.next()
        next.catch(() => {})
        const first = await Promise.race([next, answered])
        if ('message' in first) {
          const payload = { $case: 'message', value: first.message } as const
          yield { number: undefined, response: { payload } }
          return
        }
        if (first.done) return
        yield { number: first.value.number, response: { payload: first.value.event } }
      }
    } finally {
      replied.abort(new Error('the client has its answer'))
      await events.return(undefined).catch(() => {})
    }
  }
}
