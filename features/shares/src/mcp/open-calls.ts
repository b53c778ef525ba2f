// The calls of one client that have no answer yet, and what becomes of them after a break. Pure.

import { openRequestsMax } from '../limits.ts'
import {
  errorCodes,
  failure,
  type IdKey,
  isRequest,
  keyOf,
  listen,
  type Message,
} from './messages.ts'
import { duplicateId, tooMany } from './share-filter.ts'

export interface Call {
  readonly request: Message
  /** Until then it waits for a connection. */
  readonly dueMs: number
  isSent?: boolean
  /** Set for a `subscriptions/listen` that a server has accepted. It stays open after a break. */
  isAcknowledged?: boolean
}

export class OpenCalls {
  readonly #calls = new Map<IdKey, Call>()

  get isEmpty(): boolean {
    return this.#calls.size === 0
  }

  /** Whether all of them are accepted subscriptions. */
  get isIdle(): boolean {
    return this.#calls.values().every((call) => call.isAcknowledged)
  }

  get onlyListen(): boolean {
    return this.#calls.values().every(({ request }) => request.method === listen)
  }

  get subscriptions(): Message[] {
    return [...this.#calls.values()].flatMap((call) => (call.isAcknowledged ? [call.request] : []))
  }

  /** Returns the refusal, if there is one. */
  add(request: Message, dueMs: number): Message | undefined {
    const { id } = request
    if (this.#calls.has(keyOf(id))) return failure(id, ...duplicateId)
    if (this.#calls.size >= openRequestsMax) return failure(id, ...tooMany)
    this.#calls.set(keyOf(id), { request, dueMs })
    return undefined
  }

  get(id: unknown): Call | undefined {
    return this.#calls.get(keyOf(id))
  }

  delete(id: unknown): void {
    this.#calls.delete(keyOf(id))
  }

  /** False for a request that has been cancelled or has failed, even if another has its id. */
  isWanted(message: Message): boolean {
    return !isRequest(message) || this.get(message.id)?.request === message
  }

  /** Ends the calls that were sent, and those that were due by `nowMs`. Returns their errors. */
  fail(reason: string, nowMs: number): Message[] {
    const failed = [...this.#calls.values()].filter(
      ({ isAcknowledged, isSent, dueMs }) => !isAcknowledged && (isSent || dueMs <= nowMs),
    )
    return failed.map(({ request: { id }, isSent }) => {
      this.delete(id)
      const outcome = isSent
        ? 'the call may have run, and is not repeated'
        : 'the call was not sent'
      return failure(id, errorCodes.carrier, `${reason}; ${outcome}`)
    })
  }
}
