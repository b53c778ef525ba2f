// The using side: a server for one client, which passes everything to a share. It outlives its connections.
// A call is sent at most once, and gets an answer whatever breaks.

import { addAbortListener } from 'node:events'
import { backoffBoundMs, type Clock, describeError, type Timer, withDeadline } from '@myelin/base'
import { ShareError } from '../errors.ts'
import * as limits from '../limits.ts'
import { broken, type Link } from '../link.ts'
import { endsLine, messageLines, sizeRule } from './message-bytes.ts'
import {
  acknowledgedId,
  cancelled,
  closedMethod,
  droppedNote,
  encodeMessage,
  fieldsAt,
  isRequest,
  listen,
  type Message,
} from './messages.ts'
import { OpenCalls } from './open-calls.ts'
import { ServerRequests } from './server-requests.ts'
import { announcementsOf, SessionMemory } from './session-memory.ts'
import { isContent, isToolCall, skimMessage } from './skim.ts'

export interface RemoteServerParts {
  /** `PEER/NAME`, for errors. */
  readonly title: string
  readonly client: Link
  readonly clock: Clock
  /** How long a call waits for a connection, in ms. */
  readonly unsentMs?: number | undefined
  open(signal: AbortSignal): Promise<Link>
  note(text: string): void
}

/** One connection to the share, from the moment at which it is wanted. */
interface Attempt {
  readonly ended: AbortController
  link?: Link
  /** Set after the repeated handshake. */
  isReady?: boolean
  /** Takes the answer to a repeated request. */
  replayed?: ((answer: Message) => void) | undefined
}

export class RemoteServer {
  readonly #parts: RemoteServerParts
  readonly #calls = new OpenCalls()
  readonly #questions = new ServerRequests('myelin')
  readonly #memory = new SessionMemory()
  /** What has not been sent, in its order. It outlasts the attempts that fail. */
  #waiting: (readonly [message: Message, line?: Buffer | undefined])[] = []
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
    if (!this.#calls.isIdle) return false
    if (this.#attempt) this.#broke(this.#attempt, new ShareError('SHARE_BROKEN', reason))
    return true
  }

  async #readClient(signal: AbortSignal): Promise<void> {
    const { client, clock } = this.#parts
    for await (const line of messageLines(client.reader)) {
      if (signal.aborted) return
      const isWhole = Buffer.isBuffer(line)
      const parsed = isWhole ? skimMessage(line, isToolCall) : line
      if (parsed.ok) this.#fromClient(parsed.value, isWhole && endsLine(line) ? line : undefined)
      else if (parsed.isAnswer) this.#fromClient(parsed.fault)
      else if (isWhole ? line.toString().trim() !== '' : parsed.isRequest) this.#tell(parsed.fault)
      else if (!isWhole) this.#note(`a message of the client was dropped: ${sizeRule}`)
    }
    const answered = new Promise<void>((resolve) => {
      this.#answered = () => {
        if (this.#calls.onlyListen) resolve()
      }
      this.#answered()
    })
    const what = 'waiting for the last answers'
    const progress = (): number => this.#attempt?.link?.reader.receivedBytes ?? 0
    await withDeadline(answered, { clock, signal, timeoutMs: limits.answerMs, progress, what })
  }

  #fromClient(message: Message, line?: Buffer): void {
    const { id, method } = message
    const { clock, unsentMs = limits.unsentMs } = this.#parts
    if (method === undefined) {
      const answer = this.#questions.answer(message)
      if (answer !== undefined) this.#write(encodeMessage(answer))
      return
    }
    const refusal = id !== undefined && this.#calls.add(message, clock.monotonicMs() + unsentMs)
    if (refusal) {
      this.#tell(refusal)
      return
    }
    if (id !== undefined) this.#connect()
    if (method === cancelled) this.#calls.delete(message.params?.requestId)
    if (method === 'notifications/initialized') this.#memory.initialized = message
    if (this.#attempt?.isReady) this.#send(message, line)
    else if (this.#attempt || !this.#calls.isIdle) this.#waiting.push([message, line])
  }

  #send(message: Message, line: Buffer | string = encodeMessage(message)): void {
    if (!this.#calls.isWanted(message)) return
    const call = this.#calls.get(message.id)
    if (call !== undefined) call.isSent = true
    this.#write(line)
  }

  /** Waiting for a server that hangs would hide the end of the client. The reader of the link reports a break. */
  #write(line: Buffer | string): void {
    this.#attempt?.link?.write(line).catch(() => {})
  }

