// One caller's session with a tool server, over Streamable HTTP. The client of the SDK would round large
// numbers and read answers of any size, and `fetch` gives up on a call after five silent minutes.

import { Agent, type IncomingMessage, type RequestOptions, request } from 'node:http'
import { Agent as SecureAgent } from 'node:https'
import { setTimeout as delay } from 'node:timers/promises'
import { describeError } from '@myelin/base'
import { forPeer, ShareError } from '../errors.ts'
import { answerMs, eventRetryMs, serverGraceMs, toolPagesMax } from '../limits.ts'
import { type EventCursor, hasEvents, messagesOf } from './http-body.ts'
import { type Headers, parameterHeaders, requestHeaders } from './http-headers.ts'
import {
  cancelled,
  errorCodes,
  failure,
  fieldsAt,
  type IdKey,
  isRequest,
  keyOf,
  listen,
  type Message,
} from './messages.ts'
import type { ServerListener, ToolServer } from './tool-server.ts'

export interface ServerUrl {
  readonly url: string
  readonly headers: Readonly<Headers>
}

type SendHttp = (url: string, options: RequestOptions, body?: string) => Promise<IncomingMessage>

const doubt = '; the call may have run'

export class HttpSession implements ToolServer {
  readonly #server: ServerUrl
  readonly #listener: ServerListener
  readonly #agent: Agent
  readonly #sendHttp: SendHttp
  readonly #closing = new AbortController()
  readonly #calls = new Map<IdKey, AbortController>()
  /** The input schemas of tools by name, for their headers. */
  readonly #schemas = new Map<unknown, unknown>()
  /** The session id and the revision of a handshake. Revision 2026-07-28 has none. */
  #session: Headers | undefined
  #isListening = false

  constructor(server: ServerUrl, listener: ServerListener, send: SendHttp = sendHttp) {
    this.#server = server
    this.#listener = listener
    this.#sendHttp = send
    // The timeout closes only idle sockets, before most servers do.
    const options = { keepAlive: true, timeout: 2000 }
    this.#agent = server.url.startsWith('https:') ? new SecureAgent(options) : new Agent(options)
  }

