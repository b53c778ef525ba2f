// The client's side of the session binding, as a transport for clients of the A2A SDK.

import {
  AgentCard,
  CancelTaskRequest,
  DeleteTaskPushNotificationConfigRequest,
  GetExtendedAgentCardRequest,
  GetTaskPushNotificationConfigRequest,
  GetTaskRequest,
  ListTaskPushNotificationConfigsRequest,
  ListTaskPushNotificationConfigsResponse,
  ListTasksRequest,
  ListTasksResponse,
  type MessageFns,
  SendMessageRequest,
  SendMessageResponse,
  StreamResponse,
  SubscribeToTaskRequest,
  Task,
  TaskPushNotificationConfig,
} from '@a2a-js/sdk'
import type { RequestOptions, Transport, TransportFactory } from '@a2a-js/sdk/client'
import { fromJsonRpcErrorResponse } from '@a2a-js/sdk/errors'
import { utf8Encode } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import { GatewayError } from '@myelin/gateway'
import { linesOf, type SessionParameters, sessionBinding, streamType } from './session-binding.ts'

/** Pass it to the `ClientFactory` of the SDK. The agent needs to know the one of the card. */
export function sessionTransport(agent: Pick<Agent, 'stream'>): TransportFactory {
  return {
    protocolName: sessionBinding,
    create: async (url) => {
      const [, peer = '', path = ''] = /^myelin:([^/]+)(?:\/(.*))?$/.exec(url) ?? []
      if (peer !== '') return transportTo(agent, peer, decodeURIComponent(path))
      const message = `${JSON.stringify(url.slice(0, 80))} is not the address of an agent, such as myelin:12D3KooW…`
      throw new GatewayError('GATEWAY_REMOTE', message, { kind: 'usage' })
    },
  }
}

function transportTo(agent: Pick<Agent, 'stream'>, peer: string, path: string): Transport {
  async function* ask(method: string, params: unknown, options: RequestOptions = {}) {
    const { signal, serviceParameters = {} } = options
    signal?.throwIfAborted()
    await using stream = await agent.stream(peer, streamType)
    const extensions = serviceParameters['A2A-Extensions']?.split(',').map((uri) => uri.trim())
    const a2a: SessionParameters = {
      version: '1.0',
      agent: path,
      ...(extensions && { extensions }),
    }
    stream.write(utf8Encode(`${JSON.stringify({ jsonrpc: '2.0', id: 1, method, params, a2a })}\n`))
    const stop = () => stream.reset()
    signal?.addEventListener('abort', stop, { once: true })
    try {
      for await (const line of linesOf(stream)) {
        const response = line as { readonly result: unknown; readonly error?: { code: number } }
        if (response.error !== undefined) throw fromJsonRpcErrorResponse(response as never)
        yield response.result
      }
    } finally {
      signal?.removeEventListener('abort', stop)
      stop()
    }
  }
  const one =
    <Request, Response>(method: string, takes: MessageFns<Request>, gives: MessageFns<Response>) =>
    async (params: Request, options?: RequestOptions): Promise<Response> => {
      for await (const result of ask(method, takes.toJSON(params), options))
        return gives.fromJSON(result)
      throw new GatewayError('GATEWAY_REMOTE', `${peer} did not answer`, { kind: 'recoverable' })
    }
  const many = <Request>(method: string, takes: MessageFns<Request>) =>
    async function* (params: Request, options?: RequestOptions) {
      for await (const result of ask(method, takes.toJSON(params), options))
        yield StreamResponse.fromJSON(result)
    }
  const Hook = TaskPushNotificationConfig
  const send = one('SendMessage', SendMessageRequest, SendMessageResponse)
  const nothing: MessageFns<void> = { fromJSON: () => undefined, toJSON: () => ({}) }
  return {
    protocolName: sessionBinding,
    protocolVersion: '1.0',
    sendMessage: async (params, options) => {
      const { payload } = await send(params, options)
      if (payload !== undefined) return payload.value
      throw new GatewayError('GATEWAY_REMOTE', `${peer} sent an empty answer`, { kind: 'protocol' })
    },
    sendMessageStream: many('SendStreamingMessage', SendMessageRequest),
    resubscribeTask: many('SubscribeToTask', SubscribeToTaskRequest),
    getTask: one('GetTask', GetTaskRequest, Task),
    cancelTask: one('CancelTask', CancelTaskRequest, Task),
    listTasks: one('ListTasks', ListTasksRequest, ListTasksResponse),
    getExtendedAgentCard: one('GetExtendedAgentCard', GetExtendedAgentCardRequest, AgentCard),
    createTaskPushNotificationConfig: one('CreateTaskPushNotificationConfig', Hook, Hook),
    getTaskPushNotificationConfig: one(
      'GetTaskPushNotificationConfig',
      GetTaskPushNotificationConfigRequest,
      Hook,
    ),
    listTaskPushNotificationConfig: one(
      'ListTaskPushNotificationConfigs',
      ListTaskPushNotificationConfigsRequest,
      ListTaskPushNotificationConfigsResponse,
    ),
    deleteTaskPushNotificationConfig: one(
      'DeleteTaskPushNotificationConfig',
      DeleteTaskPushNotificationConfigRequest,
      nothing,
    ),
  }
}
