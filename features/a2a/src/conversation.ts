// The conversation of a task, for handlers outside the server (A2A 1.0 §3.4). A client chooses its
// context ids, so two clients can name the same one. Nothing here is found or named by a context
// id alone: it always goes together with the authenticated client.

import { createHash } from 'node:crypto'
import { type Task, TaskState } from '@a2a-js/sdk'
import { utf8Length } from '@myelin/base'
import { historyBytesMax, historyTurnsMax, plainNameBytesMax } from './limits.ts'
import { joinChunks, textOf } from './part-text.ts'
import type { TaskHandle } from './turn.ts'

/** A failed turn is left out, because its client usually sends the message again. */
const historyStates = [TaskState.TASK_STATE_COMPLETED, TaskState.TASK_STATE_CANCELED]
/** A slash separates the client from its context, and `#` begins a digest. */
const plainName = /^[^#/\p{Cc}\p{Cs}]+$/u

/** What a handler gets from `myelin a2a serve --history`, or from `jobWorker` with `withHistory`. */
export interface A2aConversation {
  /** The name that belongs to the client's token or certificate. */
  readonly client: string
  /** `CLIENT/CONTEXT_ID`. No other client has the same, so you can store state under it. */
  readonly conversation: string
  /** The earlier turns, oldest first, and then the new message. */
  readonly messages: { readonly role: 'user' | 'assistant'; readonly content: string }[]
  /** How many of the oldest turns are left out, because the conversation is too long. */
  readonly omitted: number
}

/** Both names fit the label of a job. */
export function namesOf(task: TaskHandle): Pick<A2aConversation, 'client' | 'conversation'> {
  const client = labelOf(task.owner.slice(task.owner.indexOf('/') + 1))
  return { client, conversation: `${client}/${labelOf(task.contextId)}` }
}

export function conversationOf(task: TaskHandle): A2aConversation {
  const { book, owner, contextId } = task
  const ids = book.database.inContext(owner, contextId, historyStates)
  const turns = [messagesOf(task.task).slice(0, 1)]
  let bytes = 0
  for (const id of ids.slice(0, historyTurnsMax)) {
    const turn = messagesOf(book.get(id)?.task)
    bytes += utf8Length(JSON.stringify(turn))
    if (bytes > historyBytesMax) break
    turns.unshift(turn)
  }
  return { ...namesOf(task), messages: turns.flat(), omitted: ids.length + 1 - turns.length }
}

/** The message of a task, and its answer if it has one. */
function messagesOf(task: Task | undefined): A2aConversation['messages'] {
  if (task === undefined) return []
  const asked = { role: 'user', content: textOf(task.history[0]?.parts ?? []) } as const
  const content = textOf(task.artifacts.flatMap(joinChunks))
  return content === '' ? [asked] : [asked, { role: 'assistant', content }]
}

function labelOf(name: string): string {
  if (plainName.test(name) && utf8Length(name) <= plainNameBytesMax) return name
  return `#${createHash('sha256').update(name, 'utf16le').digest('hex')}`
}