  async send(message: Message): Promise<void> {
    if (isRequest(message)) {
      const call = this.#call(message).catch(this.#listener.end)
      if (message.method === 'initialize') await call
      return
    }
    const call = message.method === cancelled && this.#calls.get(keyOf(message.params?.requestId))
    if (call) call.abort()
    if (this.#session === undefined) return
    const response = await this.#request('POST', {}, this.#closing.signal, message)
    // The call that waits for this answer would never end.
    if ((await this.#refusalOf(response)) !== undefined && message.method === undefined)
      throw new ShareError('SHARE_FAILED', 'the tool server has refused the answer to its request')
    response.resume()
    if (message.method !== 'notifications/initialized' || this.#isListening) return
    this.#isListening = true
    // What the server sends before this stream is open would be lost.
    const opening = this.#request('GET', {}, this.#closing.signal)
    opening.then((events) => this.#listen(events)).catch(this.#listener.end)
    await Promise.race([opening, delay(eventRetryMs)])
  }

  async close(): Promise<void> {
    this.#closing.abort()
    for (const call of this.#calls.values()) call.abort()
    if (this.#session?.['mcp-session-id'] !== undefined)
      await this.#request('DELETE', {}, AbortSignal.timeout(serverGraceMs)).catch(() => {})
    this.#agent.destroy()
  }

  /** Rejects only if the whole session is over. */
  async #call(message: Message): Promise<void> {
    const [key, stop] = [keyOf(message.id), new AbortController()]
    this.#calls.set(key, stop)
    try {
      const answer = await this.#exchange(message, stop.signal)
      if (answer.error !== undefined || message.method === 'tools/list') this.#schemas.clear()
      await this.#listener.receive(answer)
    } catch (error) {
      if (stop.signal.aborted) return
      if (Object(error).code === 'SHARE_BROKEN' || message.method === listen) throw error
      this.#listener.log(describeError(error))
      await this.#listener.receive(
        failure(message.id, errorCodes.carrier, forPeer(error).message + doubt),
      )
    } finally {
      if (this.#calls.get(key) === stop) this.#calls.delete(key)
    }
  }

  /** Returns the answer, and passes on what comes before it. */
  async #exchange(message: Message, signal: AbortSignal): Promise<Message> {
    const headers = requestHeaders(message)
    if (headers !== undefined && message.method === 'tools/call') {
      const schema = await this.#schemaOf(message, signal)
      Object.assign(headers, parameterHeaders(schema, fieldsAt(message.params, 'arguments')))
    }
    const cursor: EventCursor = {}
    let response = await this.#request('POST', headers ?? {}, signal, message)
    for (; ; response = await this.#resume(cursor, signal)) {
      const refusal = await this.#refusalOf(response)
      if (refusal !== undefined) return { ...refusal, id: message.id }
      const id = response.headers['mcp-session-id']
      if (message.method === 'initialize') this.#session ??= id ? { 'mcp-session-id': `${id}` } : {}
      const answer = await this.#read(response, cursor, keyOf(message.id))
      const { protocolVersion } = fieldsAt(answer?.result)
      if (message.method === 'initialize' && typeof protocolVersion === 'string')
        this.#session = { ...this.#session, 'mcp-protocol-version': protocolVersion }
      if (answer !== undefined) return answer
      if (cursor.id === undefined)
        throw new ShareError('SHARE_FAILED', 'the tool server gave no answer')
    }
  }

  async #schemaOf({ params }: Message, signal: AbortSignal): Promise<unknown> {
    const _meta = { ...fieldsAt(params, '_meta'), progressToken: undefined }
    let cursor: unknown
    for (let id = 0; id < toolPagesMax && !this.#schemas.has(params?.name); id += 1) {
      const list = { jsonrpc: '2.0', id, method: 'tools/list', params: { _meta, cursor } }
      const { tools, nextCursor } = fieldsAt(await this.#exchange(list, signal), 'result')
      for (const tool of [tools ?? []].flat())
        this.#schemas.set(fieldsAt(tool).name, fieldsAt(tool).inputSchema)
      if (typeof nextCursor !== 'string') break
      cursor = nextCursor
    }
    return this.#schemas.get(params?.name)
  }

  /** Reads what belongs to no call. A server need not offer that. */
  async #listen(first: IncomingMessage): Promise<void> {
    const cursor: EventCursor = {}
    let response = first
    while (response.statusCode === 200 && hasEvents(response)) {
      await this.#read(response, cursor)
      response = await this.#resume(cursor, this.#closing.signal)
    }
    response.resume()
    if (response !== first) throw sessionOver()
  }

  /** Returns undefined if the body ends or breaks before the answer with that key. */
  async #read(
    response: IncomingMessage,
    cursor: EventCursor,
    key?: IdKey,
  ): Promise<Message | undefined> {
    try {
      for await (const message of messagesOf(response, cursor)) {
        const isAnswer = message.method === undefined && keyOf(message.id) === key
        if (isAnswer && key !== undefined) return message
        await this.#listener.receive(message)
      }
    } catch (error) {
      if (Object(error).code !== 'ECONNRESET') throw error
    }
    return undefined
  }

  async #resume({ id, retryMs = 0 }: EventCursor, signal: AbortSignal): Promise<IncomingMessage> {
    await delay(Math.min(Math.max(retryMs, eventRetryMs), answerMs), undefined, { signal })
    return await this.#request('GET', id === undefined ? {} : { 'last-event-id': id }, signal)
  }

  /** Only errors of MCP pass. The text of any other may be about the owner's credential. */
  async #refusalOf(response: IncomingMessage): Promise<Message | undefined> {
    const { statusCode: status = 0 } = response
    if (status < 300) return undefined
    let body: Message | undefined
    for await (const message of messagesOf(response)) body ??= message
    // The examples of the SDK answer a session that they do not know with 400.
    const isUnknown = status === 404 || (status === 400 && /session/i.test(JSON.stringify(body)))
    if (isUnknown && this.#session?.['mcp-session-id'] !== undefined) throw sessionOver()
    if (body?.error !== undefined && [400, 404, 413].includes(status)) return body
    const text = `the tool server has answered with HTTP status ${status}`
    this.#listener.log(status < 400 ? `${text}; give --url the address that it redirects to` : text)
    return failure(null, errorCodes.carrier, status < 500 ? text : text + doubt)
  }

  #request(
    method: string,
    own: Headers,
    signal: AbortSignal,
    message?: Message,
  ): Promise<IncomingMessage> {
    const headers = {
      accept: 'application/json, text/event-stream',
      ...(message && { 'content-type': 'application/json' }),
      ...this.#session,
      ...own,
      ...this.#server.headers,
    }
    const options = { method, headers, signal, agent: this.#agent }
    return this.#sendHttp(this.#server.url, options, message && JSON.stringify(message))
  }
}

function sendHttp(url: string, options: RequestOptions, body?: string): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request(url, options, resolve).on('error', reject).end(body)
  })
}

function sessionOver(): ShareError {
  return new ShareError('SHARE_BROKEN', 'the tool server has ended the session')
}
