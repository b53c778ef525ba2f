// The using side: a server for one client, which passes everything to a share. It outlives its connections.
// A call is sent at most once, and gets an answer whatever breaks.

import { addAbortListener } from 'node:events'
import { backoffBoundMs, type Clock, describeError, type Timer, withDeadline } from '@myelin/base'
import { ShareError } from '../errors.ts'
import * as limits from '../limits.ts'
import { broken, type Link } from '../link.ts'
import {
  cancelled,
  closedMethod,
  encodeMessage,
  errorCodes,
  failure,
  fieldsAt,
  type IdKey,
  isRequest,
  keyOf,
  listen,
  type Message,
  metaKeys,
} from './messages.ts'
import { ServerRequests } from './server-requests.ts'
import { announcementsOf, SessionMemory } from './session-memory.ts'
import { duplicateId, tooMany } from './share-filter.ts'
import { isContent, isToolCall, skimMessage } from './skim.ts'

export interface RemoteServerParts {
  /** `PEER/NAME`, for errors. */
  readonly title: string
  readonly client: Link
  readonly clock: Clock
  open(signal: AbortSignal): Promise<Link>
  note(text: string): void
}

interface Call {
  readonly request: Message
  isSent?: boolean
  /** Set for a `subscriptions/listen` that a server has accepted. It stays open after a break. */
  isAcknowledged?: boolean
}

/** One connection to the share, from the moment at which it is wanted. */
interface Attempt {
  readonly ended: AbortController
  link?: Link
  /** The messages that wait for the repeated handshake. Undefined after it. */
  waiting: (readonly [message: Message, line?: Buffer | undefined])[] | undefined
  /** Takes the answer to a repeated request. */
  replayed?: ((answer: Message) => void) | undefined
}

export class RemoteServer {
  readonly #parts: RemoteServerParts
  readonly #calls = new Map<IdKey, Call>()
  readonly #questions = new ServerRequests()
  readonly #memory = new SessionMemory()
  #attempt: Attempt | undefined
  #failures = 0
  #retry: Timer | undefined
  #answered: (() => void) | undefined

  constructor(parts: RemoteServerParts) {
    this.#parts = parts
  }

