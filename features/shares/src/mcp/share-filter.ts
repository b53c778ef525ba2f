// Decides on each message between one caller and its server, on the owner's machine. Pure.

import type { RecentMap } from '@myelin/base'
import { openRequestsMax } from '../limits.ts'
import { imitatedKey } from './lookalikes.ts'
import {
  cancelled,
  closedMethod,
  errorCodes,
  type Fields,
  failure,
  fieldsAt,
  type IdKey,
  isShortText,
  keyOf,
  listen,
  type Message,
  metaKeys,
} from './messages.ts'
import { namesRoots, putOwnRoots, type Root, withoutRootRequests } from './roots.ts'
import { callerMethods, limitedResult, serverMethods } from './tool-limit.ts'

export interface FilterTerms {
  readonly roots: readonly Root[]
  /** Undefined if the share is not limited. */
  readonly tools: ReadonlySet<unknown> | undefined
  /** The ids of the tasks that this caller has started, in any connection. */
  readonly tasks: RecentMap<unknown, true>
}

/** With neither, the message is dropped. */
export interface Decision {
  /** For a message of the server, the same object unless it has changed. */
  readonly forward?: Message
  readonly answer?: Message
}

type Refusal = readonly [code: number, message: string]

export class ShareFilter {
  readonly #terms: FilterTerms
  /** The methods of the caller's open requests. */
  readonly #calls = new Map<IdKey, string>()
  /** The ids of the server's open requests. */
  readonly #questions = new Map<IdKey, unknown>()
  /** The allowed tools that the server has not listed. */
  readonly #unlisted: Set<unknown>
  #isListed = false

  constructor(terms: FilterTerms) {
    this.#unlisted = new Set(terms.tools)
    this.#terms = terms
  }

  /** May change the message. */
  fromCaller(message: Message): Decision {
    const { id, method } = message
    if (method === undefined) return this.#answerOfCaller(message)
    const params = message.params ?? {}
    const refusal = this.#refusalOf(message, method, params)
    if (refusal !== undefined) return id === undefined ? {} : { answer: failure(id, ...refusal) }
    if (method === cancelled && !this.#calls.delete(keyOf(params.requestId))) return {}
    if (id !== undefined) this.#calls.set(keyOf(id), method)
    putOwnRoots(method, params, this.#terms.roots)
    if (method === listen && this.#terms.tools !== undefined)
      params.notifications = { toolsListChanged: fieldsAt(params.notifications).toolsListChanged }
    return { forward: message }
  }

  fromServer(message: Message): Decision {
    const { id, method } = message
    if (method === undefined) return this.#answerOfServer(message)
    const { roots, tools } = this.#terms
    const params = message.params ?? {}
    const isOffered = method !== closedMethod && (tools === undefined || serverMethods.has(method))
    if (id === undefined) {
      const key = keyOf(params.requestId)
      if (method === cancelled && !this.#questions.delete(key) && this.#calls.get(key) === listen)
        this.#calls.delete(key)
      const isOfOther = params.taskId !== undefined && !this.#owns(params.taskId)
      return isOffered && !isOfOther ? { forward: message } : {}
    }
    if (method === 'roots/list') return { answer: { jsonrpc: '2.0', id, result: { roots } } }
    if (!isOffered) return { answer: failure(id, ...notOffered(method)) }
    if (this.#questions.size >= openRequestsMax) return { answer: failure(id, ...tooMany) }
    this.#questions.set(keyOf(id), id)
    return { forward: message }
  }

  /** Returns each allowed tool once that the whole list of the server lacks. */
  takeMissingTools(): unknown[] {
    return this.#isListed ? [...this.#unlisted].filter((tool) => this.#unlisted.delete(tool)) : []
  }

  #refusalOf(message: Message, method: string, params: Fields): Refusal | undefined {
    const { tools } = this.#terms
    const imitated = imitatedKey(message)
    if (imitated !== undefined) return lookalike(imitated)
    const isNotification = method.startsWith('notifications/')
    if (
      isNotification !== (message.id === undefined) ||
      method === 'notifications/roots/list_changed' ||
      (tools !== undefined && !callerMethods.has(method))
    )
      return notOffered(method)
    if (isNotification) return undefined
    if (this.#calls.has(keyOf(message.id))) return duplicateId
    if (this.#calls.size >= openRequestsMax) return tooMany
    if (method === 'tools/call' && (!isShortText(params.name) || tools?.has(params.name) === false))
      return [errorCodes.params, 'the share has no such tool']
    if (namesRoots(params)) return [errorCodes.params, 'only the owner of the share names roots']
    const tasks = [
      params.taskId,
      fieldsAt(params, '_meta', metaKeys.task).taskId,
      ...[fieldsAt(params.notifications).taskIds].flat(),
    ]
    if (tasks.some((task) => task !== undefined && !this.#owns(task)))
      return [errorCodes.params, 'you have no such task']
    return undefined
  }

  /** Only a question that the caller was asked, or it could guess the id of `roots/list`. */
  #answerOfCaller(message: Message): Decision {
    const id = this.#questions.get(keyOf(message.id))
    if (!this.#questions.delete(keyOf(message.id))) return {}
    const imitated = imitatedKey(message)
    return { forward: imitated ? failure(id, ...lookalike(imitated)) : { ...message, id } }
  }

  #answerOfServer(message: Message): Decision {
    if (!this.#calls.delete(keyOf(message.id))) return {}
    const { tools, tasks } = this.#terms
    const result = fieldsAt(message.result)
    const { taskId } = result.resultType === 'task' ? result : fieldsAt(result.task)
    if (isShortText(taskId)) tasks.take(taskId, () => true)
    if (Array.isArray(result.tools)) {
      for (const tool of result.tools) this.#unlisted.delete(fieldsAt(tool).name)
      this.#isListed = !result.nextCursor
    }
    const changes = { ...withoutRootRequests(result), ...(tools && limitedResult(result, tools)) }
    if (Array.isArray(result.tasks))
      changes.tasks = result.tasks.filter((task) => this.#owns(fieldsAt(task).taskId))
    const isSame = Object.keys(changes).length === 0
    return { forward: isSame ? message : { ...message, result: { ...result, ...changes } } }
  }

  #owns(taskId: unknown): boolean {
    const { tasks } = this.#terms
    return tasks.peek(taskId) === true && tasks.take(taskId, () => true)
  }
}

export const duplicateId: Refusal = [errorCodes.request, 'a request with this id is still open']
export const tooMany: Refusal = [
  errorCodes.carrier,
  `at most ${openRequestsMax} requests can be open; wait for an answer`,
]

function notOffered(method: string): Refusal {
  return [errorCodes.method, `the share does not carry the method ${method}`]
}

function lookalike(key: string): Refusal {
  return [errorCodes.request, `the message has a key that could be taken for "${key}"`]
}
