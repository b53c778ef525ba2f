// Which letter belongs to which task. It is stored with the tasks, so it holds across restarts. An
// answer counts only for the one task that it can mean, and only from the reader of that task's letter.

import { createHash } from 'node:crypto'
import { TaskState } from '@a2a-js/sdk'
import type { LetterLine } from '@myelin/assistants'
import { lateAnswerMs } from './limits.ts'
import type { TaskBook } from './tasks/task-book.ts'
import { openStates } from './tasks/task-events.ts'
import { TaskHandle } from './turn.ts'

export interface Asking {
  readonly task: TaskHandle
  readonly caller: string
  /** The address as the server was given it. */
  readonly to: string
}

export type Match =
  | { readonly task: TaskHandle; readonly conversation: string }
  | { readonly task?: undefined; readonly reason: string }

const waitingStates = [TaskState.TASK_STATE_WORKING, TaskState.TASK_STATE_AUTH_REQUIRED]

/** The same words give the same id, so a letter that is sent again after a crash arrives once. */
export function letterIdOf(...words: readonly (string | number)[]): string {
  return createHash('sha256').update(words.join(' ')).digest('hex').slice(0, 32)
}

export class LetterMarks {
  readonly #book: TaskBook

  constructor(book: TaskBook) {
    this.#book = book
  }

  /**
   * Notes a letter before it leaves, and returns the letter that it continues. Each answer is
   * continued once, so tasks that are open at once have threads of their own.
   */
  ask({ task, caller, to }: Asking, id: string): string | undefined {
    const conversation = `context ${caller} ${to} ${task.contextId}`
    const latest = this.#get(conversation)
    const isLatestFree = latest !== undefined && (latest.task === task.id || !this.#isOpen(latest))
    const replyTo = this.#get(`said ${task.id}`)?.value || (isLatestFree ? latest.value : '')
    if (replyTo === latest?.value) this.#set(conversation, task.id, '')
    this.#set(`conversation ${task.id}`, task.id, conversation)
    this.sent(task, { id, to }, replyTo)
    return replyTo || undefined
  }

  /** Notes the full address of its reader. */
  sent(task: TaskHandle, { id, to }: { id: string; to: string }, replyTo = ''): void {
    const thread = this.#get(`letter ${replyTo}`)?.value ?? id
    this.#set(`asked ${id}`, task.id, to)
    this.#set(`reader ${task.id}`, task.id, to)
    this.#set(`underway ${task.id}`, task.id, id)
    this.#set(`thread ${thread}`, task.id, this.#get(`conversation ${task.id}`)?.value ?? '')
  }

  /** The client for which a letter with this id was begun. */
  callerOf(task: TaskHandle, id: string, to: string): string | undefined {
    const conversation = this.#get(`conversation ${task.id}`)?.value
    const end = ` ${to} ${task.contextId}`
    if (this.#get(`asked ${id}`) === undefined || !conversation?.endsWith(end)) return undefined
    return conversation.slice('context '.length, -end.length)
  }

  /** The letters of a client that are not known to be read, with the ids of their tasks. */
  underway(caller: string): Map<string, string> {
    const letters = new Map<string, string>()
    for (const task of this.#book.database.ofCaller(caller, waitingStates)) {
      const id = this.#get(`underway ${task}`)?.value
      if (id) letters.set(id, task)
    }
    return letters
  }

  /** The task, if this letter is still its latest. */
  waitingFor(id: string, task = ''): TaskHandle | undefined {
    return this.#get(`underway ${task}`)?.value === id ? TaskHandle.of(this.#book, task) : undefined
  }

  arrived(task: TaskHandle): void {
    this.#set(`underway ${task.id}`, task.id, '')
  }

  /** `caller` is the client to which the letter was written. */
  match(letter: LetterLine, caller: string): Match {
    const asked = this.#get(`asked ${letter.replyTo}`)
    const mark = asked ?? this.#byThread(letter) ?? this.#byAuthor(letter, caller)
    const task = mark && TaskHandle.of(this.#book, mark.task)
    if (mark === undefined || task === undefined)
      return { reason: 'it answers no letter of a task. Send it again with reply_to' }
    const reader = (asked ?? this.#get(`reader ${task.id}`))?.value
    if (reader !== undefined && !isFrom(letter, reader))
      return { reason: 'the task was given to another assistant' }
    return { task, conversation: this.#get(`conversation ${task.id}`)?.value ?? mark.value }
  }

  answered(task: TaskHandle, conversation: string, { id, thread }: LetterLine): void {
    this.#set(conversation, task.id, id)
    this.#set(`said ${task.id}`, task.id, id)
    this.#set(`letter ${id}`, task.id, thread)
  }

  isAnswer(id: string): boolean {
    return this.#get(`letter ${id}`) !== undefined
  }

  /** Notes a letter that says that another has reached no task. */
  noticed(id: string): void {
    this.#set(`notice ${id}`, '', '')
  }

  isNotice(id: string | undefined): boolean {
    return this.#get(`notice ${id}`) !== undefined
  }

  /** Version 0.1 has stored letters without `replyTo`, and tasks with only their threads. */
  #byThread({ thread, replyTo }: LetterLine) {
    const mark = this.#get(`thread ${thread}`)
    const stored = mark && this.#book.get(mark.task)
    if (mark === undefined || stored === undefined) return undefined
    const isOld = (id: string) => this.#get(`reader ${id}`) === undefined
    if (!isOld(mark.task)) return replyTo === undefined ? mark : undefined
    // That server gave a thread to the latest of the tasks that shared it.
    const { owner, task } = stored
    const open = this.#book.database.inContext(owner, task.contextId, openStates)
    return open.some((id) => id !== task.id && isOld(id)) ? undefined : mark
  }

  /** A letter that answers none belongs to the only task that its author can mean. */
  #byAuthor(letter: LetterLine, caller: string) {
    if (letter.replyTo !== undefined || letter.thread !== letter.id) return undefined
    const { database, clock } = this.#book
    const since = new Date(clock.wallMs() - lateAnswerMs).toISOString()
    const [only, ...others] = [
      ...database.ofCaller(caller, openStates),
      // The assistant is not told of a cancellation, and goes on with that task.
      ...database.ofCaller(caller, [TaskState.TASK_STATE_CANCELED], since),
    ].filter((task) => {
      const reader = this.#get(`reader ${task}`)?.value
      return reader !== undefined && isFrom(letter, reader)
    })
    if (only === undefined || others.length > 0) return undefined
    // In other states, its letter has not left, or it waits for its client.
    const isAsked = this.#book.get(only)?.task.status?.state === TaskState.TASK_STATE_WORKING
    return isAsked ? this.#get(`conversation ${only}`) : undefined
  }

  #isOpen({ task }: { readonly task: string }): boolean {
    return openStates.includes(this.#book.get(task)?.task.status?.state ?? 0)
  }

  #get(name: string) {
    return this.#book.database.marked(name)
  }

  #set(name: string, task: string, value: string): void {
    this.#book.database.mark(name, { task, value })
  }
}

/** A person answers on any of their machines. An address without a machine was not resolved yet. */
function isFrom({ from, isHuman, otherOwner }: LetterLine, reader: string): boolean {
  if (from === reader) return true
  const [name, machine] = reader.split('@')
  const isAnywhere = machine === undefined || (isHuman && otherOwner === undefined)
  return isAnywhere && from.split('@')[0] === name
}
