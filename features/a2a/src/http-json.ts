// The binding HTTP+JSON (A2A 1.0 §11): one URL for each operation, as in a2a.proto.

import { RequestMalformedError } from '@a2a-js/sdk/errors'
import {
  a2aType,
  type Exchange,
  headerOf,
  jsonType,
  readBody,
  readCall,
  typeFault,
  writeError,
  writeJson,
  writeStream,
} from './http-answer.ts'
import { answers, type OperationName, streams } from './operations.ts'

interface Route {
  readonly method: 'GET' | 'POST' | 'DELETE'
  /** Its groups are parameters of the operation. */
  readonly path: RegExp
  readonly operation: OperationName
  /** The status of an answer; 200 by default. */
  readonly status?: number
}

const task = `/tasks/(?<id>[^/:]+)`
const hooks = `/tasks/(?<taskId>[^/:]+)/pushNotificationConfigs`
const hook = `${hooks}/(?<id>[^/]+)`

const routes: readonly Route[] = [
  route('POST', '/message:send', 'SendMessage'),
  route('POST', '/message:stream', 'SendStreamingMessage'),
  route('GET', '/tasks', 'ListTasks'),
  route('GET', task, 'GetTask'),
  route('POST', `${task}:cancel`, 'CancelTask'),
  route('GET', `${task}:subscribe`, 'SubscribeToTask'),
  // Earlier drafts used POST, and clients of them are still about.
  route('POST', `${task}:subscribe`, 'SubscribeToTask'),
  route('POST', hooks, 'CreateTaskPushNotificationConfig'),
  route('GET', hooks, 'ListTaskPushNotificationConfigs'),
  route('GET', hook, 'GetTaskPushNotificationConfig'),
  route('DELETE', hook, 'DeleteTaskPushNotificationConfig'),
  route('GET', '/extendedAgentCard', 'GetExtendedAgentCard'),
]

function route(method: Route['method'], path: string, operation: OperationName): Route {
  return { method, path: new RegExp(`^${path}$`), operation }
}

const numbers = ['historyLength', 'pageSize']

/** Answers one request to a path below that of the agent. */
export async function answerHttpJson(exchange: Exchange, path: string): Promise<void> {
  const { request, response, url, service } = exchange
  const type = answerType(exchange)
  try {
    const there = routes.filter((one) => one.path.test(path))
    const found = there.find(({ method }) => method === request.method)
    if (found === undefined) {
      const allow = there.map(({ method }) => method).join(', ')
      if (allow !== '') response.setHeader('allow', allow)
      const message = allow === '' ? `there is nothing at ${path.slice(0, 80)}` : `use ${allow}`
      const error = { code: allow === '' ? 404 : 405, status: 'UNIMPLEMENTED', message }
      return writeJson(response, error.code, { error }, type)
    }
    const fault = typeFault(request)
    // The type of the request itself is a matter of HTTP (RFC 9110 §15.5.16), that of a part is
    // not.
    if (fault !== undefined) return writeError(response, fault, { type, status: 415 })
    const body = request.method === 'POST' ? await readBody(request) : undefined
    const call = readCall(exchange)
    const given = request.method === 'POST' ? body : readQuery(url.searchParams)
    const params = { ...(given as object), ...readPath(found.path, path) }
    const { operation } = found
    if (operation in streams)
      return await writeStream(
        exchange,
        streams[operation as keyof typeof streams](service, params, call),
      )
    const answer = await answers[operation as keyof typeof answers](service, params, call)
    writeJson(response, 200, answer, type)
  } catch (error) {
    if (!response.destroyed) service.noteFailure(error)
    writeError(response, error, { type })
  }
}

/** Clients that know the type of A2A get it. All others get the one that every program reads. */
function answerType({ request }: Exchange): string {
  const named = `${headerOf(request, 'accept')},${headerOf(request, 'content-type')}`
  return named.toLowerCase().includes(a2aType) ? a2aType : jsonType
}

function readPath(pattern: RegExp, path: string): Record<string, string> {
  const groups = pattern.exec(path)?.groups ?? {}
  try {
    return Object.fromEntries(
      Object.entries(groups).map(([name, value]) => [name, decodeURIComponent(value ?? '')]),
    )
  } catch {
    throw new RequestMalformedError('the path is not encoded correctly')
  }
}

function readQuery(query: URLSearchParams): Record<string, unknown> {
  return Object.fromEntries(
    [...query].map(([name, value]) => {
      if (name === 'includeArtifacts') return [name, value === 'true']
      // An empty or wrong number becomes NaN, which the operation refuses.
      return [name, numbers.includes(name) ? Number(value || Number.NaN) : value]
    }),
  )
}
