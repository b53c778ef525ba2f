// Reads the responses of one session over Streamable HTTP, and resumes those that break off.

import type { IncomingMessage } from 'node:http'
import { backoffBoundMs, type Clock, sleep } from '@myelin/base'
import { ShareError } from '../errors.ts'
import { eventRetryMs, reconnectBackoff } from '../limits.ts'
import { type EventCursor, hasEvents, messagesOf } from './http-body.ts'
import type { Headers } from './http-headers.ts'
import { NotRun, type Refusal, sessionEnded, whenReached } from './http-refusals.ts'
import { droppedNote, type IdKey, keyOf, type Message } from './messages.ts'
import type { ServerListener } from './tool-server.ts'

export interface StreamParts extends ServerListener {
  readonly clock: Clock
  /** The server has forgotten the session, and no call has found that out. */
  expired(): void
}

/** What the streams need of their session. */
export interface StreamSource {
  get(headers: Headers, signal: AbortSignal): Promise<IncomingMessage>
  refusalOf(response: IncomingMessage): Promise<Refusal | undefined>
  post(message: Message): Promise<void>
}

export class HttpStreams {
  readonly #parts: StreamParts
  readonly #source: StreamSource

  constructor(parts: StreamParts, source: StreamSource) {
    this.#parts = parts
    this.#source = source
  }

  /** The server has taken the call, so this never throws `NotRun`. */
  async answerIn(first: IncomingMessage, key: IdKey, signal: AbortSignal): Promise<Message> {
    const cursor: EventCursor = {}
    for (let response = first; ; ) {
      const answer = await this.#read(response, cursor, key)
      if (answer !== undefined) return answer
      if (cursor.id === undefined)
        throw new ShareError('SHARE_FAILED', 'the tool server gave no answer')
      await this.#pause(cursor, 0, signal)
      const resume = (): Promise<IncomingMessage> => this.#resume(cursor, signal)
      response = await whenReached(resume, this.#parts.clock, signal).catch((error: unknown) => {
        throw error instanceof NotRun ? error.cause : error
      })
      const refusal = await this.#source.refusalOf(response)
      if (refusal === undefined) continue
      const says = `the tool server has answered with HTTP status ${response.statusCode}`
      throw new ShareError('SHARE_FAILED', refusal.blamesSession ? sessionEnded : says)
    }
  }

  /** Reads what belongs to no call. A server need not offer that, and may be away for a while. */
  async listen(opening: Promise<IncomingMessage>, signal: AbortSignal): Promise<void> {
    const cursor: EventCursor = {}
    let [next, failures, isOffered] = [opening, 0, false]
    for (; ; next = this.#resume(cursor, signal)) {
      const response = await next.catch(() => undefined)
      const status = response?.statusCode ?? 0
      if (response && status === 200 && hasEvents(response)) {
        ;[failures, isOffered] = [0, true]
        await this.#read(response, cursor)
      } else if (!response || (isOffered && (status >= 500 || [408, 409, 429].includes(status)))) {
        response?.resume()
        failures += 1
      } else {
        const refusal = isOffered ? await this.#source.refusalOf(response) : undefined
        response.resume()
        if (refusal?.blamesSession) this.#parts.expired()
        else if (isOffered) throw new ShareError('SHARE_BROKEN', sessionEnded)
        return
      }
      await this.#pause(cursor, failures, signal)
    }
  }

  /** Returns undefined if the body ends or breaks before the answer with that key. */
  async #read(
    response: IncomingMessage,
    cursor: EventCursor,
    key?: IdKey,
  ): Promise<Message | undefined> {
    try {
      for await (const parsed of messagesOf(response, cursor)) {
        if (!parsed.ok && !parsed.isAnswer) {
          this.#parts.log(droppedNote(parsed))
          if (parsed.isRequest) await this.#source.post(parsed.fault)
          continue
        }
        const message = parsed.ok ? parsed.value : parsed.fault
        const isAnswer = message.method === undefined && keyOf(message.id) === key
        if (isAnswer && key !== undefined) return message
        await this.#parts.receive(message)
      }
    } catch (error) {
      if (!['ECONNRESET', 'ETIMEDOUT'].includes(Object(error).code)) throw error
    }
    return undefined
  }

  /** MCP requires a client to wait as long as the server has said. */
  #pause({ retryMs = 0 }: EventCursor, failures: number, signal: AbortSignal): Promise<void> {
    const backoffMs = failures > 0 ? backoffBoundMs(failures, reconnectBackoff) : 0
    return sleep(this.#parts.clock, Math.max(retryMs, eventRetryMs, backoffMs), signal)
  }

  #resume({ id }: EventCursor, signal: AbortSignal): Promise<IncomingMessage> {
    return this.#source.get(id === undefined ? {} : { 'last-event-id': id }, signal)
  }
}
