// What happens to a task (A2A 1.0 §4.1). A task is the result of its events, so it can also be
// rebuilt as it was after any of them. Pure.

import type { Artifact, Message, StreamResponse, Task } from '@a2a-js/sdk'
import { TaskState } from '@a2a-js/sdk'

/**
 * One event of a task, in the form in which streams carry it. The first is the new task. A
 * `message` is a later message of the client; it is part of the history, but not sent to streams.
 */
export type TaskEvent = NonNullable<StreamResponse['payload']>

/** A task in one of these states goes on. */
export const openStates: readonly TaskState[] = [
  TaskState.TASK_STATE_SUBMITTED,
  TaskState.TASK_STATE_WORKING,
  TaskState.TASK_STATE_INPUT_REQUIRED,
  TaskState.TASK_STATE_AUTH_REQUIRED,
]

/** A task in one of these states never changes again. */
export const terminalStates: readonly TaskState[] = [
  TaskState.TASK_STATE_COMPLETED,
  TaskState.TASK_STATE_FAILED,
  TaskState.TASK_STATE_CANCELED,
  TaskState.TASK_STATE_REJECTED,
]

export function isTerminal(state: TaskState | undefined): boolean {
  return state !== undefined && terminalStates.includes(state)
}

/** The task waits for its client, so a client that waits for the task gets its answer. */
export function isInterrupted(state: TaskState | undefined): boolean {
  return (
    state === TaskState.TASK_STATE_INPUT_REQUIRED || state === TaskState.TASK_STATE_AUTH_REQUIRED
  )
}

/**
 * After this event a stream ends. While a task waits for a permission, its streams stay open
 * (§7.6.1).
 */
export function endsStream(event: TaskEvent): boolean {
  if (event.$case !== 'statusUpdate' && event.$case !== 'task') return false
  const state = event.value.status?.state
  return isTerminal(state) || state === TaskState.TASK_STATE_INPUT_REQUIRED
}

/** Returns the task after an event. `task` is undefined before the first one. */
export function applyEvent(task: Task | undefined, event: TaskEvent): Task {
  if (event.$case === 'task') return event.value
  if (task === undefined) throw new TypeError('the first event of a task must be the task')
  switch (event.$case) {
    case 'message':
      return { ...task, history: [...task.history, event.value] }
    case 'statusUpdate': {
      const { status } = event.value
      return { ...task, status, history: withMessage(task.history, status?.message) }
    }
    case 'artifactUpdate': {
      const { artifact, append } = event.value
      return artifact === undefined
        ? task
        : { ...task, artifacts: withArtifact(task.artifacts, artifact, append) }
    }
  }
}

function withMessage(history: Message[], message: Message | undefined): Message[] {
  return message === undefined ? history : [...history, message]
}

function withArtifact(artifacts: Artifact[], artifact: Artifact, isMore: boolean): Artifact[] {
  const at = artifacts.findIndex(({ artifactId }) => artifactId === artifact.artifactId)
  const before = artifacts[at]
  if (before === undefined) return [...artifacts, artifact]
  const parts = isMore ? [...before.parts, ...artifact.parts] : artifact.parts
  return artifacts.with(at, { ...before, ...(isMore ? {} : artifact), parts })
}
