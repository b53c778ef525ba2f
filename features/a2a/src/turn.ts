// What an agent does with one message of an A2A client. It answers with a message, or it works on a
// task, which may go on long after the turn.

import { randomUUID } from 'node:crypto'
import { type Artifact, type Message, type Part, Role, type Task, TaskState } from '@a2a-js/sdk'
import { textOf, textPart } from './part-text.ts'
import type { TaskBook } from './tasks/task-book.ts'
import type { TaskOwner } from './tasks/task-database.ts'

/** An agent that A2A clients can write to. */
export interface A2aWorker {
  /**
   * Throws an error of A2A to refuse a message before anything is stored. `task` is the one that the
   * message continues.
   */
  check?(message: Message, task: Task | undefined): void
  /** Rejects if the message cannot be handled; the task fails then. */
  receive(turn: Turn): Promise<void>
  /** Takes up the work on a task after a restart. Without this, the task fails. */
  resume?(handle: TaskHandle): void | Promise<void>
  /** Stops the work on a task that its client has given up. */
  cancel?(task: Task): Promise<void>
}

export interface NewArtifact extends Partial<Omit<Artifact, 'parts'>> {
  readonly parts: Part[]
  /** Adds the parts to the artifact with the same id. */
  readonly isMore?: boolean
  readonly isLast?: boolean
}

export interface TurnParts {
  readonly book: TaskBook
  readonly owner: TaskOwner
  readonly caller: string
  readonly message: Message
  readonly reply: (message: Message) => void
}

/** The work on one task. It can be taken up again after a restart. */
export class TaskHandle {
  readonly id: string
  readonly contextId: string
  readonly book: TaskBook
  /** `AGENT/CLIENT`: the path of the agent, and the only client that may see the task. */
  readonly owner: TaskOwner

  constructor(book: TaskBook, owner: TaskOwner, task: { id: string; contextId: string }) {
    this.book = book
    this.owner = owner
    this.id = task.id
    this.contextId = task.contextId
  }

  /** Returns undefined if there is no such task. */
  static of(book: TaskBook, id: string): TaskHandle | undefined {
    const stored = book.get(id)
    return stored && new TaskHandle(book, stored.owner, stored.task)
  }

  /** Undefined before the task has begun. */
  get task(): Task | undefined {
    return this.book.get(this.id)?.task
  }

  /** Changes the state of the task. Says nothing if the task has ended already. */
  state(state: TaskState, parts: readonly Part[] = []): void {
    const { id: taskId, contextId } = this
    const message = parts.length === 0 ? undefined : agentMessage(this, parts)
    const status = { state, message, timestamp: this.book.stamp }
    this.add({ $case: 'statusUpdate', value: { taskId, contextId, status, metadata: undefined } })
  }

  artifact({ isMore = false, isLast = !isMore, parts, ...given }: NewArtifact): void {
    const { id: taskId, contextId } = this
    const named = { name: '', description: '', metadata: undefined, extensions: [], ...given }
    const artifact = { ...named, artifactId: given.artifactId ?? randomUUID(), parts }
    const value = { taskId, contextId, artifact, append: isMore, lastChunk: isLast }
    this.add({ $case: 'artifactUpdate', value: { ...value, metadata: undefined } })
  }

  complete(parts: readonly Part[] = []): void {
    this.state(TaskState.TASK_STATE_COMPLETED, parts)
  }

  fail(reason: string): void {
    this.state(TaskState.TASK_STATE_FAILED, [textPart(reason)])
  }

  protected add(event: Parameters<TaskBook['add']>[2]): void {
    this.book.add(this.owner, this.id, event)
  }
}

export class Turn extends TaskHandle {
  /** Who wrote it: the name that belongs to its token or certificate. */
  readonly caller: string
  readonly message: Message
  readonly #reply: (message: Message) => void
  #isBegun: boolean

  constructor({ book, owner, caller, message, reply }: TurnParts) {
    super(book, owner, { id: message.taskId, contextId: message.contextId })
    this.caller = caller
    this.message = message
    this.#reply = reply
    this.#isBegun = this.task !== undefined
  }

  /** All parts of the message as one text. `message.parts` has them as they came. */
  get text(): string {
    return textOf(this.message.parts)
  }

  /** Answers without a task. */
  reply(parts: readonly Part[]): void {
    const message = agentMessage(this, parts)
    if (this.#isBegun) this.state(TaskState.TASK_STATE_COMPLETED, parts)
    else this.#reply({ ...message, taskId: '' })
  }

  /** Makes a task of the message. Changing the state or adding an artifact does this, too. */
  begin(): void {
    if (this.#isBegun) return
    const status = {
      state: TaskState.TASK_STATE_SUBMITTED,
      message: undefined,
      timestamp: this.book.stamp,
    }
    const { id, contextId, message } = this
    const value = { id, contextId, status, artifacts: [], history: [message], metadata: undefined }
    super.add({ $case: 'task', value })
    this.#isBegun = true
  }

  protected override add(event: Parameters<TaskBook['add']>[2]): void {
    this.begin()
    super.add(event)
  }
}

function agentMessage(task: { id: string; contextId: string }, parts: readonly Part[]): Message {
  return {
    messageId: randomUUID(),
    contextId: task.contextId,
    taskId: task.id,
    role: Role.ROLE_AGENT,
    parts: [...parts],
    metadata: undefined,
    extensions: [],
    referenceTaskIds: [],
  }
}
