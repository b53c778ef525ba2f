// Reads the documents that the database of tasks has stored. Each function throws if its document is
// damaged, or so deep that it could not be written again. Pure.

import { StreamResponse, Task, TaskPushNotificationConfig } from '@a2a-js/sdk'
import { isJsonTooDeep } from '@myelin/base'
import type { TaskEvent } from './task-events.ts'

export function readTask(id: string, document: string): Task {
  const task = Task.fromJSON(parse(document))
  if (task.id !== id) throw new Error('the document is not that of this task')
  return task
}

export function readEvent(document: string): TaskEvent {
  const { payload } = StreamResponse.fromJSON(parse(document))
  if (payload === undefined) throw new Error('the document is no event')
  return payload
}

export function readHook(document: string): TaskPushNotificationConfig {
  return TaskPushNotificationConfig.fromJSON(parse(document))
}

function parse(document: string): unknown {
  let value: unknown
  try {
    value = JSON.parse(document)
  } catch {
    // The message of the parser quotes the document, which can contain the token of a webhook.
    throw new Error('the document is not JSON')
  }
  // Workers may store what is deeper than clients may send. It counts as long as it can be walked.
  if (isJsonTooDeep(document)) structuredClone(value)
  return value
}