  /** Resolves when the client has ended its output and got its answers, or when `signal` aborts. */
  async serve(signal: AbortSignal): Promise<void> {
    const stopped = Promise.withResolvers<void>()
    const either = AbortSignal.any([signal, this.#parts.client.signal])
    using _ = addAbortListener(either, () => stopped.resolve())
    this.#connect()
    try {
      await Promise.race([this.#readClient(either), stopped.promise])
    } finally {
      this.#retry?.cancel()
      this.#attempt?.ended.abort()
      this.#attempt?.link?.abort()
    }
  }

  /** Returns false if that would fail a call. */
  disconnectIfIdle(reason: string): boolean {
    if (this.#calls.values().some((call) => !call.isAcknowledged)) return false
    if (this.#attempt) this.#broke(this.#attempt, new ShareError('SHARE_BROKEN', reason))
    return true
  }

  async #readClient(signal: AbortSignal): Promise<void> {
    const { client, clock } = this.#parts
    for await (const line of client.reader.lines(limits.refusedBytesMax)) {
      if (signal.aborted) return
      const parsed = skimMessage(line, isToolCall)
      if (parsed.ok) this.#fromClient(parsed.value, line)
      else if (line.toString().trim() !== '') this.#tell(parsed.fault)
    }
    const answered = new Promise<void>((resolve) => {
      this.#answered = () => {
        if (this.#calls.values().every(({ request }) => request.method === listen)) resolve()
      }
      this.#answered()
    })
    const what = 'waiting for the last answers'
    const progress = (): number => this.#attempt?.link?.reader.receivedBytes ?? 0
    await withDeadline(answered, { clock, signal, timeoutMs: limits.answerMs, progress, what })
  }

  #fromClient(message: Message, line: Buffer): void {
    const { id, method } = message
    const bound = `a message can have at most ${limits.messageBytesMax} bytes`
    const tooLong =
      line.length > limits.messageBytesMax + 1 ? failure(id, errorCodes.request, bound) : undefined
    if (method === undefined) {
      const answer = this.#questions.answer(tooLong ?? message)
      if (answer !== undefined) this.#write(encodeMessage(answer))
      return
    }
    const refusal = tooLong ?? this.#refusalOf(id)
    if (refusal !== undefined) {
      this.#tell(refusal)
      return
    }
    if (id !== undefined) {
      this.#calls.set(keyOf(id), { request: message })
      this.#connect()
    }
    if (method === cancelled) this.#calls.delete(keyOf(message.params?.requestId))
    if (method === 'notifications/initialized') this.#memory.initialized = message
    const whole = line.at(-1) === 0x0a ? line : undefined
    if (this.#attempt?.waiting) this.#attempt.waiting.push([message, whole])
    else this.#send(message, whole)
  }

  #refusalOf(id: unknown): Message | undefined {
    if (id === undefined) return undefined
    if (this.#calls.has(keyOf(id))) return failure(id, ...duplicateId)
    return this.#calls.size >= limits.openRequestsMax ? failure(id, ...tooMany) : undefined
  }

  #send(message: Message, line: Buffer | string = encodeMessage(message)): void {
    if (isRequest(message)) {
      const call = this.#calls.get(keyOf(message.id))
      if (call?.request !== message) return
      call.isSent = true
    }
    this.#write(line)
  }

  /** Waiting for a server that hangs would hide the end of the client. The reader of the link reports a break. */
  #write(line: Buffer | string): void {
    this.#attempt?.link?.write(line).catch(() => {})
  }

  #tell(message: Message): void {
    this.#parts.client.write(encodeMessage(message)).catch(() => {})
  }

  #connect(): void {
    if (this.#attempt !== undefined) return
    this.#retry?.cancel()
    const listens = [...this.#calls.values()].filter((call) => call.isAcknowledged)
    const attempt: Attempt = {
      ended: new AbortController(),
      waiting: listens.map(({ request }) => [request]),
    }
    this.#attempt = attempt
    this.#run(attempt).catch((error: unknown) => this.#broke(attempt, error))
  }

  async #run(attempt: Attempt): Promise<void> {
    const { signal } = attempt.ended
    const link = await this.#parts.open(signal)
    if (signal.aborted) return link.abort()
    attempt.link = link
    await Promise.all([this.#readServer(link, attempt), this.#replay(attempt)])
  }

  async #replay(attempt: Attempt): Promise<void> {
    const { handshake, initialized, settings } = this.#memory
    const { clock, note, title } = this.#parts
    const { signal } = attempt.ended
    const repeat = (request: Message, number: number) => {
      const answer = new Promise<Message>((resolve) => {
        attempt.replayed = resolve
      })
      this.#write(encodeMessage({ ...request, id: `myelin-replay-${number}` }))
      return withDeadline(answer, { clock, signal, timeoutMs: limits.answerMs, what: 'the server' })
    }
    if (handshake !== undefined) {
      const { protocolVersion } = fieldsAt(await repeat(handshake.request, 0), 'result')
      if (protocolVersion !== handshake.result.protocolVersion)
        throw new ShareError('SHARE_FAILED', 'the tool server has not accepted the handshake again')
      if (initialized !== undefined) this.#write(encodeMessage(initialized))
      for (const [at, request] of settings.entries())
        if ((await repeat(request, at + 1)).error !== undefined)
          note(`${title}: the new server has refused an earlier ${request.method}`)
      for (const message of this.#memory.announcements) this.#tell(message)
    }
    signal.throwIfAborted()
    for (const waiting of attempt.waiting ?? []) this.#send(...waiting)
    attempt.waiting = attempt.replayed = undefined
  }

  async #readServer(link: Link, attempt: Attempt): Promise<never> {
    for await (const line of link.reader.lines(limits.messageBytesMax)) {
      if (line.length === 1) continue
      const parsed = skimMessage(line, isContent)
      if (!parsed.ok || line.at(-1) !== 0x0a || attempt.ended.signal.aborted) break
      const message = parsed.value
      if (message.method === closedMethod)
        throw new ShareError('SHARE_BROKEN', `${message.params?.reason}`)
      if (message.method === undefined && attempt.replayed) attempt.replayed(message)
      else
        for (const shown of this.#fromServer(message))
          if (shown) await this.#parts.client.write(shown === message ? line : encodeMessage(shown))
      this.#answered?.()
    }
    throw broken()
  }

  /** Returns what the client gets. */
  #fromServer(message: Message): readonly (Message | undefined)[] {
    const { id, method, params, result } = message
    if (isRequest(message)) return [this.#questions.ask(message)]
    if (method === undefined) {
      const call = this.#calls.get(keyOf(id))
      if (call === undefined) return []
      this.#calls.delete(keyOf(id))
      this.#failures = 0
      if (result !== undefined) this.#memory.succeeded(call.request, fieldsAt(result))
    } else if (method === cancelled) {
      const key = keyOf(params?.requestId)
      if (this.#calls.get(key)?.request.method !== listen) return [this.#questions.cancel(message)]
      this.#calls.delete(key)
    } else if (method === 'notifications/subscriptions/acknowledged') {
      const call = this.#calls.get(keyOf(fieldsAt(params, '_meta')[metaKeys.subscription]))
      if (call?.isAcknowledged) return announcementsOf(params ?? {})
      if (call?.request.method === listen) call.isAcknowledged = true
    }
    return [message]
  }

  #broke(attempt: Attempt, error: unknown): void {
    if (attempt.ended.signal.aborted) return
    const { title, clock, note } = this.#parts
    const reason = `${title}: ${describeError(error)}`
    attempt.ended.abort()
    attempt.link?.abort()
    this.#attempt = undefined
    if (this.#failures++ === 0) note(reason)
    for (const message of this.#questions.cancelAll(reason)) this.#tell(message)
    for (const [key, { request, isSent, isAcknowledged }] of this.#calls) {
      if (isAcknowledged) continue
      const outcome = isSent
        ? 'the call may have run, and is not repeated'
        : 'the call was not sent'
      this.#tell(failure(request.id, errorCodes.carrier, `${reason}; ${outcome}`))
      this.#calls.delete(key)
    }
    this.#answered?.()
    // A client that only waits for changes makes no call that would connect again.
    if (this.#calls.size === 0 && !this.#memory.hasSubscriptions) return
    const delayMs = backoffBoundMs(this.#failures, limits.reconnectBackoff)
    this.#retry = clock.setTimer(delayMs, () => this.#connect())
  }
}
