// The operation ListTasks (A2A 1.0 §3.1.4). A page ends with a token that names its last task, so
// tasks that change in between neither repeat nor disappear.

import { type ListTasksRequest, Task, TaskState } from '@a2a-js/sdk'
import { RequestMalformedError } from '@a2a-js/sdk/errors'
import { base64urlDecode, base64urlEncode, utf8Decode, utf8Encode } from '@myelin/base'
import { pageTasksByDefault, pageTasksMax } from './limits.ts'
import { withHistory } from './message-checks.ts'
import type { A2aService, Call } from './service.ts'

/** Returns the response as JSON, with the fields that must be there even if they are empty. */
export function listTasks(service: A2aService, request: ListTasksRequest, call: Call) {
  const { contextId, status, pageToken, statusTimestampAfter: after, historyLength } = request
  const { pageSize = pageTasksByDefault, includeArtifacts = false } = request
  if (!Number.isSafeInteger(pageSize) || pageSize < 1 || pageSize > pageTasksMax)
    throw new RequestMalformedError(`pageSize must be a whole number from 1 to ${pageTasksMax}`)
  if (status === TaskState.UNRECOGNIZED)
    throw new RequestMalformedError('status must be the name of a task state')
  if (after !== undefined && Number.isNaN(Date.parse(after)))
    throw new RequestMalformedError('statusTimestampAfter must be a time in ISO 8601')
  const { tasks, total, hasMore } = service.book.database.list(service.owner(call), {
    context: contextId || undefined,
    state: status || undefined,
    changedAfter: after && new Date(after).toISOString(),
    after: pageToken === '' ? undefined : readToken(pageToken),
    limit: pageSize,
  })
  const last = hasMore ? tasks.at(-1) : undefined
  return {
    tasks: tasks.map((task) => {
      const { artifacts = [], ...rest } = Task.toJSON(withHistory(task, historyLength)) as {
        artifacts?: unknown[]
      }
      return includeArtifacts ? { ...rest, artifacts } : rest
    }),
    nextPageToken: last === undefined ? '' : writeToken(last),
    pageSize,
    totalSize: total,
  }
}

function writeToken({ id, status }: Task): string {
  return base64urlEncode(utf8Encode(`${status?.timestamp ?? ''} ${id}`))
}

function readToken(token: string): { readonly changed: string; readonly id: string } {
  const bytes = base64urlDecode(token)
  const [changed = '', id, ...rest] = (bytes && utf8Decode(bytes))?.split(' ') ?? []
  if (id !== undefined && rest.length === 0) return { changed, id }
  throw new RequestMalformedError('pageToken is not one that this agent has given')
}
