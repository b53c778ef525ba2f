// The operations as JSON in and out. The names are those of the RPCs of a2a.proto.

import {
  AgentCard,
  CancelTaskRequest,
  DeleteTaskPushNotificationConfigRequest,
  GetTaskPushNotificationConfigRequest,
  GetTaskRequest,
  ListTaskPushNotificationConfigsRequest,
  ListTaskPushNotificationConfigsResponse,
  ListTasksRequest,
  SendMessageResponse,
  StreamResponse,
  SubscribeToTaskRequest,
  Task,
  TaskPushNotificationConfig,
} from '@a2a-js/sdk'
import { PushNotificationNotSupportedError } from '@a2a-js/sdk/errors'
import { readAs, readMessage } from './message-checks.ts'
import type { A2aService, Call, StreamItem } from './service.ts'
import { listTasks } from './task-list.ts'
import type { PushHooks } from './webhooks/push-hooks.ts'

export type OperationName = keyof typeof answers | keyof typeof streams

/** What an operation returns: one answer, or a stream of them. */
export interface StreamedAnswer {
  /** The number of the event, for the header Last-Event-ID. */
  readonly number: number | undefined
  readonly json: unknown
}

type Params = Readonly<Record<string, unknown>>

/** Operations with one answer. They reject with errors of A2A. */
export const answers = {
  SendMessage: async (service: A2aService, params: Params, call: Call) =>
    SendMessageResponse.toJSON(await service.send(readMessage(params), call)),
  GetTask: async (service: A2aService, params: Params, call: Call) =>
    Task.toJSON(service.task(readAs(GetTaskRequest, params), call)),
  ListTasks: async (service: A2aService, params: Params, call: Call) =>
    listTasks(service, readAs(ListTasksRequest, params), call),
  CancelTask: async (service: A2aService, params: Params, call: Call) =>
    Task.toJSON(await service.cancel(readAs(CancelTaskRequest, params), call)),
  GetExtendedAgentCard: async (service: A2aService, _params: Params, call: Call) =>
    AgentCard.toJSON(await service.extendedCard(call)),
  CreateTaskPushNotificationConfig: async (service: A2aService, params: Params, call: Call) => {
    const hooks = requireHooks(service)
    const config = readAs(TaskPushNotificationConfig, params)
    const { last } = service.stored(config.taskId, call)
    await hooks.check(config)
    return TaskPushNotificationConfig.toJSON(hooks.add(config, last))
  },
  GetTaskPushNotificationConfig: async (service: A2aService, params: Params, call: Call) => {
    const hooks = requireHooks(service)
    const { taskId, id } = readAs(GetTaskPushNotificationConfigRequest, params)
    service.stored(taskId, call)
    return TaskPushNotificationConfig.toJSON(hooks.get(taskId, id))
  },
  ListTaskPushNotificationConfigs: async (service: A2aService, params: Params, call: Call) => {
    const hooks = requireHooks(service)
    const { taskId } = readAs(ListTaskPushNotificationConfigsRequest, params)
    service.stored(taskId, call)
    const answer = { configs: hooks.list(taskId), nextPageToken: '' }
    return { configs: [], ...(ListTaskPushNotificationConfigsResponse.toJSON(answer) as object) }
  },
  DeleteTaskPushNotificationConfig: async (service: A2aService, params: Params, call: Call) => {
    const hooks = requireHooks(service)
    const { taskId, id } = readAs(DeleteTaskPushNotificationConfigRequest, params)
    service.stored(taskId, call)
    hooks.delete(taskId, id)
    return {}
  },
} as const

/** Operations that answer with a stream. The first step rejects if the operation is refused. */
export const streams = {
  SendStreamingMessage: (service: A2aService, params: Params, call: Call) =>
    written(service.stream(readMessage(params), call)),
  SubscribeToTask: (service: A2aService, params: Params, call: Call) =>
    written(service.subscribe(readAs(SubscribeToTaskRequest, params), call)),
} as const

async function* written(items: AsyncIterable<StreamItem>): AsyncGenerator<StreamedAnswer> {
  for await (const { number, response } of items)
    yield { number, json: StreamResponse.toJSON(response) }
}

function requireHooks({ hooks }: A2aService): PushHooks {
  if (hooks === undefined) throw new PushNotificationNotSupportedError()
  return hooks
}
