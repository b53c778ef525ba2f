// An A2A server with an agent that does what the text of a message says, and clients of both
// bindings that are written from the specification, without the SDK.

import assert from 'node:assert/strict'
import { TaskState } from '@a2a-js/sdk'
import { type A2aServerOptions, type A2aWorker, serveA2a, textPart } from '@myelin/a2a'
import { silentLogger } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'

/** States which requirements of A2A 1.0 the test proves. The ids must be literals. */
export function meets(..._ids: readonly string[]): void {}

/** Continues the work on tasks that wait for a test. */
export class Gate {
  #open = Promise.withResolvers<void>()

  get opened(): Promise<void> {
    return this.#open.promise
  }

  open(): void {
    this.#open.resolve()
    this.#open = Promise.withResolvers()
  }
}

export const gate = new Gate()

export const worker: A2aWorker = {
  receive: async (turn) => {
    const [word, ...rest] = turn.text.split(' ')
    const result = { parts: [textPart(rest.join(' '))] }
    if (word === 'say') return turn.reply(result.parts)
    if (word === 'nothing') return
    if (word === 'fail') throw new Error('the disk is full')
    if (word === 'ask') return turn.state(TaskState.TASK_STATE_INPUT_REQUIRED, result.parts)
    if (word === 'reject') return turn.state(TaskState.TASK_STATE_REJECTED, result.parts)
    turn.state(TaskState.TASK_STATE_WORKING)
    if (word === 'wait') await gate.opened
    turn.artifact({ ...result, artifactId: 'result', isLast: word !== 'chunks' })
    if (word === 'chunks')
      turn.artifact({ parts: [textPart('!')], artifactId: 'result', isMore: true, isLast: true })
    turn.complete([textPart('done')])
  },
}

export const card = {
  name: 'tester',
  description: 'Does what it is told.',
  version: '1.2.3',
  skills: [{ id: 'obey', name: 'Obey', description: 'Follows instructions.' }],
}

export function openWorld(options: Partial<A2aServerOptions> = {}) {
  const agents = [{ path: '', card, worker }]
  return serveA2a({
    port: 0,
    agents,
    clock,
    logger: silentLogger,
    callerOf: () => 'local',
    ...options,
  })
}

// biome-ignore lint/suspicious/noExplicitAny: answers are read as JSON, and the asserts check them.
export type Json = any

export interface Answer {
  readonly result: Json
  /** The name of the error, as in google.rpc.ErrorInfo. */
  readonly reason: string | undefined
  readonly message: string | undefined
  readonly response: Response
}

export interface TestClient {
  readonly binding: 'JSONRPC' | 'HTTP+JSON'
  call(operation: string, params: Json, headers?: Record<string, string>): Promise<Answer>
  /** The events of a stream with their ids. Rejects if the answer is none. */
  stream(
    operation: string,
    params: Json,
    headers?: Record<string, string>,
  ): Promise<AsyncGenerator<{ readonly id: string; readonly event: Json }>>
}

const ordinary = { 'a2a-version': '1.0', 'content-type': 'application/json' }
let messages = 0

export function message(text: string, more: object = {}): Json {
  messages += 1
  return { message: { messageId: `m${messages}`, role: 'ROLE_USER', parts: [{ text }], ...more } }
}

export function clientsOf(url: string): readonly TestClient[] {
  return [jsonRpcClient(url), httpClient(url)]
}

function jsonRpcClient(url: string): TestClient {
  const ask = (method: string, params: Json, headers = {}) => {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 7, method, params })
    return fetch(url, { method: 'POST', body, headers: { ...ordinary, ...headers } })
  }
  return {
    binding: 'JSONRPC',
    call: async (method, params, headers) => {
      const response = await ask(method, params, headers)
      const { jsonrpc, id, result, error, ...rest } = (await response.json()) as Json
      assert.deepEqual({ jsonrpc, id, rest }, { jsonrpc: '2.0', id: 7, rest: {} })
      const reason = error?.data?.[0].reason ?? (error && String(error.code))
      return { result, reason, message: error?.message, response }
    },
    stream: async (method, params, headers) =>
      eventsOf(await ask(method, params, headers), ({ jsonrpc, id, result }) => {
        assert.deepEqual({ jsonrpc, id }, { jsonrpc: '2.0', id: 7 })
        return result
      }),
  }
}

/** The URLs of a2a.proto; `{id}` and `{taskId}` are parameters. */
const paths: Readonly<Record<string, string>> = {
  SendMessage: 'POST /message:send',
  SendStreamingMessage: 'POST /message:stream',
  GetTask: 'GET /tasks/{id}',
  ListTasks: 'GET /tasks',
  CancelTask: 'POST /tasks/{id}:cancel',
  SubscribeToTask: 'GET /tasks/{id}:subscribe',
  CreateTaskPushNotificationConfig: 'POST /tasks/{taskId}/pushNotificationConfigs',
  GetTaskPushNotificationConfig: 'GET /tasks/{taskId}/pushNotificationConfigs/{id}',
  ListTaskPushNotificationConfigs: 'GET /tasks/{taskId}/pushNotificationConfigs',
  DeleteTaskPushNotificationConfig: 'DELETE /tasks/{taskId}/pushNotificationConfigs/{id}',
  GetExtendedAgentCard: 'GET /extendedAgentCard',
}

function httpClient(url: string): TestClient {
  const ask = (operation: string, params: Json, headers = {}) => {
    const rest = { ...params }
    const [method = '', pattern = ''] = paths[operation]?.split(' ') ?? []
    const path = pattern.replace(/\{(\w+)\}/g, (_all, name: string) => {
      const value = rest[name]
      delete rest[name]
      return encodeURIComponent(value)
    })
    const query = method === 'GET' ? `?${new URLSearchParams(rest)}` : ''
    const body = method === 'POST' ? JSON.stringify(rest) : null
    return fetch(`${url}${path}${query}`, { method, body, headers: { ...ordinary, ...headers } })
  }
  return {
    binding: 'HTTP+JSON',
    call: async (operation, params, headers) => {
      const response = await ask(operation, params, headers)
      const body = (await response.json()) as Json
      const { error } = body
      const reason = error?.details?.[0]?.reason ?? error?.status
      return { result: error ? undefined : body, reason, message: error?.message, response }
    },
    stream: async (operation, params, headers) =>
      eventsOf(await ask(operation, params, headers), (event) => event),
  }
}

async function eventsOf(response: Response, open: (data: Json) => Json) {
  const type = response.headers.get('content-type') ?? ''
  if (!type.startsWith('text/event-stream')) throw new Error(await response.text())
  return (async function* () {
    let text = ''
    for await (const chunk of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
      text += chunk
      const blocks = text.split('\n\n')
      text = blocks.pop() ?? ''
      for (const block of blocks) {
        const id = /^id: (.*)$/m.exec(block)?.[1] ?? ''
        const data = /^data: (.*)$/m.exec(block)?.[1]
        if (data !== undefined) yield { id, event: open(JSON.parse(data)) }
      }
    }
  })()
}