  #tell(message: Message): void {
    this.#parts.client.write(encodeMessage(message)).catch(() => {})
  }

  #note(text: string): void {
    this.#parts.note(`${this.#parts.title}: ${text}`)
  }

  #connect(): void {
    if (this.#attempt !== undefined) return
    this.#retry?.cancel()
    const attempt: Attempt = { ended: new AbortController() }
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
    const { signal } = attempt.ended
    const limit = {
      clock: this.#parts.clock,
      signal,
      timeoutMs: limits.answerMs,
      what: 'the server',
    }
    let told: Message | undefined
    await this.#memory.replay({
      ask: (request) => {
        const answer = Promise.withResolvers<Message>()
        attempt.replayed = answer.resolve
        this.#write(encodeMessage(request))
        return withDeadline(answer.promise, limit)
      },
      tell: (message) => {
        told = message
        this.#send(message)
      },
      note: (text) => this.#note(text),
    })
    signal.throwIfAborted()
    if (this.#memory.handshake) for (const one of this.#memory.announcements) this.#tell(one)
    for (const request of this.#calls.subscriptions) this.#send(request)
    for (const waiting of this.#waiting.splice(0)) if (waiting[0] !== told) this.#send(...waiting)
    attempt.replayed = undefined
    attempt.isReady = true
  }

  async #readServer(link: Link, attempt: Attempt): Promise<never> {
    for await (const line of messageLines(link.reader)) {
      const isWhole = Buffer.isBuffer(line)
      if (attempt.ended.signal.aborted || (isWhole && !endsLine(line))) break
      if (isWhole && line.length === 1) continue
      // A message can grow beyond the limit when the owner encodes it anew.
      const parsed = isWhole ? skimMessage(line, isContent) : line
      if (!parsed.ok && !parsed.isAnswer) {
        if (parsed.isRequest) this.#write(encodeMessage(parsed.fault))
        else if (isWhole) break
        this.#note(droppedNote(parsed))
        continue
      }
      const message = parsed.ok ? parsed.value : parsed.fault
      const same = parsed.ok && isWhole && line
      if (message.method === closedMethod)
        throw new ShareError('SHARE_BROKEN', `${message.params?.reason}`)
      if (message.method === undefined && attempt.replayed) attempt.replayed(message)
      else
        for (const shown of this.#fromServer(message))
          if (shown)
            await this.#parts.client.write((shown === message && same) || encodeMessage(shown))
      this.#answered?.()
    }
    throw broken()
  }

  /** Returns what the client gets. */
  #fromServer(message: Message): readonly (Message | undefined)[] {
    const { id, method, params, result } = message
    if (isRequest(message)) return [this.#questions.ask(message)]
    if (method === undefined) {
      const call = this.#calls.get(id)
      if (call === undefined) return []
      this.#calls.delete(id)
      this.#failures = 0
      if (result !== undefined) this.#memory.succeeded(call.request, fieldsAt(result))
    } else if (method === cancelled) {
      const key = params?.requestId
      if (this.#calls.get(key)?.request.method !== listen) return [this.#questions.cancel(message)]
      this.#calls.delete(key)
    } else {
      const call = this.#calls.get(acknowledgedId(message))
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
    // A server that has refused the handshake would refuse it again.
    const isFinal = attempt.link !== undefined && Object(error).code === 'SHARE_FAILED'
    const nowMs = isFinal ? Infinity : clock.monotonicMs()
    for (const message of this.#calls.fail(reason, nowMs)) this.#tell(message)
    const { isIdle, isEmpty } = this.#calls
    this.#waiting = isIdle ? [] : this.#waiting.filter(([one]) => this.#calls.isWanted(one))
    this.#answered?.()
    // A client that only waits for changes makes no call that would connect again.
    if (isEmpty && !this.#memory.hasSubscriptions) return
    const backoff = isIdle ? limits.reconnectBackoff : limits.unsentBackoff
    const delayMs = backoffBoundMs(this.#failures, backoff)
    this.#retry = clock.setTimer(delayMs, () => this.#connect(), { keepsAlive: !isIdle })
  }
}
